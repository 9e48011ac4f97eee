#!/usr/bin/env python3
"""A node for the workload broadcast. It has a deliberate defect, which docs/manual/programs.md finds and repairs."""
import json
import sys
from typing import Any

me = ""
peers: list[str] = []
known: set[int] = set()


def send(dest: str, body: dict[str, Any]) -> None:
    sys.stdout.write(json.dumps({"src": me, "dest": dest, "body": body}) + "\n")
    sys.stdout.flush()


def tell(numbers: list[int]) -> None:
    for peer in peers:
        send(peer, {"type": "gossip", "numbers": numbers})


for line in sys.stdin:
    message = json.loads(line)
    body = message["body"]
    reply = {"type": body["type"] + "_ok", "in_reply_to": body.get("msg_id")}
    if body["type"] == "init":
        me = body["node_id"]
        peers = [node for node in body["node_ids"] if node != me]
    elif body["type"] == "broadcast":
        known.add(body["message"])
        tell([body["message"]])
    elif body["type"] == "read":
        reply["messages"] = sorted(known)
    elif body["type"] == "gossip":
        known.update(body["numbers"])
        continue
    send(message["src"], reply)
