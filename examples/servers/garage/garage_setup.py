"""With an index, writes the key of that node. Without one, creates the layout, the bucket and its access key, once."""

import json
import signal
import sys
import time
import tomllib
from http.client import HTTPConnection
from pathlib import Path

NODES = [peer.split("@")[0] for peer in tomllib.loads(Path("garage.conf").read_text())["bootstrap_peers"]]
KEY = "GK" + "0" * 24


def call(endpoint: str, **body: object) -> dict[str, object]:
    """Repeats a call of the admin API until it succeeds."""
    while True:
        try:
            connection = HTTPConnection("garage-0", 3903)
            connection.request("POST", f"/v2/{endpoint}", json.dumps(body), {"Authorization": "Bearer test"})
            response = connection.getresponse()
            if response.status == 200:
                return dict(json.load(response))
            print(response.read())
        except OSError as error:
            print(error)
        time.sleep(0.5)


if len(sys.argv) > 1:
    index = int(sys.argv[1])
    Path("/data/meta").mkdir(parents=True)
    Path("/data/meta/node_key").write_bytes(bytes([index] * 32) + bytes.fromhex(NODES[index]))
    sys.exit()

if not Path("/done").exists():
    call("UpdateClusterLayout", roles=[{"id": node, "zone": node[:4], "capacity": 10**9, "tags": []} for node in NODES])
    call("ApplyClusterLayout", version=1)
    call("ImportKey", accessKeyId=KEY, secretAccessKey="0" * 64)
    bucket = call("CreateBucket", globalAlias="test")["id"]
    call("AllowBucketKey", bucketId=bucket, accessKeyId=KEY, permissions={"read": True, "write": True})
    Path("/done").touch()
print("the bucket exists")
signal.pause()
