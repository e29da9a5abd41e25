//! Clients that speak HTTP, against `web.c`.

use std::io::Write as _;
use std::process::Command;
use std::sync::LazyLock;

use flate2::Compression;
use flate2::write::GzEncoder;
use stormglass_http::ResponseReader;
use tempfile::TempDir;

use crate::Project;

const CHANGES: &str = "changes complete after the faults";
const STORE: &str = r#"checker = "store"
http.write = { request = "PUT /values/{key}", body = "{value}" }
http.read = { request = "GET /values/{key}", value = "data" }"#;

/// A project with these faults whose first group is `web`, which `keys` continue.
pub fn web(faults: &str, flaw: &str, keys: &str) -> Project {
    static BUILT: LazyLock<TempDir> = LazyLock::new(|| {
        let folder = TempDir::new_in(env!("CARGO_TARGET_TMPDIR")).expect("a folder");
        let built =
            Command::new("cc").args(["tests/web.c", "-o"]).arg(folder.path().join("web")).status();
        assert!(built.expect("there is a C compiler").success());
        folder
    });
    let project = Project::new(&format!(
        "name = \"test\"\n[faults]\nonly = [{faults}]\nlasts = \"1s\"\n[nodes.web]\nrun = \"./web {flaw}\"\n{keys}"
    ));
    std::fs::copy(BUILT.path().join("web"), project.0.path().join("web")).expect("it is writable");
    project
}

pub const CLIENTS: &str = "[clients]\nurl = \"http://web\"\noperations = 8\n";
pub const NETWORK: &str = r#""delay", "drop", "clog", "pause", "connection reset""#;

pub fn clients(flaw: &str, keys: &str) -> Project {
    web("", flaw, &format!("{CLIENTS}{keys}"))
}

/// Asserts that a project is refused before its first run, with this text.
#[track_caller]
pub fn assert_refused(project: &Project, text: &str) {
    let result = project
        .open()
        .and_then(|it| it.scenario().map(drop).map_err(|it| project.without_folder(it)));
    let error = result.expect_err(text);
    assert!(error.contains(text), "{error}");
}

#[test]
#[ignore = "slow"]
fn each_checker_works_over_http() {
    let set = r#"http.add = "POST /items/{element}"
        http.read = { request = "GET /items", value = "$[*].id" }"#;
    for keys in [
        &format!(
            "{STORE}\nsupports = ['cas', 'delete']\nhttp.cas = 'POST /values/{{key}}/{{from}}/{{to}}'\nhttp.delete = 'DELETE /values/{{key}}'"
        ),
        &format!("checker = 'set'\n{set}"),
        &format!("checker = 'durable-set'\n{set}"),
        "checker = 'counter'\nhttp = { add = 'POST /add/{delta}', read = 'POST /add/0' }",
        "checker = 'identifiers'\nhttp.generate = 'POST /add/1'",
        "checker = 'transactions'\nhttp.txn = { request = 'POST /txn', json = '{txn}' }",
        "checker = 'bank'\nhttp = { transfer = 'POST /transfer/{from}/{to}/{amount}', read = 'GET /accounts' }",
        "checker = 'stream'\nhttp = { publish = 'POST /items/{value}', watch = 'GET /events/{from}' }",
    ] {
        println!("{keys}");
        web(NETWORK, "", &format!("{CLIENTS}{keys}")).assert_passes(4);
        let signature = clients("ignores", keys).failure(2).and_then(|run| run.signature);
        assert!(signature.is_some_and(|it| !it.contains("protocol") && !it.contains("complete")));
    }
}

#[test]
fn an_answer_that_may_be_cut_is_no_wrong_result() {
    clients("cuts", STORE).assert_passes(2);
    let detail = "it has no `date`; give the path of the result in `clients.http.read.value`";
    clients("", &STORE.replace("data", "date")).assert_fails(
        1,
        "clients follow the protocol",
        detail,
    );
}

#[test]
fn a_check_reads_the_outcome_of_each_status_in_the_history() {
    let keys = r#"count = 1
        http.a = "POST /status/201"
        http.b = "POST /status/403"
        http.c = "POST /status/503"
        http.d = { request = "POST /status/503", failed = 503 }
        http.e = { request = "POST /status/302", ok = [302] }
        http.f = "POST http://web:81/"
        [checks]
        history = "/var/test/history.jsonl"
        finally = ['''sh -c "sed -E 's/.*outcome...(\\w+).*type...(.).*/\\2 \\1/' /var/test/history.jsonl | sort -u | xargs; exit 1"''']"#;
    let project = web("", "", &format!("ready.port = 80\n{CLIENTS}load = 10\n{keys}"));
    project.assert_fails(1, "checks pass", "a ok b failed c unknown d failed e ok f failed");
}

