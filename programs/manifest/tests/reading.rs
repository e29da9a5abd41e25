//! Valid and invalid manifests.

use std::path::Path;

use stormglass_machine::Rng;
use stormglass_manifest::{Manifest, example};

use crate::Project;

const START: &str = "name = \"test\"\n[nodes.api]\nrun = \"sleep 1000\"\n";

/// Each text follows [`START`], so its first line is the fourth.
const WRONG: &[(&str, &str)] = &[
    ("cuont = 2", "4: nodes.api.cuont: unknown key; did you mean `count`?"),
    ("xyz = 2", "4: nodes.api.xyz: unknown key; use one of: count, run, prepare"),
    ("count = \"2\"", "4: nodes.api.count: is a string; write a number from 1 to 100"),
    ("count = 0", "4: nodes.api.count: is out of range"),
    ("count = -1", "4: nodes.api.count: is out of range"),
    ("count = 100\n[nodes.db]\nrun = \"db\"", "5: nodes.db: there are more than 100 nodes"),
    ("run = \"twice\"", "4: duplicate key"),
    ("restart = yes", "4: "),
    ("ready = 80", "4: nodes.api.ready: is an integer; write a table"),
    ("ready = {}", "4: nodes.api.ready: is empty; write { port = 80 }"),
    ("ready = { port = 65536 }", "4: nodes.api.ready.port: is out of range"),
    ("prepare = [\n\"ok\",\n\"a 'b\"]", "6: nodes.api.prepare: a quote is open"),
    ("prepare = \"\"", "4: nodes.api.prepare: the command is empty"),
    ("prepare = \"a > b\"", "4: nodes.api.prepare: no shell runs the command, so `>`"),
    ("prepare = \"A=1 b\"", "4: nodes.api.prepare: no shell runs the command; set variables"),
    ("prepare = \"a\\u0000\"", "4: nodes.api.prepare: has a zero byte"),
    (
        "upgrade = \"a {indx}\"",
        "{indx} is no placeholder ({{indx}} keeps the braces); did you mean `index`?",
    ),
    ("upgrade = \"a {nodes.apj}\"", "did you mean `nodes.api`?"),
    ("env = { \"A=\" = \"b\" }", "4: nodes.api.env.A=: this is no name of a variable"),
    ("env = { A = [1] }", "4: nodes.api.env.A: is an array; write a string in quotes"),
    ("files = { \"a\" = \"b\" }", "4: nodes.api.files.a: this is no path of a file"),
    ("files = { \"/a\" = \"b\" }", "4: nodes.api.files./a: there is no file or folder `b`"),
    ("root = \"image\"", "4: nodes.api.root: there is no folder `image`"),
    ("[nodes.db]", "4: nodes.db: `run` is missing; add run ="),
    ("[nodes.DB]\nrun = \"db\"", "4: nodes.DB: write a name that begins with a letter"),
    ("[nodes.client]\nrun = \"db\"", "4: nodes.client: the nodes of [clients] or [checks]"),
    ("[client]", "4: client: unknown key; did you mean `clients`?"),
    ("[clients]\nrun = \"c\"", "4: clients: the clients have no requests"),
    (
        "[clients]\nrun = \"c\"\nchecker = \"stroe\"",
        "6: clients.checker: `stroe` is unknown; did you mean `store`?",
    ),
    (
        "[clients]\nrun = \"c\"\nchecker = \"set\"\ndata = \"lists\"",
        "7: clients.data: only checker = \"transactions\"",
    ),
    (
        "[clients]\nrun = \"c\"\nrequests = [{ a = 1 }]",
        "6: clients.requests: a request needs a type",
    ),
    (
        "[clients]\nrun = \"c\"\nrequests = [{ type = \"a\", b = nan }]",
        "6: clients.requests.b: JSON has no such number",
    ),
    (
        "[clients]\nrun = \"c\"\nchecker = \"set\"\nload = 8",
        "7: clients.load: a load consists of your own `requests`",
    ),
    ("[faults]\nfaulty = -1", "5: faults.faulty: is out of range"),
    ("[faults]\nlasts = 30", "5: faults.lasts: is an integer; write a time from \"1ms\" to"),
    ("[faults]\nlasts = \"101days\"", "5: faults.lasts: write a time from"),
    (
        "[faults]\noff = [\"clok-step\"]",
        "5: faults.off: `clok-step` is unknown; did you mean `clock step`",
    ),
    (
        "[faults]\noff = [\"partitions\"]",
        "5: faults.off: `partitions` is unknown; did you mean `partition`",
    ),
    (
        "[faults]\noff = [\"disk\"]",
        "5: faults.off: `disk` is unknown; did you mean `slow disk` or `full disk` or `empty disk`? Or",
    ),
    (
        "[faults]\noff = [\"xyz\"]",
        "5: faults.off: `xyz` is unknown; use one of:\n  network: delay, drop,",
    ),
    ("[faults]\non = []\nonly = []", "6: faults.only: `on` is given, too"),
    ("[faults]\noff = []\nonly = []", "6: faults.only: `off` is given, too"),
];

