"""A key-value store in a Tantivy index. With the argument `sync`, it syncs the folder after each commit."""

import os
import sys
import threading
from typing import Any

tantivy = __import__("tantivy")  # mypy would take this folder for the package
FOLDER = "/data"


def handle(request: dict[str, Any]) -> dict[str, Any]:
    # An error keeps the lock until the process has ended. That avoids a bug: the writer would drop further documents.
    lock.acquire()
    answer = carry_out(request)
    lock.release()
    return answer


def carry_out(request: dict[str, Any]) -> dict[str, Any]:
    query = tantivy.Query.term_query(schema, "key", request["key"])
    if request["type"] == "write":
        writer.delete_documents_by_query(query)
        writer.add_document(tantivy.Document.from_dict({"key": request["key"], "value": request["value"]}, schema))
        writer.commit()
        sync()
        return {"type": "write_ok"}
    index.reload()
    searcher = index.searcher()
    values = [searcher.doc(address)["value"][0] for _, address in searcher.search(query).hits]
    # Several documents with one key give a value that no client has written.
    return {"type": "read_ok", "value": -1 if len(values) > 1 else next(iter(values), None)}


def sync() -> None:
    if "sync" in sys.argv:
        os.fsync(folder)


builder = tantivy.SchemaBuilder()
builder.add_integer_field("key", indexed=True)
builder.add_integer_field("value", stored=True)
schema = builder.build()
index = tantivy.Index(schema, FOLDER)
index.config_reader("manual")
writer = index.writer(15_000_000, 1)
lock = threading.Lock()
folder = os.open(FOLDER, os.O_RDONLY)
sync()
