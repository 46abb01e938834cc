# SPDX-License-Identifier: GPL-2.0
"""grpc_client.py - etcd's API by gRPC, with Debian's grpcio, for the tests beside it.

It takes and gives the same JSON as client.py, so that the same tests run with both.  Its messages are those
of etcd's rpc.proto and kv.proto, and know nothing of raft-etcd's tables.
"""

import queue
from collections.abc import Iterator
from typing import Any

import grpc
from google.protobuf import descriptor_pb2, descriptor_pool, json_format, message_factory

from client import Client, Json, Watch

MESSAGES = """
ResponseHeader: uint64 cluster_id 1, uint64 member_id 2, int64 revision 3, uint64 raft_term 4
KeyValue: bytes key 1, int64 create_revision 2, int64 mod_revision 3, int64 version 4, bytes value 5, int64 lease 6
RangeRequest: bytes key 1, bytes range_end 2, int64 limit 3, int64 revision 4, SortOrder sort_order 5,
  SortTarget sort_target 6, bool serializable 7, bool keys_only 8, bool count_only 9, int64 min_mod_revision 10,
  int64 max_mod_revision 11, int64 min_create_revision 12, int64 max_create_revision 13
RangeResponse: ResponseHeader header 1, KeyValue* kvs 2, bool more 3, int64 count 4
PutRequest: bytes key 1, bytes value 2, int64 lease 3, bool prev_kv 4, bool ignore_value 5, bool ignore_lease 6
PutResponse: ResponseHeader header 1, KeyValue prev_kv 2
DeleteRangeRequest: bytes key 1, bytes range_end 2, bool prev_kv 3
DeleteRangeResponse: ResponseHeader header 1, int64 deleted 2, KeyValue* prev_kvs 3
RequestOp: RangeRequest request_range 1, PutRequest request_put 2, DeleteRangeRequest request_delete_range 3,
  TxnRequest request_txn 4
ResponseOp: RangeResponse response_range 1, PutResponse response_put 2,
  DeleteRangeResponse response_delete_range 3, TxnResponse response_txn 4
Compare: CompareResult result 1, CompareTarget target 2, bytes key 3, int64 version 4, int64 create_revision 5,
  int64 mod_revision 6, bytes value 7, int64 lease 8, bytes range_end 64
TxnRequest: Compare* compare 1, RequestOp* success 2, RequestOp* failure 3
TxnResponse: ResponseHeader header 1, bool succeeded 2, ResponseOp* responses 3
CompactionRequest: int64 revision 1, bool physical 2
CompactionResponse: ResponseHeader header 1
HashKVRequest: int64 revision 1
HashKVResponse: ResponseHeader header 1, uint32 hash 2, int64 compact_revision 3
WatchRequest: WatchCreateRequest create_request 1, WatchCancelRequest cancel_request 2,
  WatchProgressRequest progress_request 3
WatchCreateRequest: bytes key 1, bytes range_end 2, int64 start_revision 3, bool progress_notify 4,
  FilterType* filters 5, bool prev_kv 6, int64 watch_id 7, bool fragment 8
WatchCancelRequest: int64 watch_id 1
WatchProgressRequest:
WatchResponse: ResponseHeader header 1, int64 watch_id 2, bool created 3, bool canceled 4, int64 compact_revision 5,
  string cancel_reason 6, bool fragment 7, Event* events 11
Event: EventType type 1, KeyValue kv 2, KeyValue prev_kv 3
LeaseGrantRequest: int64 TTL 1, int64 ID 2
LeaseGrantResponse: ResponseHeader header 1, int64 ID 2, int64 TTL 3, string error 4
LeaseRevokeRequest: int64 ID 1
LeaseRevokeResponse: ResponseHeader header 1
LeaseKeepAliveRequest: int64 ID 1
LeaseKeepAliveResponse: ResponseHeader header 1, int64 ID 2, int64 TTL 3
LeaseTimeToLiveRequest: int64 ID 1, bool keys 2
LeaseTimeToLiveResponse: ResponseHeader header 1, int64 ID 2, int64 TTL 3, int64 grantedTTL 4, bytes* keys 5
LeaseLeasesRequest:
LeaseStatus: int64 ID 1
LeaseLeasesResponse: ResponseHeader header 1, LeaseStatus* leases 2
Member: uint64 ID 1, string name 2, string* peerURLs 3, string* clientURLs 4, bool isLearner 5
MemberListRequest:
MemberListResponse: ResponseHeader header 1, Member* members 2
StatusRequest:
StatusResponse: ResponseHeader header 1, string version 2, int64 dbSize 3, uint64 leader 4, uint64 raftIndex 5,
  uint64 raftTerm 6, uint64 raftAppliedIndex 7, string* errors 8, int64 dbSizeInUse 9, bool isLearner 10
AlarmRequest: AlarmAction action 1, uint64 memberID 2, AlarmType alarm 3
AlarmMember: uint64 memberID 1, AlarmType alarm 2
AlarmResponse: ResponseHeader header 1, AlarmMember* alarms 2
HashRequest:
HashResponse: ResponseHeader header 1, uint32 hash 2
AuthenticateRequest: string name 1, string password 2
AuthenticateResponse: ResponseHeader header 1, string token 2
LockRequest: bytes name 1, int64 lease 2
LockResponse: ResponseHeader header 1, bytes key 2
UnlockRequest: bytes key 1
UnlockResponse: ResponseHeader header 1
LeaderKey: bytes name 1, bytes key 2, int64 rev 3, int64 lease 4
CampaignRequest: bytes name 1, int64 lease 2, bytes value 3
CampaignResponse: ResponseHeader header 1, LeaderKey leader 2
ProclaimRequest: LeaderKey leader 1, bytes value 2
ProclaimResponse: ResponseHeader header 1
LeaderRequest: bytes name 1
LeaderResponse: ResponseHeader header 1, KeyValue kv 2
ResignRequest: LeaderKey leader 1
ResignResponse: ResponseHeader header 1
"""
ENUMS = {"SortOrder": "NONE ASCEND DESCEND", "SortTarget": "KEY VERSION CREATE MOD VALUE",
         "CompareResult": "EQUAL GREATER LESS NOT_EQUAL", "CompareTarget": "VERSION CREATE MOD VALUE LEASE",
         "EventType": "PUT DELETE", "FilterType": "NOPUT NODELETE", "AlarmAction": "GET ACTIVATE DEACTIVATE",
         "AlarmType": "NONE NOSPACE CORRUPT"}
