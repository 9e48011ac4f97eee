"""A client of server.go, for the workload register."""
import http.client, json, sys
from typing import Any

METHODS = {"read": "GET", "write": "PUT", "delete": "DELETE"}


def perform(request: dict[str, Any]) -> dict[str, Any]:
    f = request["f"]
    connection = http.client.HTTPConnection(request["address"], timeout=request["timeout"])
    try:
        connection.connect()
    except OSError as error:  # nothing was sent
        return {"type": "fail", "error": str(error)}
    try:
        connection.request(METHODS[f], f"/kv/{request['key']}", json.dumps(request["value"]) if f == "write" else None)
        response = connection.getresponse()
        body = response.read().decode()
    except (OSError, http.client.HTTPException) as error:  # a change may have taken effect
        return {"type": "fail" if f == "read" else "info", "error": str(error)}
    finally:
        connection.close()
    if response.status != http.HTTPStatus.OK:
        return {"type": "info", "error": body.strip()}
    return {"type": "ok", "value": json.loads(body) if f == "read" else None}


if json.loads(input())["workload"] != "register":
    sys.exit("this client serves only the workload register")
print(json.dumps({"supports": ["stateless", "write-once", "many-keys", "deletes", "large-values"]}), flush=True)
for line in sys.stdin:
    print(json.dumps(perform(json.loads(line))), flush=True)
