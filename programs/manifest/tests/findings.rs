//! The lines of a baseline in a manifest, the names of causes, and the source lines of stacks.

use stormglass_decoders::stacks::Caller;
use stormglass_findings::account::Frame;
use stormglass_findings::{Damage, Finding, Flaw, Harm};
use stormglass_manifest::tested::{Cause, NodeFiles, RequestError, Sources};
use stormglass_replay::{RawLog, Simulate as _};

use crate::Project;

#[test]
fn a_baseline_fits_into_each_form_of_checks() {
    let finding = Finding::plain(Harm::HalfDone, "nothing leaks [half \"done\"]", "");
    for checks in [
        "",
        "[checks]",
        "[checks] # why\r\ntimes = 2\r\n[faults]\r\n",
        "checks.times = 2",
        "checks = { times = 2 }",
        "checks = {}",
        "checks.accept = []",
        "checks.accept = 'old'",
        "[checks]\naccept = ['old'] # why",
        "[checks]\naccept = [\n  # why\n  'old'\n]",
    ] {
        let text = format!("name = 'a'\nnodes.web.run = 'true'\n{checks}");
        let edit = |text: &str| {
            Project::new(text).open().unwrap().with_accepted(text, &[&finding]).unwrap()
        };
        let new = edit(&text).unwrap();
        assert!(
            ["'old'", "# why", "times = 2", "\r"]
                .iter()
                .all(|it| new.contains(it) == text.contains(it)),
            "{new}"
        );
        assert_eq!(edit(&new), None, "{new}");
    }
}

#[test]
#[ignore = "slow"]
fn a_repeated_call_has_its_text_and_its_line_before_compilation() {
    let manifest = "name = 'pay'
        nodes.web.run = 'node bundle.js'
        faults = { only = ['lost answer'], lasts = '4s' }
        clients = { url = 'http://web', flow.pay = ['POST /'], operations = 1 }";
    let script = "require('http').createServer((_, out) => { const link = require('tls').connect({ port: 443, host: 'pay.example', servername: 'pay.example' }, () => setTimeout(() =>
        link.write('POST /charges HTTP/1.1\\r\\nHost: pay.example\\r\\nContent-Length: 8\\r\\n\\r\\namount=5'), 100)); out.statusCode = 503;
        link.on('data', () => { out.statusCode = 200; link.destroy() }).on('error', () => {}).on('close', () => out.end()) }).listen(80)
        //# sourceMappingURL=bundle.js.map";
    // Line 2 of the bundle is line 3 of its source.
    let map = r#"{"version": 3, "sections": [{"offset": {"line": 1, "column": 0},
        "map": {"version": 3, "names": [], "sources": ["pay.ts"], "mappings": "AAEA"}}]}"#;
    let project = Project::new(manifest)
        .with("bundle.js", script)
        .with("bundle.js.map", map)
        .with("pay.ts", "\n\ncharge(5);");
    let (manifest, out) = (project.open().unwrap(), tempfile::tempdir().unwrap());
    let (scenario, usual) = (manifest.scenario().unwrap(), stormglass_campaign::Options::new(0..1));
    let options =
        stormglass_campaign::Options { out: out.path().into(), shrink_attempts: 0, ..usual };
    let report = stormglass_campaign::campaign_with_sweep(&scenario, &options, u64::MAX);
    assert!(
        report.figures().to_string().contains("the 1 outside call of `pay` fails in"),
        "{report}"
    );
    let (world, log) =
        (scenario.world(false), RawLog::open(report.failures[0].log.as_ref().unwrap()).unwrap());
    let finding = manifest.explain(&*world, &world.read(&log).unwrap()).unwrap().finding;
    let text = stormglass_findings::output::text(&finding, &[], 120);
    assert!(text.contains("--> pay.ts:3\n 3 | charge(5);") && text.contains("amount=5"), "{text}");
}

#[test]
fn each_cause_keeps_its_stored_text_and_is_read_back() {
    let request = || "GET /a: b gets 1".to_owned();
    let (node, server) = ("web".to_owned(), "db".to_owned());
    for (cause, stored, damage) in [
        (Cause::Race(request(), 500), "race: GET /a: b gets 1 gets 500", Damage::Error),
        (Cause::Lag(request(), 404), "lag: GET /a: b gets 1 gets 404", Damage::Error),
        (
            Cause::Error(request(), RequestError::Status(502)),
            "error: GET /a: b gets 1 gets 502",
            Damage::Error,
        ),
        (
            Cause::Error(request(), RequestError::Closed),
            "error: GET /a: b gets 1 is closed without an answer",
            Damage::Error,
        ),
        (Cause::Hang(request()), "hang: GET /a: b gets 1", Damage::Stuck),
        (
            Cause::MissingTimeout { request: request(), node, server },
            "hang: GET /a: b gets 1, while web awaits a lost answer of db",
            Damage::Error,
        ),
        (Cause::Leak("threads of web".into()), "leak: threads of web", Damage::Stuck),
        (Cause::RepeatedCall("POST pay.example/a".into()), "POST pay.example/a", Damage::WrongData),
        (Cause::Flaw(Flaw::Jam, request()), "burst: GET /a: b gets 1", Damage::Stuck),
    ] {
        assert_eq!(cause.to_string(), stored);
        for text in [stored.to_owned(), format!("{stored}, namely for POST /b")] {
            assert_eq!(Cause::read(cause.property(), &text).as_ref(), Some(&cause));
            assert_eq!(Cause::read("a check of the user", &text), None);
        }
        assert_eq!(cause.harm().damage(), damage, "{stored}");
    }
}

