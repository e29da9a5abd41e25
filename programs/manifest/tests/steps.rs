//! Written flows: their slips, and the files that they send.

use stormglass_manifest::internal::Key;

use crate::Project;

const MANIFEST: &str = "name = 'steps'
    nodes.web.run = '/usr/bin/python3 -S echo.py'
    checks.stores = []
    faults = { only = [], lasts = '2s' }
    clients = { url = 'http://web', flows = ['order.toml'] }";

/// A flow whose second step has these keys, from line 5 on.
fn with_step(keys: &str) -> Project {
    let flow = format!("[[step]]\nrequest = 'GET /'\nvalues.email = 'a@b.test'\n[[step]]\n{keys}");
    Project::new(MANIFEST).with("order.toml", flow).with("echo.py", include_str!("echo.py"))
}

#[test]
fn a_slip_is_refused_at_its_line() {
    for (keys, line, problem) in [
        ("request = '/a'", 5, "step 2 (/a): write a method and a path"),
        ("status = 200\nrequest = 'POST /a#top'", 6, "no browser sends the part from `#` on"),
        ("request = 'POST /a HTTP/1.1'", 5, "the client chooses the version"),
        ("request = 'POST /a'\njson.a = '{frsh}@b.test'", 6, "Write `{fresh}`"),
        ("request = 'POST /a'\nform.a = '1'\nform.b = '{Fresh}'", 7, "Write `{fresh}`"),
        ("request = 'POST /a'\nbody = '{ fresh }'", 6, "Write `{fresh}`"),
        ("request = 'POST /a'\nheaders.A = '{ 1.id }'", 6, "Write `{1.id}`"),
        ("request = 'POST /a'\ncookies.a = '{emial}'", 6, "Write `{email}`"),
        ("request = 'POST /{email}'\njson.a = '{Email}'", 6, "Write `{email}`"),
        ("request = 'POST /a'\njson = '{\"a\": 1}'", 6, "call the key `json_text`"),
        (
            "request = 'POST /a'\nform.tags = ['a', 'b']",
            6,
            r#"form = [["tags", "a"], ["tags", "b"]]"#,
        ),
        ("request = 'POST /a'\nvalues.a = 1\nvalues.b = {}", 7, "the value `b` needs one origin"),
        (
            "request = 'POST /a'\nmultipart = [\n{ name = 'f', file = 'no.txt' }]",
            7,
            "there is no file `no.txt`",
        ),
        (
            "request = 'POST /a'\nmultipart = [{ name = 'f', value = '', base64 = '' }]",
            6,
            "Keep one",
        ),
    ] {
        let error = with_step(keys).open().map(drop).expect_err(keys);
        assert!(
            error.starts_with(&format!("order.toml:{line}: ")) && error.contains(problem),
            "{error}"
        );
    }
    for keys in [
        "request = 'POST /{email}?q=a b'\njson.query = '{ user { email } }'",
        "request = 'POST /a'\njson = '{1.id}'",
        "request = 'POST /a'\nbody = 'Dear {name}, { 1.5 }'",
        "request = 'POST /a'\nmultipart = [{ name = 'f', file = 'no.txt', value = '' }, { name = 'g', file = '' }]",
    ] {
        assert_eq!(with_step(keys).open().map(drop), Ok(()));
    }
}

const UPLOAD: &str = "request = 'POST /refused'\nmultipart = [{ name = 'f', file = './a.txt' }]";

#[test]
fn a_named_file_is_sent() {
    let project = with_step(UPLOAD).with("a.txt", "{fresh} stays");
    let error =
        project.open().expect("it is valid").scenario().map(drop).expect_err("it is refused");
    assert!(error.to_string().contains(r#"filename="a.txt" {fresh} stays --"#), "{error}");
}

#[test]
fn a_sent_file_counts_for_the_cache_and_has_a_limit() {
    let project = with_step(UPLOAD).with("a.txt", "one");
    let key = |project: &Project| Key::of(project.open().expect("it is valid"));
    let (first, project) = (key(&project), project.with("a.txt", "two"));
    assert!(key(&project) != first);
    let file = std::fs::File::create(project.0.path().join("a.txt")).expect("it is writable");
    file.set_len(1 << 40).expect("a file may have a hole");
    assert!(project.open().map(drop).expect_err("it is too large").contains("over 128 MiB"));
}
