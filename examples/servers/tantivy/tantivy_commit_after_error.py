"""Shows without the simulator that Tantivy drops documents after a failed commit, without an error. Exits with 1 if so."""

import resource
import sys
import tempfile

tantivy = __import__("tantivy")  # mypy would take this folder for the package

builder = tantivy.SchemaBuilder()
builder.add_text_field("text", stored=True)
with tempfile.TemporaryDirectory() as folder:
    index = tantivy.Index(builder.build(), folder)
    writer = index.writer(15_000_000, 1)

    # With this limit, each write to a file fails.
    limits = resource.getrlimit(resource.RLIMIT_FSIZE)
    resource.setrlimit(resource.RLIMIT_FSIZE, (0, limits[1]))
    failure = None
    try:
        writer.add_document(tantivy.Document(text="first"))
        writer.commit()
    except ValueError as error:
        failure = error
    resource.setrlimit(resource.RLIMIT_FSIZE, limits)
    print("the first commit has failed:", failure)

    try:
        writer.add_document(tantivy.Document(text="second"))
        writer.commit()
    except ValueError as error:
        print("the writer refuses further documents:", error)
        sys.exit()
    index.reload()
    count = index.searcher().num_docs
    print("documents after the second commit, which has succeeded:", count)
sys.exit(count == 0)
