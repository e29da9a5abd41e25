"""A client that answers from its own memory. One of them is a correct system, and two are not."""

import json
import sys

values: dict[int, int] = {}
lists: dict[int, list[int]] = {}
elements: list[int] = []
balances = [100] * 4
count = 0


def step(kind: str, key: int, value: int) -> list[object]:
    if kind == "append":
        lists.setdefault(key, []).append(value)
    return [kind, key, list(lists.get(key, [])) if kind == "r" else value]


for line in sys.stdin:
    request = json.loads(line)
    fields: dict[str, object] = {}
    match sys.argv[1], request["type"]:
        case "store", "write":
            values[request["key"]] = request["value"]
        case "store", "read":
            fields["value"] = values.get(request["key"])
        case "counter", _:
            count += request.get("delta", 0)
            fields["value"] = count
        case "set", "add":
            elements.append(request["element"])
        case "set", "read":
            fields["value"] = elements
        case "identifiers", "generate":
            count += 1
            fields["id"] = count
        case "bank", "transfer":
            amount = request["amount"]
            if amount > balances[request["from"]]:
                amount, fields = 0, {"type": "error", "code": 22}
            balances[request["from"]] -= amount
            # A second client forgets the credit.
            balances[request["to"]] += amount if sys.argv[2] == "0" else 0
        case "bank", "read":
            fields["value"] = balances
        case "stream", "publish":
            elements.append(request["value"])
        case "stream", "watch":
            fields["events"] = list(enumerate(elements))[request["from"] :]
        case "transactions", "txn":
            fields["txn"] = [step(*each) for each in request["txn"]]
    print(json.dumps({"type": request["type"] + "_ok", "in_reply_to": request["msg_id"], **fields}))
