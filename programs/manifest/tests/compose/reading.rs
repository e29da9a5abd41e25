//! The translation into tables, which needs no image.

use serde_json::{Value, json};
use stormglass_manifest::internal::{draft, tables_of};

use super::{open, project};
use crate::Project;

fn nodes(project: &Project, file: &str) -> Value {
    let tables = tables_of(&project.0.path().join(file)).expect("it is valid");
    serde_json::from_str(&project.without_folder(&tables["nodes"])).expect("it is JSON")
}

#[test]
fn variables_are_filled_in_as_compose_does() {
    let project = project(
        r#"
services:
  a:
    image: a:${SG_TAG}
    command: run "${SG_NONE:-${SG_TAG:+x y}}" ${SG_EMPTY-no}. ${SG_EMPTY:-yes} $$HOME $SG_TAG$1 '' a#b
    env_file: [a.env, { path: missing.env, required: false }]
    environment: { OWN: 010, VERSION: 3.10, FLAG: True, SG_TAG: , SG_NONE: , WORD: no }
"#,
    )
    .with(".env", "export SG_TAG = 7 # seven\nSG_EMPTY=\n")
    .with("a.env", "OWN=file\nSG_A='$SG_TAG'\nSG_B: \"$SG_A\\n\\$${SG_TAG}\"\n");
    let a = &nodes(&project, "compose.yaml")["a"];
    assert_eq!(a["image"], "a:7");
    assert_eq!(a["run"], json!(["run", "x y", ".", "yes", "$HOME", "7$1", "", "a#b"]));
    assert_eq!(
        a["env"],
        json!({"OWN": "8", "VERSION": "3.1", "FLAG": "true", "SG_TAG": "7", "WORD": "no", "SG_A": "$SG_TAG", "SG_B": "$SG_TAG\n$7"})
    );
}

#[test]
fn rare_spellings_have_the_values_that_compose_gives_them() {
    let project = project(
        r##"
services:
  a:
    image: "a"#comment
    command: "x
    y
z"
    env_file: [a.env]#comment
    environment: { A: -010, B: 1e21, C: 0.00001, D: 123456789.5, E: 2001-12-14, F: 2001-1-4t1:59:43.10-05:00, G: 2001-02-30, H: 0X1F }
    x-stormglass: { env: { I: 2001-12-14 } }
"##,
    )
    .with("a.env", "export\tJ=\"\\a\\0101\"");
    let a = &nodes(&project, "compose.yaml")["a"];
    assert_eq!(json!([a["image"], a["run"]]), json!(["a", ["x", "y", "z"]]));
    assert_eq!(
        a["env"],
        json!({"A": "-8", "B": "1e+21", "C": "1e-05", "D": "1.234567895e+08", "E": "2001-12-14 00:00:00 +0000 UTC",
            "F": "2001-01-04 01:59:43.1 -0500 -0500", "G": "2001-02-30", "H": "31", "I": "2001-12-14", "J": "\x07A"})
    );
}

#[test]
fn an_included_service_counts_once_and_can_be_extended() {
    let project = project("{ include: [x.yaml, y.yaml], services: { a: { extends: b } } }")
        .with("x.yaml", "include: [base.yaml]")
        .with("y.yaml", "include: [base.yaml]")
        .with("base.yaml", "services: { b: { image: b, post_start: [{ command: once }] } }")
        .with("compose.override.yml", "services: { a: { user: first } }")
        .with("compose.override.yaml", "services: { a: { user: second } }");
    let (all, hooks) = (nodes(&project, "compose.yaml"), json!([{"run": ["once"], "env": {}}]));
    assert_eq!(
        json!([all["a"]["post_start"], all["b"]["post_start"], all["a"]["user"]]),
        json!([hooks, hooks, "first"])
    );
}

