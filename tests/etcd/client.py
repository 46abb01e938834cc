# SPDX-License-Identifier: GPL-2.0
"""client.py - etcd's API by JSON, with nothing but Python's own library, for the tests beside it."""

import base64
import http.client
import json
from typing import Any

Json = dict[str, Any]


def b64(text: str) -> str:
    """Text as keys and values are sent."""
    return base64.b64encode(text.encode("latin-1")).decode()


def put(key: str, value: str, **fields: Any) -> Json:
    """An operation of a transaction."""
    return {"request_put": {"key": b64(key), "value": b64(value), **fields}}


def get(key: str, **fields: Any) -> Json:
    return {"request_range": {"key": b64(key), **fields}}


def delete(key: str, **fields: Any) -> Json:
    return {"request_delete_range": {"key": b64(key), **fields}}


class Client:
    """A client of one server."""

    def __init__(self, host: str, port: int) -> None:
        self.address = (host, port)
        self.headers: dict[str, str] = {}

    def request(self, path: str, body: Json | str | None = None, method: str = "POST") -> tuple[int, Any]:
        """One request on a connection of its own: the status, and what was answered."""
        http_client = http.client.HTTPConnection(*self.address, timeout=600)
        text = body if isinstance(body, str) else json.dumps(body or {})
        http_client.request(method, path, text if method == "POST" else None, self.headers)
        answer = http_client.getresponse()
        data = answer.read().decode()
        http_client.close()
        try:
            return answer.status, json.loads(data)
        except json.JSONDecodeError:
            return answer.status, data

    def call(self, path: str, **fields: Any) -> Json:
        """A request of version 3 that must succeed.  On a busy machine its time may be up: again."""
        status, answer = self.request("/v3/" + path, fields)
        while status == 503:
            status, answer = self.request("/v3/" + path, fields)
        if status != 200:
            raise RuntimeError(f"{path}: {status} {answer}")
        return answer

    def put(self, key: str, value: str, **fields: Any) -> Json:
        """Writes a key."""
        return self.call("kv/put", key=b64(key), value=b64(value), **fields)

    def get(self, key: str, **fields: Any) -> str | None:
        """The value of a key, or None."""
        kvs = self.call("kv/range", key=b64(key), **fields).get("kvs")
        return base64.b64decode(kvs[0].get("value", "")).decode("latin-1") if kvs else None

    def delete(self, key: str, **fields: Any) -> Json:
        """Deletes a key or a range."""
        return self.call("kv/deleterange", key=b64(key), **fields)

    def swap(self, key: str, old: str, new: str) -> bool:
        """Writes a key if it has the old value."""
        compare = {"key": b64(key), "target": "VALUE", "value": b64(old)}
        put = {"request_put": {"key": b64(key), "value": b64(new)}}
        return self.call("kv/txn", compare=[compare], success=[put]).get("succeeded", False)

    def watch(self, seconds: float = 30, **create: Any) -> "Watch":
        """Follows keys from now on."""
        return Watch(self.address, create, seconds)


class Watch:
    """The messages of a watch."""

    def __init__(self, address: tuple[str, int], create: Json, seconds: float) -> None:
        self.http = http.client.HTTPConnection(*address, timeout=seconds)
        self.http.request("POST", "/v3/watch", json.dumps({"create_request": create}))
        self.answer = self.http.getresponse()

    def next(self) -> Json:
        """The next message; waits for it.  Empty at the end of the stream."""
        line = self.answer.readline()
        return json.loads(line) if line else {}

    def events(self, count: int) -> list[Json]:
        """So many events, whatever messages they come in."""
        found: list[Json] = []
        while len(found) < count:
            message = self.next()
            if "result" not in message or message["result"].get("canceled"):
                return [*found, message]
            found += message["result"].get("events", [])
        return found

    def close(self) -> None:
        """The client leaves."""
        self.http.close()