# The calls by their path in JSON: service, name, and the name of the messages if that is another one.
CALLS = {"kv/range": "KV/Range", "kv/put": "KV/Put", "kv/deleterange": "KV/DeleteRange", "kv/txn": "KV/Txn",
         "kv/compaction": "KV/Compact/Compaction", "lease/grant": "Lease/LeaseGrant",
         "lease/revoke": "Lease/LeaseRevoke", "kv/lease/revoke": "Lease/LeaseRevoke",
         "lease/keepalive": "Lease/LeaseKeepAlive", "lease/timetolive": "Lease/LeaseTimeToLive",
         "lease/leases": "Lease/LeaseLeases", "cluster/member/list": "Cluster/MemberList",
         "maintenance/status": "Maintenance/Status", "maintenance/alarm": "Maintenance/Alarm",
         "auth/authenticate": "Auth/Authenticate", "lock/lock": "Lock/Lock", "lock/unlock": "Lock/Unlock",
         "election/campaign": "Election/Campaign", "election/proclaim": "Election/Proclaim",
         "election/leader": "Election/Leader", "election/resign": "Election/Resign",
         "maintenance/hash": "Maintenance/Hash",
         # JSON has no such path.
         "hashkv": "Maintenance/HashKV", "none": "KV/None/Range"}
# As etcd's gateway translates them.
STATUS = {3: 400, 5: 404, 8: 429, 9: 412, 11: 400, 12: 501, 14: 503}


