"""A client of the store in ./server, for the workload register."""
import http.client, json, sys
from typing import Any


def perform(request: dict[str, Any]) -> dict[str, Any]:
    connection = http.client.HTTPConnection(request["address"], timeout=request["timeout"])
    try:
        connection.connect()
    except OSError as error:  # nothing was sent
        return {"type": "fail", "error": str(error)}
    try:
        if request["f"] in ("write", "delete"):  # a delete writes null
            connection.request("PUT", f"/kv/{request['key']}", json.dumps(request["value"]))
        else:
            connection.request("GET", f"/kv/{request['key']}")
        response = connection.getresponse()
        body = response.read().decode()
    except (OSError, http.client.HTTPException) as error:  # it may have taken effect
        return {"type": "info", "error": str(error)}
    finally:
        connection.close()
    if response.status == http.HTTPStatus.OK:
        return {"type": "ok", "value": json.loads(body)}
    if response.status == http.HTTPStatus.MISDIRECTED_REQUEST:
        return {"type": "fail", "error": "not-leader"}
    return {"type": "info", "error": body.strip()}  # the next leader may still commit the write


if json.loads(input())["workload"] != "register":
    sys.exit("this client serves only the workload register")
print(json.dumps({"supports": ["stateless", "write-once", "many-keys", "deletes", "large-values"]}), flush=True)
for line in sys.stdin:
    print(json.dumps(perform(json.loads(line))), flush=True)