#[test]
#[ignore = "slow"]
fn the_success_of_another_key_hides_no_locked_one() {
    clients("jams", STORE).assert_fails(6, CHANGES, "HTTP 500");
    let bank = "checker = 'bank'\nhttp.read = 'GET /accounts'\nhttp.transfer = 'POST /transfer/{from}/{to}/{amount}'";
    clients("jams", bank).assert_fails(6, CHANGES, "HTTP 500");
}

#[test]
#[ignore = "slow"]
fn a_load_may_get_the_errors_that_the_manifest_allows() {
    let loaded = |keys: &str| {
        clients(
            "",
            &format!(
                "load = 4\nhttp.add = 'POST /status/200'\nhttp.buy.request = 'POST /status/402'\n{keys}"
            ),
        )
    };
    loaded("http.buy.declined = 402").assert_passes(1);
    loaded("may_fail = ['buy']").assert_passes(1);
    loaded("may_fail = ['add']").assert_fails(1, "", "");
}

#[test]
#[ignore = "slow"]
fn a_lasting_refusal_fails_unless_it_is_listed_or_occurs_without_faults() {
    let crashing = |request: &str| {
        web("\"crash\"", "locks", &format!("{CLIENTS}http.buy = {{ request = {request} }}"))
    };
    let remedy = "list that status in `clients.http.buy.declined`";
    crashing("'POST /locked'").assert_fails(8, CHANGES, remedy);
    crashing("'POST /locked', declined = 409").assert_passes(8);
    crashing("'POST /stock'").assert_passes(8);
    let sold_out = |keys| clients("", &format!("http.buy = {{ request = 'POST /stock', {keys} }}"));
    sold_out("").assert_passes(1);
    // It sells out just after the operations of the fault-free run.
    clients("", "http.buy = 'POST /stock/8'").assert_passes(2);
    sold_out("declined = 409").assert_passes(1);
    sold_out("declined = 422").assert_fails(1, CHANGES, "HTTP 409");
    clients("", "http.buy = { request = 'POST /status/402', declined = 402 }").assert_passes(1);
}

#[test]
fn the_header_host_names_the_group() {
    let keys = format!("count = 2\n{CLIENTS}http.a = {{ request = 'POST /echo', failed = 200 }}");
    web("", "", &keys).assert_fails(1, CHANGES, "Host: web ");
}

/// A project whose server answers each request for `/canned` with these headers and this body.
pub fn canned(headers: &str, body: impl AsRef<[u8]>, keys: &str) -> Project {
    let head =
        format!("HTTP/1.1 200 OK\r\n{headers}Content-Length: {}\r\n\r\n", body.as_ref().len());
    clients("", keys).with("canned", [head.as_bytes(), body.as_ref()].concat())
}

