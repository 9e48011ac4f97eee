import http.client, json, sys


def perform(request):
    connection = http.client.HTTPConnection(request["address"], timeout=request["timeout"])
    try:
        connection.connect()
    except OSError as error:  # nothing was sent
        return {"type": "fail", "error": str(error)}
    try:
        method = {"read": "GET", "write": "PUT"}[request["f"]]
        connection.request(method, f"/kv/{request['key']}", json.dumps(request["value"]))
        response = connection.getresponse()
        body = json.load(response)
    except (OSError, ValueError, http.client.HTTPException) as error:  # it may have taken effect
        return {"type": "info", "error": str(error)}
    finally:
        connection.close()
    if response.status == 200:
        return {"type": "ok", "value": body}
    return {"type": "fail" if body == "no quorum" else "info", "error": body}


for line in sys.stdin:
    request = json.loads(line)
    print(json.dumps({} if request["f"] == "hello" else perform(request)), flush=True)
