"""Serves the workload idempotency: a request is a payment, and downstream is the bank."""
import http.client, json, sys
from typing import Any


def perform(request: dict[str, Any]) -> dict[str, Any]:
    f, account = request["f"], request["key"]
    connection = http.client.HTTPConnection(request["address"], timeout=request["timeout"])
    outcome = "fail"  # until a payment is sent, nothing can take effect
    try:
        connection.connect()
        if f == "submit":
            outcome = "info"  # even before a 503, nginx may have tried the other replica
            quoted = json.dumps(request["value"]["idempotency-key"])
            connection.request("POST", f"/{account}", "1", {"Idempotency-Key": quoted})
        else:
            connection.request("GET", f"/{account}/{'payments' if f == 'effects' else 'charges'}")
        response = connection.getresponse()
        if response.status != 200:
            return {"type": outcome, "error": json.load(response) if response.status == 503 else response.reason}
        result = json.load(response)
    except (OSError, ValueError, http.client.HTTPException) as error:
        return {"type": outcome, "error": str(error)}
    finally:
        connection.close()
    return {"type": "ok", "value": [{"id": row[0], "idempotency-key": row[1]} for row in result] if f == "effects" else result}


for line in sys.stdin:
    request = json.loads(line)
    print(json.dumps({"supports": ["downstream", "stateless"]} if request["f"] == "hello" else perform(request)), flush=True)
