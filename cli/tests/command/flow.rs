//! `flow`: a recording is listed, converted and repaired.
#![cfg(feature = "manifests")]
#![cfg(all(
    target_os = "linux",
    target_env = "gnu",
    any(target_arch = "x86_64", target_arch = "aarch64")
))]

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::process::Command;

use serde_json::{Value, json};

use crate::Ran;
use crate::manifests::{project, stormglass};

const PASSWORD: &str = "a \"$ecret\" of Annie";
const MANIFEST: &str = "name = 'club'
    nodes.web.run = '/usr/bin/python3 club.py'
    clients = { url = 'http://web', flows = ['join.har'] }";

fn entry(
    method: &str,
    path: &str,
    (header, body): (Option<(&str, &str)>, &str),
    answer: &str,
) -> Value {
    let headers =
        Vec::from_iter(header.map(|(name, value)| json!({ "name": name, "value": value })));
    json!({
        "request": { "method": method, "url": format!("http://localhost{path}"), "headers": headers, "postData": { "text": body } },
        "response": { "status": 200, "content": { "text": answer } },
    })
}

#[test]
#[ignore = "slow"]
fn a_recording_that_fails_is_shown_and_one_line_repairs_it() {
    let folder = tempfile::tempdir().unwrap();
    let write = |name: &str, text: &str| fs::write(folder.path().join(name), text).unwrap();
    let account =
        json!({ "email": "annie@example.com", "password": PASSWORD, "nonce": "406386241d" })
            .to_string();
    let upload = "--b\r\nContent-Disposition: form-data; name=\"f\"; filename=\"a.txt\"\r\n\r\n{'\"\n}\r\n--b--\r\n";
    let entries = [
        entry("GET", "/", (None, ""), "<script>nonce = '406386241d'</script>"),
        entry("POST", "/signup", (None, &account), "ok"),
        entry("GET", &format!("/verify?token={}", "1a".repeat(50)), (None, ""), "ok"),
        entry("POST", "/code", (None, r#"{"code": "481516"}"#), "ok"),
        entry(
            "POST",
            "/upload",
            (Some(("Content-Type", "multipart/form-data; boundary=b")), upload),
            "ok",
        ),
        entry("POST", "/action", (Some(("Next-Action", &"70".repeat(21))), "[]"), "ok"),
        entry("POST", "/hook", (Some(("Stripe-Signature", "t=1,v1=ab")), "{}"), "ok"),
    ];
    write("join.har", &json!({ "log": { "entries": entries } }).to_string());
    write("club.py", include_str!("club.py"));
    write("stormglass.toml", MANIFEST);
    let run = |line: &str, code: u8, parts: &[&str]| {
        let ran = stormglass(folder.path(), line);
        let all = ran.errors + &ran.out;
        assert!(
            ran.code == code
                && parts.iter().all(|it| all.contains(it))
                && !all.contains("$ecret")
                && !all.contains("%24ecret"),
            "{all}"
        );
    };
    let origins = [
        "email ← fresh",
        "nonce = '` in answer 1",
        "`token` in a mail",
        "a code of 6 digits in a mail",
        "the id of `join` in a script",
    ];
    run("flow", 1, &origins);
    let failure = [
        "step 7 of `join` (POST /hook) fails",
        "recorded  POST /hook",
        "→ 403 refused",
        "web-0:",
        "sign = ",
    ];
    run("run stormglass.toml --seed 0", 2, &failure);
    run("flow --write", 1, &["join.toml: written", "join.env: has its secrets"]);
    run("flow --write", 2, &["join.toml: this file exists"]);
    run("flow --only leave", 2, &["has no flow `leave`"]);
    assert_eq!(
        fs::metadata(folder.path().join("join.env")).unwrap().permissions().mode() & 0o77,
        0
    );

    let written = fs::read_to_string(folder.path().join("join.toml")).unwrap();
    assert!(!written.contains("of Annie") && !written.contains("1a1a"), "{written}");
    write("join.toml", &(written + "sign = { as = 'stripe', secret = 'whsec_test' }\n"));
    write("stormglass.toml", &(MANIFEST.replace("join.har", "join.toml") + "\nfaults.only = []"));
    run(
        "flow",
        0,
        &[&origins[..], &["changes members +1", "POST /hook, must take effect once"]].concat(),
    );
    run("run stormglass.toml --seed 0", 0, &["passed"]);
}

#[test]
#[ignore = "slow"]
fn refusals_with_status_200_are_mended_or_get_a_warning() {
    let folder = tempfile::tempdir().unwrap();
    let write = |name: &str, text: &str| fs::write(folder.path().join(name), text).unwrap();
    let note = r#"{"seq": 1, "text": "I like this board"}"#;
    let entries = [
        entry("POST", "/add", (None, r#"{"word": "spring", "text": "I like this board"}"#), note),
        entry("POST", "/prove", (None, r#"{"proof": 17}"#), "{}"),
        entry("POST", "/like", (None, r#"{"note": 1}"#), note),
    ];
    write("join.har", &json!({ "log": { "entries": entries } }).to_string());
    write("club.py", include_str!("board.py"));
    write("stormglass.toml", &format!("{MANIFEST}\nfaults.only = []"));
    let listed = stormglass(folder.path(), "flow");
    for part in [
        "word ← fresh",
        "→ 200 {\"errors\": [\"wrong proof\"]}\n        WARNING: unlike in the recording, its answer has `errors`\n   3  POST /like",
        "note ← `seq` in answer 1",
    ] {
        assert!(listed.out.contains(part), "{part}: {}{}", listed.out, listed.errors);
    }
    assert_eq!((listed.code, listed.out.matches("WARNING").count()), (0, 1));
    let ran = stormglass(folder.path(), "run stormglass.toml --seed 0");
    assert!(
        ran.out.contains("step 2 of `join` (POST /prove) may not replay as recorded"),
        "{}",
        ran.out
    );
}

#[test]
#[ignore = "slow"]
fn an_outdated_id_is_replaced_although_that_first_breaks_a_later_step() {
    let folder = tempfile::tempdir().unwrap();
    let write = |name: &str, text: &str| fs::write(folder.path().join(name), text).unwrap();
    let entries = [
        entry("GET", "/new", (None, ""), "<input name=post_ID value=7>"),
        entry("POST", "/?route=/posts/7", (None, ""), r#"{"link": "/?p=7"}"#),
        entry("GET", "/?p=7", (None, ""), "a post"),
    ];
    write("join.har", &json!({ "log": { "entries": entries } }).to_string());
    write("club.py", include_str!("blog.py"));
    write("stormglass.toml", MANIFEST);
    let listed = stormglass(folder.path(), "flow");
    let is_followed = ["`post_ID` in answer 1", "p ← "].iter().all(|it| listed.out.contains(it));
    assert!(listed.code == 0 && is_followed, "{}{}", listed.out, listed.errors);
}

#[test]
#[ignore = "slow"]
fn no_output_has_a_secret_in_any_encoding() {
    let folder = project(
        "name = 'leaky'
        env_file = 'web.env'
        nodes.web.run = '/usr/bin/python3 -S leaky.py'
        clients = { url = 'http://web', flows = ['order.toml'] }",
    );
    let write = |name: &str, text: &str| fs::write(folder.path().join(name), text).unwrap();
    write("leaky.py", include_str!("leaky.py"));
    write("web.env", "SG_OWN=own-zzzzzzzzzzzz");
    write("order.env", "SG_KEY='a +\"b/é=zzzzzzzzzzzz'");
    let flow = "[[step]]
        request = 'POST /orders?key={key}'
        values.key = { secret = 'SG_KEY' }
        headers.Authorization = 'Basic {fresh}:{key}'
        cookies.key = '{key}'
        json = { key = '{key}', name = '{fresh}' }
        [[step]]
        request = 'PUT /form'
        form.key = '{key}'
        [[step]]
        request = 'PUT /parts'
        multipart = [{ name = 'key', value = '{key}' }]";
    write("order.toml", flow);
    let line = "campaign stormglass.toml -j1 --fail-fast --out all --sarif all/a.sarif --junit all/a.xml --github";
    let mut ran = vec![stormglass(folder.path(), line), stormglass(folder.path(), "flow")];
    let files = Vec::from_iter(
        fs::read_dir(folder.path().join("all")).unwrap().map(|it| it.unwrap().path()),
    );
    let mut all = String::from_iter(files.iter().flat_map(fs::read_to_string));
    let page = files.iter().find(|it| it.extension().is_some_and(|it| it == "md"));
    let log = page.unwrap_or_else(|| panic!("{ran:?}")).with_extension("json");
    ran.push(stormglass(folder.path(), &format!("replay {} --story --full", log.display())));
    all.extend(ran.iter().flat_map(|it| [&*it.out, &it.errors]));
    assert!(all.contains("HTTP 500 ******") && all.contains("/orders?key=******"), "{all}");
    // Base64 spells `zzzz` in one of three ways.
    let leaks = all
        .lines()
        .filter(|line| ["zzzz", "enp6e", "p6enp", "6enp6"].iter().any(|it| line.contains(it)));
    assert_eq!(Vec::from_iter(leaks), [""; 0]);
}

#[test]
#[ignore = "slow"]
fn a_full_disk_gets_all_files_of_a_flow_or_none() {
    let folder = project(MANIFEST);
    let login = entry("POST", "/login", (None, r#"{"password": "open sesame"}"#), "ok");
    fs::write(folder.path().join("join.har"), json!({ "log": { "entries": [login] } }).to_string())
        .unwrap();
    fs::write(folder.path().join("club.py"), include_str!("club.py")).unwrap();
    // The disk has room for one of the two files, and the cache has none.
    let script = r#"set -e; mkdir disk cache
        mount -t tmpfs -o size=256k disk disk; mount -t tmpfs -o nr_inodes=1 cache cache
        cp *.* disk; cd disk; echo >room; ! cat /dev/zero >rest 2>/dev/null; rm room
        ! "$0" flow --write; echo left: $(ls -A); rm rest; "$0" flow --write"#;
    let mut command = Command::new("unshare");
    command.args(["-rm", "sh", "-c", script, env!("CARGO_BIN_EXE_stormglass")]);
    let ran =
        Ran::of(command.env("STORMGLASS_CACHE", folder.path().join("cache")).current_dir(&folder));
    assert!(
        ran.errors.contains("join.env: ") && ran.errors.contains("; free some space\n"),
        "{ran:?}"
    );
    assert!(ran.out.contains("left: club.py join.har rest stormglass.toml\n"), "{ran:?}");
    assert!(ran.code == 0 && ran.out.contains("join.env: has its secrets"), "{ran:?}");
    assert_eq!(ran.errors.matches(" is full, ").count(), 2, "once for each command: {ran:?}");
}
