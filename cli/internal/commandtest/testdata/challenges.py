"""A correct node for most of Maelstrom's challenges, with the same algorithms as gonode. Its argument is the workload."""
import itertools, json, os, select, sys, time

workload, me, nodes = sys.argv[1], None, []
count, known, unacked, logs, state, awaiting = itertools.count(1), set(), {}, {}, {}, {}


def send(dest, body):
    sys.stdout.write(json.dumps({"src": me, "dest": dest, "body": body}) + "\n")


def learn(source, numbers):
    new = set(numbers) - known
    known.update(new)
    for peer, pending in unacked.items():
        if peer != source:
            pending.update(new)


def sum_of(node):
    return (yield "seq-kv", {"type": "read", "key": node}).get("value", 0)


def counter(b):
    while b["type"] == "add":
        old = yield from sum_of(me)
        if (yield "seq-kv", {"type": "cas", "key": me, "from": old, "to": old + b["delta"], "create_if_not_exists": True})["type"] != "error":
            return {}
    yield "seq-kv", {"type": "write", "key": "barrier", "value": [me, next(count)]}
    total = 0
    for node in nodes:
        total += yield from sum_of(node)
    return {"value": total}


def handle(source, b):
    """Returns the fields of the reply, or None. It yields each request to a service or a node, and gets its reply."""
    global me, nodes
    kind = b["type"]
    if kind == "init":
        me, nodes = b["node_id"], b["node_ids"]
    elif workload == "g-counter":
        return (yield from counter(b))
    elif workload == "kafka" and me != "n0":
        return (yield "n0", b)
    elif kind == "echo":
        return {"echo": b["echo"]}
    elif kind == "generate":
        return {"id": [me, next(count)]}
    elif kind == "topology":
        unacked.update({node: set() for node in nodes if node != me and "n0" in (me, node)})
    elif kind == "broadcast":
        learn(source, [b["message"]])
    elif kind == "gossip":
        learn(source, b["numbers"])
        return send(source, {"type": "heard", "numbers": b["numbers"]})
    elif kind == "heard":
        return unacked[source].difference_update(b["numbers"])
    elif kind == "read":
        return {"messages": list(known)}
    elif kind == "send":
        log = logs.setdefault(b["key"], [])
        log.append([len(log), b["msg"]])
        return {"offset": len(log) - 1}
    elif kind == "poll":
        return {"msgs": {key: logs.get(key, [])[offset:] for key, offset in b["offsets"].items()}}
    elif kind == "list_committed_offsets":
        return {"offsets": {}}
    elif kind == "txn":
        for step in b["txn"]:
            if step[0] == "r":
                step[2] = state.get(step[1])
            else:
                state[step[1]] = step[2]
        for node in nodes:
            if node != me:
                send(node, {"type": "replicate", "writes": [step for step in b["txn"] if step[0] == "w"]})
        return {"txn": b["txn"]}
    elif kind == "replicate":
        return state.update({key: value for _, key, value in b["writes"]})
    return {}


def resume(request, handler, answer=None):
    try:
        dest, body = handler.send(answer)
    except StopIteration as end:
        if end.value is not None:
            send(request["src"], {**end.value, "type": request["body"]["type"] + "_ok", "in_reply_to": request["body"]["msg_id"]})
    else:
        number = next(count)
        awaiting[number] = request, handler
        send(dest, {**body, "msg_id": number})


rest, due = b"", 0
while True:
    if unacked and time.monotonic() >= due:
        due = time.monotonic() + 0.25
        for peer, pending in unacked.items():
            if pending:
                send(peer, {"type": "gossip", "numbers": list(pending)})
    sys.stdout.flush()
    if unacked and not select.select([0], [], [], max(0, due - time.monotonic()))[0]:
        continue
    chunk = os.read(0, 1 << 16)
    if not chunk:
        break
    *lines, rest = (rest + chunk).split(b"\n")
    for message in map(json.loads, lines):
        if "in_reply_to" in message["body"]:
            resume(*awaiting.pop(message["body"]["in_reply_to"]), message["body"])
        else:
            resume(message, handle(message["src"], message["body"]))