fn parse(bytes: impl AsRef<[u8]>) -> Result<Manifest, String> {
    let parsed = Manifest::parse("m.toml".as_ref(), bytes.as_ref(), Path::new("tests"));
    parsed.map_err(|error| error.to_string())
}

#[test]
fn an_error_names_file_line_and_remedy_with_any_line_ends() {
    for (text, expected) in WRONG {
        let text = format!("{START}{text}\n");
        let error = parse(&text).expect_err(&text);
        assert!(error.starts_with("m.toml:") && error.contains(expected), "{error}");
        assert_eq!(parse(format!("\u{feff}{}", text.replace('\n', "\r\n"))).err(), Some(error));
    }
}

#[test]
fn the_usual_names_of_faults_mean_ours() {
    let read = |name: &str| {
        let text = format!("name = \"a\"\nnodes.a.run = \"a\"\nfaults.only = [\"{name}\"]");
        // The rest of the description has the text of the manifest, with its escaped quotes.
        format!("{:?}", parse(text).expect(name)).replace(&format!("\\\"{name}\\\""), "")
    };
    for (usual, ours) in [
        ("Partition", "cut"),
        ("kill", "crash"),
        ("packet-loss", "drop"),
        ("timeout", "connection forgotten"),
    ] {
        assert_eq!(read(usual), read(ours));
        assert_ne!(read(usual), read("pause"));
    }
}

#[test]
fn files_that_are_no_manifests_are_refused() {
    let deep = format!("{START}env = {}", "[".repeat(30_000));
    let growing = format!("{START}count = 100\nenv.A = \"{}\"", "{nodes.api}".repeat(5_000));
    for (bytes, expected) in [
        (&b""[..], "m.toml:1: `name` is missing"),
        (b"name = \"a\"", "m.toml:1: `nodes` is missing"),
        (b"name = \"a\"\n[nodes]\nrun = \"a\"", "m.toml:3: nodes.run: is no group"),
        (b"#\n\xff\xfe", "m.toml:2: the text is not UTF-8"),
        (&[b'#'; 65_537], "m.toml: a manifest has at most 64 KiB"),
        (deep.as_bytes(), "m.toml:4: "),
        (growing.as_bytes(), "m.toml:5: nodes.api.env.A: the texts of all nodes exceed 16 MiB"),
    ] {
        let error = parse(bytes).expect_err(expected);
        assert!(error.starts_with(expected), "{error}");
    }
    let error = Manifest::open(Path::new("tests")).expect_err("it is a folder").to_string();
    assert!(error.starts_with("tests: is no regular file"), "{error}");
}

#[test]
fn nodes_are_numbered_in_the_order_of_the_file_before_clients_and_checks() {
    let text = "name = \"a\"\n[checks]\nfinally = [\"a\", \"b\"]\nanytime = \"c\"\n[clients]\nrun = \"c\"\n\
                checker = \"set\"\n[nodes.z]\nrun = \"z\"\n[nodes.a]\ncount = 2\nrun = \"sh -c 'a | b' '>'\"";
    let hosts = parse(text).expect("it is valid").hosts().join(" ");
    assert_eq!(hosts, "z-0 a-0 a-1 client-0 client-1 anytime-0 finally-0 finally-1");
}

#[test]
fn no_damaged_manifest_causes_a_panic() {
    let (_, text) = example("a").expect("the name is valid").swap_remove(0);
    let pieces = [
        "{",
        "}",
        "{{",
        "}}",
        "{é}",
        "$",
        "'",
        "\"",
        "\\",
        "[",
        "=",
        "\n",
        "é",
        "{nodes.api:",
        "-1",
    ];
    for seed in 0..1_000 {
        let (mut text, mut rng) = (text.clone(), Rng::new(seed, "damage", 0));
        for _ in 0..=rng.below(3) {
            let at = text.floor_char_boundary(rng.below(text.len() as u64) as usize);
            text.insert_str(at, pieces[rng.below(pieces.len() as u64) as usize]);
        }
        assert!(parse(&text).err().is_none_or(|error| error.starts_with("m.toml:")), "{text}");
    }
}

#[test]
fn a_missing_executable_is_reported_at_its_line() {
    let project = Project::new(&format!("{START}[checks]\nfinally = \"no-such-audit --all\""));
    let error = project.open().expect("it is valid").scenario().err().expect("it cannot start");
    let expected = "stormglass.toml:5: finally-0: there is no executable \"no-such-audit\"";
    assert!(project.without_folder(&error).starts_with(expected), "{error}");
}

#[test]
fn the_manifests_of_the_manual_are_valid() {
    for page in ["guide/executables.md", "reference/manifest.md"] {
        let page = std::fs::read_to_string(Path::new("../../docs").join(page)).expect("it exists");
        let blocks = page.split("```toml\n").skip(1).filter_map(|rest| rest.split("```").next());
        let whole = Vec::from_iter(
            blocks.filter(|block| block.contains("name = ") && !block.starts_with('[')),
        );
        assert!(!whole.is_empty(), "this test sees nothing");
        for text in whole {
            assert_eq!(parse(text).err(), None, "{text}");
        }
    }
}
