"""Serves the workload jobs: it submits a job, or lists the jobs that have finished."""
import http.client, json, sys
from typing import Any


def perform(request: dict[str, Any]) -> dict[str, Any]:
    connection = http.client.HTTPConnection(request["address"], timeout=request["timeout"])
    outcome = "fail"  # until a job is sent, it cannot run
    try:
        connection.connect()
        if request["f"] == "submit":
            outcome = "info"  # even after an error of the server, the broker may have the job
            connection.request("POST", f"/{request['key']}/{request['value']}")
        else:
            connection.request("GET", f"/{request['key']}")
        response = connection.getresponse()
        if response.status != 200:
            return {"type": outcome, "error": response.reason}
        return {"type": "ok", "value": json.load(response)}
    except (OSError, ValueError, http.client.HTTPException) as error:
        return {"type": outcome, "error": str(error)}
    finally:
        connection.close()


for line in sys.stdin:
    request = json.loads(line)
    print(json.dumps({"supports": ["stateless"]} if request["f"] == "hello" else perform(request)), flush=True)