#[test]
fn anchors_bases_includes_and_overrides_merge() {
    let project = project(
        "
include: [sub/more.yaml]
x-common: &common { user: app, hostname: common }
services:
  a:
    hostname: own
    <<: *common
    extends: { file: sub/base.yaml, service: base }
    environment: [B=own, C=own]
    expose: [1]
",
    );
    std::fs::create_dir(project.0.path().join("sub")).expect("it is writable");
    let project = project
        .with("sub/base.yaml", "services: { base: { image: a, command: [x, y], environment: { A: base, B: base }, volumes: ['./a:/a:ro', './b:/b:ro'] } }")
        .with("sub/more.yaml", "services: { b: { image: $SG_IMAGE } }")
        .with("sub/.env", "SG_IMAGE=inner")
        .with("compose.override.yaml", "services: { a: { command: [z], user: !reset null, expose: !override [2], environment: { C: later }, volumes: [/b/] } }");
    let all = nodes(&project, "compose.yaml");
    let found = ["host_name", "run", "user", "expose", "env", "volumes"].map(|key| &all["a"][key]);
    let volumes = json!({"/a": {"bind": "sub/a", "read_only": true}, "/b": {}});
    assert_eq!(
        json!(found),
        json!(["own", ["z"], null, [2], {"A": "base", "B": "own", "C": "later"}, volumes])
    );
    assert_eq!(all["b"]["image"], "inner");
    assert_eq!(
        nodes(&project, "stormglass.toml")["a"]["user"],
        "app",
        "a manifest lists all its files"
    );
}

#[test]
fn a_manifest_chooses_services_and_has_the_last_word() {
    let project = project(
        "
services:
  a:
    image: a
    pid: host
    environment: { A: a, B: a, C: a }
    depends_on: { b: { condition: service_completed_successfully }, c: { required: false }, d: {} }
    x-stormglass: { env: { B: b, C: b }, ignore: pid }
  b: { image: b, profiles: [one] }
  c: { image: c, profiles: [two] }
  d: { image: d, network_mode: host }
",
    )
    .with(
        "stormglass.toml",
        "compose = 'compose.yaml'\nprofiles = 'one'\nnodes.a.env.C = 'c'\nnodes.d.count = 0",
    );
    let all = nodes(&project, "stormglass.toml");
    assert_eq!(all["a"]["env"], json!({"A": "a", "B": "b", "C": "c"}));
    assert_eq!(
        json!([all["a"]["depends_on"], all["b"]["once"], all["c"], all["d"]]),
        json!([{"b": "ready"}, true, null, null])
    );
}

#[test]
fn common_habits_do_not_depend_on_this_computer() {
    let project = project(
        r#"
services:
  worker:
    image: shop
    user: ${SG_UID}:${SG_GID}
    command: printf "a\n"
    volumes: ["/etc/localtime:/etc/localtime:ro", "/dev/shm:/dev/shm"]
  web: { image: shop, build: . }
"#,
    );
    let worker = &nodes(&project, "compose.yaml")["worker"];
    let found = ["pull", "user", "run", "volumes"].map(|key| &worker[key]);
    assert_eq!(json!(found), json!([false, "0", ["printf", "a\n"], {}]));
}

#[test]
fn an_error_names_the_line_the_key_and_the_remedy() {
    for (line, problem) in [
        ("comand: x", "comand: unknown key; did you mean `command`?"),
        ("x-stormglas: {}", "did you mean `x-stormglass`?"),
        ("image: b", "image: this key appears twice"),
        ("user: ${SG_NONE:?who}", "the variable SG_NONE is required: who; set it in .env"),
        ("user: ${SG_NONE/a/b}", "this substitution is invalid"),
        ("command: sh -c 'x", "a quote or a parenthesis is not closed"),
        ("depends_on: [aa]", "there is no service `aa`"),
        ("volumes: ['data:/data']", "there is no volume `data`; add it to the top-level `volumes`"),
        ("volumes: ['./d.sock:/d.sock']", "{ ignore: [/d.sock] }"),
        ("network_mode: host", "network_mode: a shared network stack is not simulated"),
        ("env_file: a.env", "there is no file a.env"),
        ("restart: allways", "did you mean `always`?"),
        ("restart: a = b", "`a = b` is unknown"),
        ("healthcheck: { interval: 5 }", "healthcheck.interval: write a time"),
        ("extends: a", "services extend each other"),
        ("labels: &x [*x]", "inside its own anchor"),
    ] {
        let error =
            open(&project(&format!("services:\n  a:\n    image: a\n    {line}"))).expect_err(line);
        assert!(
            error.starts_with("compose.yaml:4: services.a.") && error.contains(problem),
            "{error}"
        );
    }
    for (text, problem) in [
        ("", "no service runs"),
        ("services: [", "correct the YAML there"),
        ("include: [compose.yaml]", "files include each other"),
        (
            "{ name: unbuilt, services: { web: { build: . } } }",
            "the image `unbuilt-web` is not built; run `docker compose -f compose.yaml build web`",
        ),
    ] {
        let error = open(&project(text)).expect_err(text);
        assert!(error.starts_with("compose.yaml:") && error.contains(problem), "{error}");
    }
}

