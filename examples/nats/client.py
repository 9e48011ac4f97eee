"""A client of NATS JetStream for the workloads kafka and queue, in NATS's text protocol.

With the argument small-blocks, a log fills a block file within seconds instead of hours.
"""
import base64, contextlib, json, os, socket, sys
from typing import Any, Optional

HARMLESS = "no message found", "stream name already in use with a different configuration"
BROKEN = OSError, IndexError, ValueError  # the last two: the connection has ended
small_blocks = sys.argv[1:] == ["small-blocks"]


class Refused(Exception):
    """The request has had no effect."""


class Nats:
    def __init__(self, host: str, port: int, timeout: float) -> None:
        self.inbox = "_INBOX." + os.urandom(8).hex()
        self.calls = 0
        self.socket = socket.create_connection((host, port), timeout)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.lines = self.socket.makefile("rb")
        self.write(f'CONNECT {{"verbose":false,"headers":true,"no_responders":true}}\r\nSUB {self.inbox}.* 1')

    def close(self) -> None:
        self.lines.close()
        self.socket.close()

    def write(self, text: str) -> None:
        self.socket.sendall(text.encode() + b"\r\n")

    def receive(self, *subjects: str) -> tuple[list[str], str]:
        """Returns the first line and the data of the next message with one of these subjects. It drops other messages."""
        while True:
            words = self.lines.readline().decode().split()
            if words[0] == "PING":
                self.write("PONG")
            elif words[0] in ("MSG", "HMSG"):
                data = self.lines.read(int(words[-1]) + 2).decode()
                if words[1] in subjects:
                    return words, data

    def call(self, subject: str, body: Any, queue: str = "") -> tuple[Any, str]:
        """Returns the answer, or None for "no messages", and the subject that acknowledges it."""
        text = json.dumps(body).ljust(4000 if small_blocks and subject.startswith("log") else 0)
        self.calls += 1
        reply = f"{self.inbox}.{self.calls}"  # a second answer to one request must not count for the next
        self.write(f"PUB {subject} {reply} {len(text)}\r\n{text}")
        words, data = self.receive(reply, queue)  # an element arrives with the subject of its queue
        if words[0] == "MSG":
            return json.loads(data), words[3]
        if data.startswith("NATS/1.0 404"):
            return None, ""
        raise Refused("no responders") if data.startswith("NATS/1.0 503") else OSError(data.strip())

    def api(self, subject: str, body: Any) -> Any:
        answer, _ = self.call(subject, body)
        if answer.get("error", {}).get("description") == "stream not found":
            raise Refused("object-gone: stream not found")
        if "error" in answer and answer["error"]["description"] not in HARMLESS:
            raise OSError(answer["error"]["description"])
        return answer


def dequeue(nats: Nats, queue: str) -> Any:
    try:
        element, ack = nats.call(f"$JS.API.CONSUMER.MSG.NEXT.{queue}.all", {"batch": 1, "no_wait": True}, queue)
    except BROKEN as error:  # nothing was acknowledged, so the consumer delivers the element again
        raise Refused(describe(error))
    if isinstance(element, dict):
        raise Refused(element["error"]["description"])
    if element is not None:
        with contextlib.suppress(OSError):  # the client has the element in any case
            nats.write(f"PUB {ack} 0\r\n")
    return element


def describe(error: Exception) -> str:
    return str(error) if isinstance(error, OSError) else "connection closed"


def perform(nats: Nats, request: dict[str, Any]) -> Any:
    f, value = request["f"], request["value"]
    if f == "setup" and workload == "kafka":
        for key in range(request["first-key"], request["first-key"] + 4):
            stream = {"name": f"log{key}", "num_replicas": 3}
            # A stream that is created with low limits has blocks of 32 kB instead of 8 MB, and keeps them after an update.
            limits = {"max_msgs": 10, "max_msg_size": 1000} if small_blocks else {}
            nats.api(f"$JS.API.STREAM.CREATE.log{key}", stream | limits)
            if small_blocks:
                nats.api(f"$JS.API.STREAM.UPDATE.log{key}", stream)
    elif f == "setup":
        for queue in f"k{request['first-key']}", f"k{request['first-key'] + 1}":
            nats.api(f"$JS.API.STREAM.CREATE.{queue}", {"name": queue, "num_replicas": 3, "retention": "workqueue"})
            config = {"durable_name": "all", "ack_policy": "explicit", "ack_wait": 5 * 10**9}
            nats.api(f"$JS.API.CONSUMER.DURABLE.CREATE.{queue}.all", {"stream_name": queue, "config": config})
    elif f == "send":
        [[_, key, message]] = value
        return [["send", key, [nats.api(f"log{key}", message)["seq"], message]]]
    elif f == "poll":
        [[_, key, offset]] = value
        records: list[Any] = []
        get = f"$JS.API.STREAM.MSG.GET.log{key}"
        while len(records) < 50 and (found := nats.api(get, {"seq": offset, "next_by_subj": f"log{key}"}).get("message")):
            records.append([found["seq"], json.loads(base64.b64decode(found["data"]))])
            offset = found["seq"] + 1
        return [["poll", key, records]]
    elif f == "enqueue":
        nats.api(request["key"], value)
    elif f == "dequeue":
        return dequeue(nats, request["key"])
    else:
        sys.exit(f"this client has no {f}")


def answer(request: dict[str, Any]) -> dict[str, Any]:
    global nats
    try:
        nats = nats or Nats(request["host"], request["port"], request["timeout"])
    except OSError as error:  # nothing was sent
        return {"type": "fail", "error": str(error)}
    try:
        nats.socket.settimeout(request["timeout"])
        return {"type": "ok", "value": perform(nats, request)}
    except Refused as error:
        return {"type": "fail", "error": str(error)}
    except BROKEN as error:
        return {"type": "info", "error": describe(error)}


nats: Optional[Nats] = None
workload: str = json.loads(input())["workload"]
print(json.dumps({"setup": True, "supports": ["stateless", "large-values"]}), flush=True)
for line in sys.stdin:
    response = answer(json.loads(line))
    if nats and response["type"] != "ok":
        nats.close()
        nats = None
    print(json.dumps(response), flush=True)