/// The paths and the contents of the files of a node.
struct Disk<'d>(&'d [(&'d str, &'d str)]);

impl NodeFiles for Disk<'_> {
    fn content(&self, path: &str) -> Option<Vec<u8>> {
        self.0.iter().find(|it| it.0 == path).map(|it| it.1.into())
    }
}

fn frames(callers: &[Caller], disk: &Disk<'_>) -> Vec<Frame> {
    Sources::new(Project::new("").0.path()).frames(callers, disk)
}

#[test]
fn the_standard_library_is_told_from_packages_and_installed_applications() {
    let disk = Disk(&[
        ("/opt/py/lib/os.py", ""),
        ("/opt/py/lib/encodings/__init__.py", ""),
        ("/opt/ruby/3.3.0/English.rb", ""),
        ("/opt/ruby/3.3.0/fileutils.rb", ""),
        ("/app/os.py", ""),
    ]);
    // Each stack has two frames of the standard library, and then others.
    for stack in [
        "inner (/opt/py/lib/contextlib.py:80); run (/opt/py/lib/asyncio/events.py:8); \
         get (/opt/py/lib/site-packages/django/db.py:3); buy (/app/views.py:2)",
        "get (/opt/ruby/3.3.0/net/http.rb:9); lock (/opt/ruby/3.3.0/monitor.rb:2); \
         call (/opt/ruby/gems/3.3.0/gems/rack-3/lib/rack.rb:3); buy (/usr/share/redmine/app.rb:2)",
        "syscall.write (/go/src/syscall/z.go:9); net/http.serve (/go/src/net/http/server.go:2); main.buy (/app/net/main.go:4)",
        "syscall.write (syscall/z.go:9); net/http.serve (net/http/server.go:2); shop/store.Buy (shop/store/buy.go:4)",
        "java.base/java.lang.Thread.run (java/lang/Thread.java:8); sun.nio.Net.write (sun/nio/Net.java:2); \
         shop.Cart.buy (shop/Cart.java:4)",
    ] {
        let callers = Vec::from_iter(stack.split("; ").map(|it| Caller::read(it).unwrap()));
        let frames = frames(&callers, &disk);
        assert_eq!(frames.len(), callers.len());
        for (nth, Frame { file, package, .. }) in frames.iter().enumerate() {
            assert_eq!(package.as_deref() == Some(Frame::STANDARD_LIBRARY), nth < 2, "{file}");
        }
    }
}

#[test]
fn a_script_of_a_package_stays_in_that_package_wherever_its_map_points() {
    let minified = "x".repeat(600);
    for package in ["node_modules/orm", "node_modules/@acme/orm"] {
        for source in
            ["../src/a.ts", "../../src/a.ts", "../../../src/a.ts", "webpack://orm/./src/a.ts"]
        {
            for (code, shipped, expected) in [
                ("compiled()", "README", ("lib/a.js", 1, "compiled()")),
                ("compiled()", "src/a.ts", ("src/a.ts", 3, "original()")),
                (&*minified, "README", ("src/a.ts", 3, "original()")),
            ] {
                let [script, map_file, shipped] = ["lib/a.js", "lib/a.js.map", shipped]
                    .map(|it| format!("/project/{package}/{it}"));
                let map = serde_json::json!({
                    "version": 3, "names": [], "mappings": "AAEA",
                    "sources": [source], "sourcesContent": ["\n\noriginal()"],
                });
                let (code, map) =
                    (format!("{code}\n//# sourceMappingURL=a.js.map"), map.to_string());
                let disk = Disk(&[
                    (&script, &code),
                    (&map_file, &map),
                    (&shipped, "\n\noriginal()"),
                    ("/project/src/a.ts", "\n\nown()"),
                ]);
                let caller = Caller::read(&format!("save ({script}:1:1)")).unwrap();
                let frame = Frame {
                    function: "save".into(),
                    file: format!("{package}/{}", expected.0),
                    line: expected.1,
                    text: Some(expected.2.into()),
                    package: Some(package.into()),
                };
                assert_eq!(frames(&[caller], &disk), [frame], "{source}");
            }
        }
    }
}
