#!/usr/bin/env python3
"""Shows without the simulator that Tantivy drops documents after a failed commit, without an error.

In the control, the first commit succeeds.
"""

import resource
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "confirm"))
import confirm

tantivy = __import__("tantivy")  # mypy would take this folder for the package


def trial(directory: Path, fault: bool) -> bool:
    builder = tantivy.SchemaBuilder()
    builder.add_text_field("text", stored=True)
    index = tantivy.Index(builder.build(), str(directory))
    writer = index.writer(15_000_000, 1)

    def commit(text: str) -> ValueError | None:
        try:
            writer.add_document(tantivy.Document(text=text))
            writer.commit()
        except ValueError as error:
            return error
        return None

    limits = resource.getrlimit(resource.RLIMIT_FSIZE)
    if fault:
        # With this limit, each write to a file fails.
        resource.setrlimit(resource.RLIMIT_FSIZE, (0, limits[1]))
    failure = commit("first")
    resource.setrlimit(resource.RLIMIT_FSIZE, limits)
    print("the first commit:", failure or "succeeds")
    assert bool(failure) == fault, "the first commit must fail with the limit, and only then"

    if refusal := commit("second"):
        print("the writer refuses further documents:", refusal)
        return fault
    index.reload()
    found = bool(index.searcher().search(index.parse_query("second", ["text"])).hits)
    print("the second commit succeeds, and its document is", "there" if found else "missing")
    return found


confirm.run(trial)
