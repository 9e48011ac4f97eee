"""Serves the workload idempotency: a request is an order, and downstream is the warehouse."""
import http.client, json, sys
from typing import Any


def perform(request: dict[str, Any]) -> dict[str, Any]:
    f, customer = request["f"], f"/customers/{request['key']}"
    connection = http.client.HTTPConnection(request["address"], timeout=request["timeout"])
    outcome = "fail"  # until an order is sent, nothing can take effect
    try:
        connection.connect()
        if f == "submit":
            outcome = "info"  # a refused order may still take effect
            quoted = json.dumps(request["value"]["idempotency-key"])
            connection.request("POST", f"{customer}/orders", headers={"Idempotency-Key": quoted})
        else:
            connection.request("GET", f"{customer}/{'orders' if f == 'effects' else 'shipments'}")
        response = connection.getresponse()
        if response.status >= 300:
            return {"type": outcome, "error": f"{response.status} {response.read(200).decode().strip()}"}
        result = json.load(response)
    except (OSError, ValueError, http.client.HTTPException) as error:
        return {"type": outcome, "error": str(error)}
    finally:
        connection.close()
    if f != "submit":
        result = [{"id": row["id"], "idempotency-key": row["key"]} if f == "effects" else row["order_id"] for row in result]
    return {"type": "ok", "value": result}


for line in sys.stdin:
    request = json.loads(line)
    print(json.dumps({"supports": ["downstream", "stateless"]} if request["f"] == "hello" else perform(request)), flush=True)
