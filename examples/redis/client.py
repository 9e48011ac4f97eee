"""Serves the workloads lock, counter, unique-ids and watch at one Redis, without a library."""
import json, socket, sys
from typing import Any, BinaryIO

ACQUIRE = """if redis.call('exists', KEYS[1]) == 1 then return false end
local token = redis.call('incr', KEYS[1] .. ':tokens')
redis.call('set', KEYS[1], token, 'ex', ARGV[1])
return token"""
RELEASE = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1])"
WRITE = """local revision = redis.call('incr', 'revision')
redis.call('xadd', KEYS[1] .. ':changes', revision .. '-0', 'value', ARGV[1])
redis.call('set', KEYS[1], ARGV[1])
return revision"""
REFUSALS = {"acquire": "held", "release": "not-holder"}


def command(f: str, key: str, value: Any) -> list[Any]:
    if f == "acquire":
        return ["EVAL", ACQUIRE, 1, key, value["lease"]]
    if f == "release":
        return ["EVAL", RELEASE, 1, key, value]
    if f == "locked":
        return ["EXISTS", key]
    if f == "add":
        return ["INCRBY", key, value]
    if f == "generate":
        return ["INCR", key]
    if f == "write":
        return ["EVAL", WRITE, 1, key, value]
    if f == "watch":
        return ["XREAD", "BLOCK", 200, "STREAMS", f"{key}:changes", f"{value['after']}-0"]
    return ["GET", key]


def answer(f: str, reply: Any) -> dict[str, Any]:
    if f in REFUSALS and reply is None:
        return {"type": "fail", "error": REFUSALS[f]}
    if f == "watch":
        entries = reply[0][1] if reply else []
        return {"type": "ok", "value": [{"revision": int(entry.split("-")[0]), "value": int(fields[1])} for entry, fields in entries]}
    if f == "locked":
        return {"type": "ok", "value": reply == 1}
    return {"type": "ok", "value": None if reply is None else int(reply)}


def receive(stream: BinaryIO) -> Any:
    line = stream.readline().decode()
    if not line.endswith("\r\n") or line[0] == "-":
        raise OSError(line.strip() or "connection closed")
    kind, number = line[0], int(line[1:])
    if kind == ":":
        return number
    if number < 0:
        return None
    if kind == "*":
        return [receive(stream) for _ in range(number)]
    text = stream.read(number + 2).decode()
    if not text.endswith("\r\n"):
        raise OSError("connection closed")
    return text[:-2]


def perform(request: dict[str, Any]) -> dict[str, Any]:
    f = request["f"]
    words = [str(word) for word in command(f, request["key"], request["value"])]
    try:
        connection = socket.create_connection((request["host"], request["port"]), request["timeout"])
    except OSError as error:  # nothing was sent
        return {"type": "fail", "error": str(error)}
    try:
        with connection, connection.makefile("rb") as stream:
            connection.sendall((f"*{len(words)}\r\n" + "".join(f"${len(word)}\r\n{word}\r\n" for word in words)).encode())
            return answer(f, receive(stream))
    except OSError as error:  # a change may have taken effect
        return {"type": "fail" if f in ("read", "locked", "watch") else "info", "error": str(error)}


for line in sys.stdin:
    request = json.loads(line)
    print(json.dumps({"supports": ["stateless"]} if request["f"] == "hello" else perform(request)), flush=True)