#[test]
fn a_small_file_cannot_grow_without_bounds() {
    let chain = |levels: usize, width: usize| {
        let level = |nth: usize| {
            format!("x-{nth}: &a{nth} [{}]\n", format!("*a{} ,", nth - 1).repeat(width))
        };
        format!("x-0: &a0 text\n{}", String::from_iter((1..levels).map(level)))
    };
    let doubling = format!("SG_A=a\n{}", "SG_A=$SG_A$SG_A\n".repeat(60));
    for (project, problem) in [
        (project(&chain(30, 9)), "grows beyond 200,000 values"),
        (project(&chain(100, 1)), "64 levels deep"),
        (project(&"- ".repeat(1000)), "64 levels deep"),
        (
            project(&format!("name: {}{}", "${SG_A:-".repeat(99), "}".repeat(99))),
            "16 levels of defaults",
        ),
        (project("").with(".env", doubling), "exceed 128 KiB"),
        (project(&"#".repeat(300_000)), "at most 256 KiB"),
    ] {
        let error = open(&project).expect_err(problem);
        assert!(error.contains(problem), "{error}");
    }
}

#[test]
fn no_value_of_a_wrong_type_causes_a_panic() {
    let keys = "build command configs depends_on deploy entrypoint env_file environment expose extends extra_hosts healthcheck \
        labels links networks ports post_start profiles restart scale secrets tmpfs volumes volumes_from x-stormglass";
    for value in [
        "~",
        "''",
        "-1",
        "é$é",
        "[]",
        "[~]",
        "[[]]",
        "[{}]",
        "[':']",
        "{ a: ~ }",
        "{ test: [] }",
        "!reset []",
    ] {
        for key in keys.split(' ') {
            let project = project(&format!("services: {{ a: {{ image: a, {key}: {value} }} }}"));
            if let Err(error) = tables_of(&project.0.path().join("compose.yaml")) {
                assert!(project.without_folder(&error).starts_with("compose.yaml:1: "), "{error}");
            }
        }
    }
}

#[test]
fn a_draft_names_the_files_and_asks_the_application() {
    let drafted = |project: Project| {
        let text = draft(project.0.path(), &[]).expect("it has no servers to find").text;
        tables_of(&project.with("stormglass.toml", text).0.path().join("stormglass.toml"))
            .expect("it is valid")
    };
    let database = "services: { db: { image: db, ports: [5432] } }";
    let built = drafted(
        project(database)
            .with("compose.override.yaml", "services: { shop: { build: ., ports: ['80:3000'] } }"),
    );
    assert_eq!(built["clients"]["url"], "http://shop:3000");
    assert_eq!(built["faults"]["latency"], "500us");
    let pulled = drafted(project(
        "{ name: shop, x-stormglass: { faults: { latency: 1ms } }, services: { admin: { image: a, ports: [8080] }, db: { image: db, ports: [5432] },
           git: { image: git, ports: ['222:22', '3000:3000'], depends_on: [db] } } }",
    ));
    assert_eq!(
        json!([pulled["name"], pulled["clients"]["url"], pulled["faults"]["latency"]]),
        json!(["shop", "http://git:3000", "1ms"])
    );
    let outside = drafted(project(database).with("Procfile", "web: python3 app.py"));
    assert_eq!(outside["nodes"]["web"]["depends_on"], json!(["db"]));
    assert!(drafted(project(database))["clients"].is_null());
}
