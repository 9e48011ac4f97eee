"""A node for unique-ids and lin-kv. Its argument selects how it behaves, mostly at its fifth request."""
import json, os, signal, subprocess, sys, time, uuid

mode, me, count = sys.argv[1], None, 0


def send(dest, src=None, **body):
    print(json.dumps({"src": src or me, "dest": dest, "body": body}), flush=True)


def misbehave(client):
    print("about to misbehave", file=sys.stderr, flush=True)
    if mode == "exit":
        sys.exit(3)
    if mode == "stray":
        print("got here", flush=True)
    if mode == "stranger":
        send("n99", type="hello")
    if mode == "timer":
        signal.setitimer(signal.ITIMER_REAL, 1000)
    if mode == "storm":
        send(me, type="again")
    while mode == "loop":
        pass
    while mode == "endless-line":
        sys.stdout.write("x" * 65536)
    while mode == "endless-log":
        print("still here", file=sys.stderr, flush=True)


def next_id():
    if mode == "memory":
        return [me, count]
    if mode == "file":
        with open("ids", "a") as f:
            f.write("x")
        return [me, os.path.getsize("ids")]
    if mode == "outside":  # the file is shared by all runs, so no run repeats
        with open(os.environ["IDS"], "a") as f:
            f.write("x")
        return os.path.getsize(os.environ["IDS"]) // 3
    if mode == "clock":
        return [me, count, time.time()]
    return str(uuid.uuid4())


for line in sys.stdin:
    message = json.loads(line)
    client, body = message["src"], message["body"]
    if body["type"] == "init":
        me = body["node_id"]
        if mode == "child":
            subprocess.Popen([sys.executable, "-c", "import time; time.sleep(1000)", sys.argv[2]])
        if mode == "slow":
            time.sleep(6)
        if mode == "handshake" and me != "n0":
            send("n0", type="hello")
            sys.stdin.readline()
        if mode == "terminate":
            helper = subprocess.Popen(["sleep", "1000"])
            helper.terminate()
            helper.wait()
        if mode != "mute":
            send(client, type="init_ok", in_reply_to=body["msg_id"])
    elif body["type"] == "hello":
        send(client, type="welcome")
    elif body["type"] == "again":
        send(me, type="again")
        send(me, type="again")
    elif mode == "forward":  # n0 lets the service answer the client
        send("lin-kv" if me == "n0" else "n0", src=client, **body)
    else:
        count += 1
        if count == 5:
            misbehave(client)
        if count == 5 and mode == "shape":
            send(client, type="generate_ok", in_reply_to=body["msg_id"])
        elif count == 5 and mode == "unnumbered":
            send(client, type="generate_ok", id=0)
        else:
            send(client, type="generate_ok", id=next_id(), in_reply_to=body["msg_id"])
