"""Administers one member of etcd: etcd_admin.py MEMBERS MEMBER replace|dump"""

import os
import random
import sys

from etcd_gateway import ALL_KEYS, post

members, name, action = sys.argv[1:]

if action == "replace":
    peer, urls = random.choice([member for member in members.split(",") if member != name]), [f"http://{name}:2380"]
    listed = post(peer, "cluster/member/list", linearizable=True)["members"]
    entry = next((member for member in listed if member["peerURLs"] == urls), None)
    # An entry without a name is the new one, from an earlier attempt.
    if entry and "name" in entry:
        post(peer, "cluster/member/remove", ID=entry["ID"])
    if not entry or "name" in entry:
        post(peer, "cluster/member/add", peerURLs=urls)
    os.makedirs("/replaced", exist_ok=True)
    os.sync()
else:
    found = post(name, "kv/range", **ALL_KEYS)
    print(found["header"]["revision"], *found.get("kvs", []), sep="\n")
    print(sorted(member["ID"] for member in post(name, "cluster/member/list")["members"]))
    if any("lease" in entry for entry in found.get("kvs", [])):
        sys.exit("a key with a lease has not expired")
