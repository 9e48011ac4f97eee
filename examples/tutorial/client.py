"""The tutorial's client. It has a deliberate mistake, which the first run reveals."""
import http.client, json, sys
from typing import Any


def perform(request: dict[str, Any]) -> dict[str, Any]:
    connection = http.client.HTTPConnection(request["address"], timeout=request["timeout"])
    try:
        connection.connect()
    except OSError as error:  # nothing was sent
        return {"type": "fail", "error": str(error)}
    try:
        if request["f"] == "write":
            connection.request("PUT", f"/kv/{request['key']}", str(request["value"]))
        else:
            connection.request("GET", f"/kv/{request['key']}")
        response = connection.getresponse()
        text = response.read().decode()
    except (OSError, http.client.HTTPException) as error:  # it may have taken effect
        return {"type": "info", "error": str(error)}
    finally:
        connection.close()
    if response.status == 200:
        return {"type": "ok", "value": text}
    if response.status == 404:
        return {"type": "ok", "value": None}
    return {"type": "fail" if response.status == 503 else "info", "error": text}


for line in sys.stdin:
    request = json.loads(line)
    print(json.dumps({} if request["f"] == "hello" else perform(request)), flush=True)