#[test]
fn answers_reach_the_history_as_they_were_sent() {
    let keys =
        "http.a = 'GET /canned'\n[checks]\nhistory = '/h'\nfinally = 'grep -qFf expected /h'";
    let mut gzip = GzEncoder::new(Vec::new(), Compression::fast());
    gzip.write_all(b"[1]").expect("it writes to memory");
    let (gzip, long) = (gzip.finish().expect("it writes to memory"), "h".repeat(300));
    let numbers = r#"[1267650600228229401496703205377,"1267650600228229401496703205377",0.12345678901234567890]"#;
    for (headers, body, expected) in [
        ("Content-Encoding: gzip\r\n", &*gzip, "[1]"),
        ("", b"10e3", r#""10e3""#),
        ("", numbers.as_bytes(), numbers),
        ("", long.as_bytes(), &format!("{long:?}")),
        ("", "\u{feff}[\"\\ud83d\",\"\\ud83d\\ude00\"]".as_bytes(), r#"["\\ud83d","😀"]"#),
        ("", b"caf\xe9", r#""café""#),
    ] {
        println!("{expected}");
        canned(headers, body, keys)
            .with("expected", format!("\"answer\":{expected},"))
            .assert_passes(1);
    }
    canned(
        "Content-Encoding: compress\r\n",
        "?",
        &format!("headers.Accept-Encoding = 'compress'\n{keys}"),
    )
    .assert_fails(1, "clients follow the protocol", "add Accept-Encoding = \"identity\"");
}

#[test]
fn null_is_an_empty_result() {
    for keys in [
        "checker = 'counter'\nhttp = { add = 'POST /status/500', read = 'GET /canned' }",
        "checker = 'set'\nhttp = { add = 'POST /status/500', read = 'GET /canned' }",
        "checker = 'stream'\nhttp = { publish = 'POST /status/500', watch = 'GET /canned' }",
    ] {
        // Only the changes fail.
        canned("", "null", keys).assert_fails(1, CHANGES, "HTTP 500");
    }
}

#[test]
fn a_stream_must_not_deliver_a_refused_value() {
    let keys = "checker = 'stream'\nhttp = { publish = 'POST /items/{value}', watch = 'GET /events/{from}' }";
    clients("refuses", keys).assert_fails(1, "results are consistent", "publication was refused");
}

#[test]
fn long_identifiers_of_a_client_program_stay_different() {
    let answer = r#"echo '{"type":"generate_ok","id":1267650600228229401496703205'$id',"in_reply_to":'$id'}'"#;
    crate::checkers::client("count = 1\nchecker = 'identifiers'", answer).assert_passes(1);
}

#[test]
fn only_a_conflict_may_last_after_the_faults() {
    clients("", "http.buy = 'POST /status/409'").assert_passes(1);
    clients("", "http.buy = 'POST /status/403'").assert_fails(
        1,
        CHANGES,
        "POST http://web/status/403: HTTP 403",
    );
}

#[test]
fn fields_are_encoded_for_their_places() {
    let with = |keys| {
        let request =
            format!("http.a = {{ request = 'POST /echo?q={{text}}', failed = 200, {keys} }}");
        clients(
            "",
            &format!(
                "headers.accept = '{{type}}'\nrequests = [{{ type = 'a', text = 'ä &\"', n = 3 }}]\n{request}"
            ),
        )
    };
    let head = "/echo?q=%C3%A4%20%26%22 HTTP/1.1 Host: web Connection: close Content-Type: application/json accept: a";
    let json = format!(r#"{head} Content-Length: 23 ["ä &\"",3,"n3","{{n}}"]"#);
    with("json = ['{text}', '{n}', 'n{n}', '{{n}}']").assert_fails(1, CHANGES, &json);
    with("form = { t = '{text}' }").assert_fails(1, CHANGES, "t=%C3%A4%20%26%22");
}

#[test]
fn the_clients_share_the_servers_of_a_group() {
    let keys =
        format!("count = 2\n{CLIENTS}checker = 'identifiers'\nhttp.generate = 'POST /add/1'");
    web("", "", &keys).assert_fails(1, "identifiers are unique", "");
    web("", "", &keys.replace("//web", "//web-1")).assert_passes(1);
}

#[test]
fn a_response_is_complete_with_its_last_byte() {
    for (text, body) in [
        ("HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\nab", "ab"),
        ("HTTP/1.1 200\r\nTransfer-Encoding: chunked\r\n\r\n1;x\r\na\r\n2\r\nbc\r\n0\r\n", "abc"),
        ("HTTP/1.1 200 OK\r\nFolded: a\r\n b\r\nContent-Length: 1, 1\r\n\r\na", "a"),
        ("HTTP/1.1 204 No Content\r\n\r\n", ""),
    ] {
        let mut reader = ResponseReader::default();
        let mut read = |end| reader.read(&text.as_bytes()[..end], false, true).expect(text);
        assert!((0..text.len()).all(|end| read(end).is_none()), "{text}");
        assert_eq!(read(text.len()).expect(text).body, body.as_bytes());
    }
    for text in [
        "-ERR unknown command\r\n",
        "HTTP/1.1 200 OK\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\nab",
        "HTTP/1.1 200 OK\r\nContent-Length: +2\r\n\r\nab",
    ] {
        assert!(ResponseReader::default().read(text.as_bytes(), false, false).is_err(), "{text}");
    }
}

#[test]
fn mistakes_are_explained() {
    for (keys, text) in [
        ("http.a = '/a'", "toml:10: clients.http.a: write a method and a path"),
        (
            "http.a = 'GET http://localhost/'",
            "`localhost` is no server of [nodes]; use one of: web, web-0",
        ),
        ("http.a = 'GET https://web/'", "cannot use TLS"),
        ("http.a = 'GET /{numbr}'", "did you mean `number`?"),
        ("http.a = { request = 'PUT /', json = 1, body = '' }", "has one body"),
        ("http.a = { request = 'PUT /', ok = 500, failed = 500 }", "listed twice"),
        ("http.a = 'GET /'\nrun = 'true'", "remove it or `http`"),
        ("http.read = 'GET /'\nchecker = 'store'", "add http.write ="),
        ("http = {}", "the clients have no requests"),
    ] {
        assert_refused(&clients("", keys), text);
    }
    assert_refused(&clients("local", STORE), "let it listen on 0.0.0.0");
}
