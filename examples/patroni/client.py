"""Serves the workload set at the primary of a PostgreSQL cluster, in PostgreSQL's simple query protocol."""
import json, socket, struct, sys
from typing import Any, Optional

PROTOCOL_3 = 3 << 16
READ_ONLY = "25006"  # the SQLSTATE with which a standby refuses a write
QUERIES = {
    "setup": "CREATE TABLE IF NOT EXISTS elements (v bigint PRIMARY KEY)",
    "add": "INSERT INTO elements VALUES ({})",
    "read": "SELECT CASE WHEN pg_is_in_recovery() THEN 'null' ELSE coalesce(json_agg(v), '[]') END FROM elements",
}


class Postgres:
    def __init__(self, host: str, port: int, timeout: float) -> None:
        self.socket = socket.create_connection((host, port), timeout)
        self.stream = self.socket.makefile("rb")
        self.exchange(b"", struct.pack("!i", PROTOCOL_3) + b"user\0postgres\0\0")

    def read(self, size: int) -> bytes:
        data = self.stream.read(size)
        if len(data) < size:
            raise OSError("connection closed")
        return data

    def exchange(self, kind: bytes, body: bytes) -> Any:
        """Sends a message, and returns the JSON in the only column of the last row. An error's message is its SQLSTATE."""
        self.socket.sendall(kind + struct.pack("!i", 4 + len(body)) + body)
        value, error = None, ""
        while kind != b"Z":  # ReadyForQuery
            kind, size = struct.unpack("!ci", self.read(5))
            body = self.read(size - 4)
            if kind == b"D":  # DataRow: the number of columns, the length of the first, and its text
                value = json.loads(body[6:])
            elif kind == b"E":  # ErrorResponse
                error = next(field[1:].decode() for field in body.split(b"\0") if field.startswith(b"C"))
        if error:
            raise OSError(error)
        return value


def answer(request: dict[str, Any]) -> dict[str, Any]:
    global server
    f = request["f"]
    if f not in QUERIES:
        sys.exit(f"no operation {f}: use the workload set")
    try:
        server = server or Postgres(request["host"], request["port"], request["timeout"])
    except OSError as error:  # nothing was sent
        return {"type": "fail", "error": str(error)}
    try:  # after not-leader, the connection can stay open, since the server has finished its answer
        server.socket.settimeout(request["timeout"])
        value = server.exchange(b"Q", QUERIES[f].format(request["value"]).encode() + b"\0")
    except OSError as error:
        if str(error) == READ_ONLY:
            return {"type": "fail", "error": "not-leader"}
        server = None
        return {"type": "fail" if f == "read" else "info", "error": str(error)}
    if f == "read" and value is None:
        return {"type": "fail", "error": "not-leader"}
    return {"type": "ok", "value": value}


server: Optional[Postgres] = None
input()  # hello
print(json.dumps({"setup": True, "supports": ["stateless"]}), flush=True)
for line in sys.stdin:
    print(json.dumps(answer(json.loads(line))), flush=True)
