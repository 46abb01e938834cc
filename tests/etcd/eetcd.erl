%% SPDX-License-Identifier: GPL-2.0
%% eetcd.erl LOAD PORT PID - an escript that uses the server with this port and process id through
%% eetcd, and prints the outcome. erlang.py runs it.
-module(loads).
-export([main/1]).

main([Load, Port, Pid]) ->
    logger:set_primary_config(level, error),
    {ok, _} = application:ensure_all_started(eetcd),
    {ok, _} = eetcd:open(server, ["127.0.0.1:" ++ Port]),
    io:format("~s~n", [load(Load, Pid)]).

load("past", _) ->
    Counts = [past_events() || _ <- lists:seq(1, 20)],
    io_lib:format("~b watches", [lists:sum(Counts)]);
load("two", _) ->
    Request = eetcd_watch:with_key(eetcd_watch:new(), "two"),
    {ok, First, _} = eetcd_watch:watch(server, Request),
    {ok, Both, _} = eetcd_watch:watch(server, Request, First),
    [write("two") || _ <- lists:seq(1, 10)],
    io_lib:format("~b events", [events(Both, 20)]);
load("stall", Pid) ->
    {ok, #{'ID' := Lease}} = eetcd_lease:grant(server, 7),
    {ok, Renewer} = eetcd_lease:keep_alive(server, Lease),
    %% The client renews every two seconds, so two renewals wait for the server.
    timer:sleep(1500),
    os:cmd("kill -STOP " ++ Pid ++ "; sleep 3; kill -CONT " ++ Pid),
    timer:sleep(10000),
    {ok, #{'TTL' := Left}} = eetcd_lease:time_to_live(server, Lease, false),
    case is_process_alive(Renewer) andalso Left > 0 of
        true -> "kept";
        false -> "lost"
    end.

write(Key) ->
    {ok, #{header := #{revision := Revision}}} = eetcd_kv:put(server, Key, "value"),
    Revision.

past_events() ->
    Request = eetcd_watch:with_key(eetcd_watch:new(), "past"),
    {ok, Stream, _} = eetcd_watch:watch(server, eetcd_watch:with_start_revision(Request, write("past"))),
    Count = events(Stream, 1),
    eetcd_watch:unwatch(Stream, 30000),
    Count.

%% Returns the number of events that arrive, up to Wanted.
events(_, Wanted) when Wanted =< 0 ->
    0;
events(Stream, Wanted) ->
    receive
        Message ->
            case eetcd_watch:watch_stream(Stream, Message) of
                {ok, Next, #{events := Events}} -> length(Events) + events(Next, Wanted - length(Events));
                {more, Next} -> events(Next, Wanted);
                unknown -> events(Stream, Wanted)
            end
    after 30000 -> 0
    end.
