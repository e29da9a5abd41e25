"""With an index, writes the key of that node. Without one, creates the layout, the bucket and its access key, once."""

import json
import signal
import sys
import time
import tomllib
from http.client import HTTPConnection, HTTPException
from pathlib import Path

NODES = [peer.split("@")[0] for peer in tomllib.loads(Path("garage.conf").read_text())["bootstrap_peers"]]
KEY = "GK" + "0" * 24


def call(endpoint: str, **body: object) -> dict[str, object]:
    """Calls the admin API. A conflict means that an earlier try has made the change."""
    connection = HTTPConnection("garage-0", 3903, timeout=2)
    method, content = ("POST", json.dumps(body)) if body else ("GET", None)
    connection.request(method, f"/v2/{endpoint}", content, {"Authorization": "Bearer test"})
    response = connection.getresponse()
    if response.status not in (200, 409):
        raise OSError(response.read())
    return dict(json.load(response))


def set_up() -> None:
    """Is idempotent, since a fault may interrupt it at any call."""
    if call("GetClusterLayout")["version"] == 0:
        call("UpdateClusterLayout", roles=[{"id": node, "zone": node[:4], "capacity": 10**9, "tags": []} for node in NODES])
        call("ApplyClusterLayout", version=1)
    call("ImportKey", accessKeyId=KEY, secretAccessKey="0" * 64)
    call("CreateBucket", globalAlias="test")
    bucket = call("GetBucketInfo?globalAlias=test")["id"]
    call("AllowBucketKey", bucketId=bucket, accessKeyId=KEY, permissions={"read": True, "write": True})


if len(sys.argv) > 1:
    index = int(sys.argv[1])
    Path("/data/meta").mkdir(parents=True)
    Path("/data/meta/node_key").write_bytes(bytes([index] * 32) + bytes.fromhex(NODES[index]))
    sys.exit()

while not Path("/done").exists():
    try:
        set_up()
        Path("/done").touch()
    except (OSError, HTTPException) as error:
        print(error)
        time.sleep(0.5)
print("the bucket exists")
signal.pause()
