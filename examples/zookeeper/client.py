"""Serves the workload register at ZooKeeper, without a library. With the argument sync, each read syncs first."""
import json, socket, struct, sys, time
from typing import Any, Optional

CREATE, DELETE, GET_DATA, SET_DATA, SYNC = 1, 2, 4, 5, 9
NO_NODE, NODE_EXISTS = -101, -110
SESSION_MS = 10000
VARIANTS = ["write-once", "many-keys", "deletes", "large-values"]
ANY_VERSION = struct.pack(">i", -1)


def sized(data: bytes) -> bytes:
    return struct.pack(">i", len(data)) + data


class Session:
    def __init__(self, host: str, port: int, timeout: float) -> None:
        self.deadline = time.monotonic() + timeout
        self.socket = socket.create_connection((host, port), timeout)
        self.stream = self.socket.makefile("rb")
        # The server refuses a client that has seen a later transaction than it has itself.
        self.exchange(struct.pack(">iqiq", 0, last_zxid, SESSION_MS, 0) + sized(bytes(16)))

    def exchange(self, message: bytes) -> bytes:
        self.socket.settimeout(max(0.001, self.deadline - time.monotonic()))
        self.socket.sendall(sized(message))
        size = int.from_bytes(self.stream.read(4), "big")
        reply = self.stream.read(size)
        if size == 0 or len(reply) < size:
            raise OSError("connection closed")
        return reply

    def call(self, operation: int, path: str, arguments: bytes = b"", expected: int = 0) -> Optional[bytes]:
        """Returns the reply, or None for the expected error."""
        global last_zxid
        reply = self.exchange(struct.pack(">ii", 1, operation) + sized(path.encode()) + arguments)
        _, zxid, error = struct.unpack_from(">iqi", reply)
        last_zxid = max(last_zxid, zxid)
        if error not in (0, expected):
            raise OSError(f"error {error}")
        return None if error else reply[16:]

    def read(self, path: str) -> Any:
        if sys.argv[1:] == ["sync"]:
            self.call(SYNC, path)
        reply = self.call(GET_DATA, path, b"\0", NO_NODE)  # without a watch
        return None if reply is None else json.loads(reply[4:4 + int.from_bytes(reply[:4], "big")])

    def write(self, path: str, value: Any) -> None:
        data = sized(json.dumps(value).encode())
        open_to_all = struct.pack(">ii", 1, 31) + sized(b"world") + sized(b"anyone")
        while self.call(SET_DATA, path, data + ANY_VERSION, NO_NODE) is None:
            if self.call(CREATE, path, data + open_to_all + bytes(4), NODE_EXISTS) is not None:
                return


last_zxid = 0
session: Optional[Session] = None


def perform(request: dict[str, Any]) -> dict[str, Any]:
    global session
    deadline, path, on_error = time.monotonic() + request["timeout"], f"/{request['key']}", "fail"
    try:
        session = session or Session(request["host"], request["port"], request["timeout"])
        session.deadline = deadline
        if request["f"] == "read":
            return {"type": "ok", "value": session.read(path)}
        on_error = "info"  # the write may take effect
        if request["f"] == "delete":
            session.call(DELETE, path, ANY_VERSION, NO_NODE)
        else:
            session.write(path, request["value"])
        return {"type": "ok"}
    except OSError as error:
        session = None
        return {"type": on_error, "error": str(error)}


for line in sys.stdin:
    request = json.loads(line)
    print(json.dumps({"supports": VARIANTS} if request["f"] == "hello" else perform(request)), flush=True)
