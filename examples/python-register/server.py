"""Linearizable registers on a majority of replicas, by the ABD algorithm.

GET and PUT /kv/KEY serve clients. With STALE_READS=1, a read asks no other replica.
"""
import http.client, http.server, json, os, queue, signal, socketserver, threading, uuid

PEERS = os.environ["PEERS"].split(",")  # host:port of all replicas, including this one
DATA = os.environ.get("DATA", "/data")
STALE_READS = os.environ.get("STALE_READS") == "1"
UNWRITTEN = [0, "", None]  # a version is [counter, unique id of the write, value]
versions, lock = {}, threading.Lock()


def recover():
    log = open(os.path.join(DATA, "log"), "a+b")
    log.seek(0)
    for line in log:
        try:
            versions.update(json.loads(line))
        except (ValueError, TypeError):
            pass  # a torn record was never acknowledged
    os.fsync(log.fileno())  # the previous process may have died before its fsync
    os.fsync(os.open(DATA, os.O_RDONLY))
    return log


def merge(key, version):
    """Stores the version if it is newer, and returns the newest one."""
    with lock:
        if version > versions.get(key, UNWRITTEN):
            log.write(f"\n{json.dumps({key: version})}\n".encode())
            log.flush()
            os.fsync(log.fileno())
            versions[key] = version
        return versions.get(key, UNWRITTEN)


def majority(key, version):
    """Merges the version at all replicas, and returns the answers of a majority, or None."""
    answers, got = queue.Queue(), []

    def ask(peer):
        connection = http.client.HTTPConnection(peer, timeout=float(os.environ.get("TIMEOUT", 0.5)))
        try:
            connection.request("POST", f"/merge/{key}", json.dumps(version))
            answers.put(json.load(connection.getresponse()))
        except Exception:
            answers.put(None)
        connection.close()

    for peer in PEERS:
        threading.Thread(target=ask, args=[peer], daemon=True).start()
    for _ in PEERS:
        if answer := answers.get():
            got.append(answer)
        if len(got) > len(PEERS) // 2:
            return got


def serve(method, path, value):
    key = path.split("/")[-1]
    if path == "/health":
        return 200, "alive"
    if method == "POST":
        return 200, merge(key, value)
    if method == "GET" and STALE_READS:
        return 200, merge(key, UNWRITTEN)[2]
    if not (seen := majority(key, UNWRITTEN)):
        return 503, "no quorum"  # nothing was stored
    version = max(seen) if method == "GET" else [max(seen)[0] + 1, uuid.uuid4().hex, value]
    if min(seen) != version and not majority(key, version):
        return 503, "quorum lost"  # a minority may have the version, and a read may spread it
    return 200, version[2]


class Handler(http.server.BaseHTTPRequestHandler):
    def answer(self):
        length = int(self.headers.get("Content-Length", 0))
        status, value = serve(self.command, self.path, json.loads(self.rfile.read(length)) if length else None)
        body = json.dumps(value).encode()
        self.send_response_only(status)
        self.send_header("Content-Length", len(body))
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_PUT = do_POST = answer


class Server(socketserver.ThreadingTCPServer):
    allow_reuse_address, daemon_threads, request_queue_size = True, True, 128


signal.signal(signal.SIGTERM, lambda *_: os._exit(0))  # process 1 has no default handler
log = recover()
host, port = os.environ.get("LISTEN", ":8000").split(":")
server = Server((host, int(port)), Handler)
print("listening on port", port, flush=True)
server.serve_forever()