def messages() -> dict[str, Any]:
    """The classes of all messages, by their name."""
    kinds = descriptor_pb2.FieldDescriptorProto
    file = descriptor_pb2.FileDescriptorProto(name="rpc.proto", package="etcd", syntax="proto3")
    for name, values in ENUMS.items():
        # In a message of its own: the names of values are unique there, and not in the whole file.
        enum = file.message_type.add(name=name).enum_type.add(name="Value")
        for number, value in enumerate(values.split()):
            enum.value.add(name=value, number=number)
    for line in MESSAGES.replace(",\n ", ",").split("\n")[1:-1]:
        name, fields = line.split(":")
        message = file.message_type.add(name=name)
        for field in filter(None, fields.strip().split(",")):
            kind, field_name, number = field.split()
            label = kinds.LABEL_REPEATED if kind.endswith("*") else kinds.LABEL_OPTIONAL
            kind = kind.rstrip("*")
            made = message.field.add(name=field_name, number=int(number), label=label)
            if kind in ENUMS:
                made.type, made.type_name = kinds.TYPE_ENUM, f".etcd.{kind}.Value"
            elif kind[0].isupper():
                made.type, made.type_name = kinds.TYPE_MESSAGE, f".etcd.{kind}"
            else:
                made.type = getattr(kinds, f"TYPE_{kind.upper()}")
    pool = descriptor_pool.DescriptorPool()
    pool.Add(file)
    factory = message_factory.MessageFactory(pool)
    return {m.name: factory.GetPrototype(pool.FindMessageTypeByName(f"etcd.{m.name}")) for m in file.message_type}


class GrpcClient(Client):
    """A client of one server, on one connection."""

    def __init__(self, host: str, port: int, **options: Any) -> None:
        super().__init__(host, port)
        self.channel = grpc.insecure_channel(f"{host}:{port}", options=[("grpc.max_receive_message_length", -1)],
                                             **options)
        self.messages = messages()

    def method(self, call: str, many: bool = False) -> Any:
        """The function of grpcio for one of CALLS."""
        service, name, *other = call.split("/")
        other = other or [name]
        make = self.channel.stream_stream if many else self.channel.unary_unary
        package = {"Lock": "v3lockpb", "Election": "v3electionpb"}.get(service, "etcdserverpb")
        return make(f"/{package}.{service}/{name}", request_serializer=lambda m: m.SerializeToString(),
                    response_deserializer=self.messages[f"{other[0]}Response"].FromString)

    def message(self, call: str, fields: Json) -> Any:
        """A request, from what JSON has in its place."""
        name = call.split("/")[-1]
        return json_format.ParseDict(fields, self.messages[f"{name}Request"](), ignore_unknown_fields=True)

    def request(self, path: str, body: Json | str | None = None, method: str = "POST",
                timeout: float | None = 60) -> tuple[int, Any]:
        """One call: the status that JSON would have, and what was answered.  (0, None): gRPC has no such path."""
        call = CALLS.get(path.removeprefix("/v3/"))
        if not call or method != "POST" or isinstance(body, str):
            return 0, None
        message = self.message(call, body or {})
        try:
            if "KeepAlive" in call:
                return 200, {"result": plain(next(self.method(call, True)(iter([message]), timeout=timeout)))}
            return 200, plain(self.method(call)(message, timeout=timeout))
        except grpc.RpcError as error:
            code, text = error.code().value[0], error.details()
            return STATUS.get(code, 500), {"code": code, "error": text, "message": text}

    def watch(self, seconds: float = 30, **create: Any) -> "GrpcWatch":
        """Follows keys from now on."""
        return GrpcWatch(self, create, seconds)

    def close(self) -> None:
        """Ends the connection."""
        self.channel.close()


def plain(message: Any) -> Json:
    """As JSON has it."""
    return json_format.MessageToDict(message, preserving_proto_field_name=True)


class GrpcWatch(Watch):
    """The messages of a stream of watches, which has one at first."""

    def __init__(self, client: GrpcClient, create: Json, seconds: float) -> None:
        self.client = client
        self.requests: queue.Queue[Json | None] = queue.Queue()
        self.say(create_request=create)
        self.answers = client.method("Watch/Watch", True)(self.said(), timeout=seconds)

    def said(self) -> Iterator[Any]:
        """All requests up to the last one."""
        while (fields := self.requests.get()) is not None:
            yield self.client.message("Watch/Watch", fields)

    def say(self, **fields: Any) -> None:
        """Another request."""
        self.requests.put(fields)

    def next(self) -> Json:
        """The next message; waits for it.  Empty at the end of the stream."""
        message = next(self.answers, None)
        return {"result": plain(message)} if message is not None else {}

    def close(self) -> None:
        """The client leaves."""
        self.requests.put(None)
        self.answers.cancel()
