//! Services at work, in an image with a shell and `tool.c`.

use std::fs;
use std::process::Command;
use std::sync::LazyLock;

use serde_json::json;
use stormglass_campaign::{Runnable as _, campaign};
use stormglass_images::testing::Builder;
use stormglass_manifest::{Manifest, Source};
use stormglass_replay::RawLog;
use tempfile::TempDir;

use super::{open, project};
use crate::Project;

/// A project with these faults and services. `@` stands for the plain image, and `./server` is one with defaults.
pub(crate) fn services(faults: &str, services: &str) -> Project {
    static IMAGES: LazyLock<TempDir> = LazyLock::new(|| {
        let folder = TempDir::new_in(env!("CARGO_TARGET_TMPDIR")).expect("a folder");
        let [tool, plain, server] = ["tool", "plain", "server"].map(|it| folder.path().join(it));
        let built = Command::new("cc").args(["tests/compose/tool.c", "-o"]).arg(&tool).status();
        assert!(built.expect("there is a C compiler").success());
        let image = Builder::new().program("/bin/sh").file(
            "/usr/local/bin/tool",
            fs::read(tool).expect("it is built"),
            0o755,
        );
        image.clone().write(plain);
        let check = json!({"Test": ["CMD", "tool", "reach=localhost"], "Interval": 1_000_000_000, "Timeout": 1_000_000_000});
        image.config(json!({"ExposedPorts": {"80/tcp": {}}, "StopSignal": "SIGINT", "Env": ["SG_OF_IMAGE=1"], "Healthcheck": check})).write(server);
        folder
    });
    let services = services.replace('@', "image: ./plain");
    let project = project(&format!(
        "x-stormglass: {{ faults: {{ only: [{faults}], lasts: 4s }} }}\nservices:\n  {}",
        services.trim()
    ));
    for name in ["plain", "server"] {
        std::os::unix::fs::symlink(IMAGES.path().join(name), project.0.path().join(name))
            .expect("it is writable");
    }
    project
}

fn failed_start(project: &Project) -> String {
    project.without_folder(
        open(project).expect("it is valid").scenario().err().expect("it cannot start"),
    )
}

#[test]
fn services_keep_any_names() {
    let project = services("", "
  node-1: { @, command: tool serve, expose: [80], container_name: box, hostname: same }
  Web.v2: { @, command: tool reach=node-1 reach=box reach=linked reach=node-0 serve, links: ['node-1:linked'], depends_on: [node] }
  client: { @, command: tool serve, hostname: same }
  node-0: { @, command: tool serve }
  node: { @, command: tool serve, expose: [80] }
  many: { @, command: tool sleep=1 reach=many reach=client serve, deploy: { replicas: 2 }, extra_hosts: ['many=10.0.0.1'] }
    ")
    .with("compose.override.yaml", "x-stormglass: { clients: { count: 1, url: 'http://Web.v2', http: { get: GET / } } }");
    let manifest = open(&project).expect("it is valid");
    assert_eq!(
        manifest.hosts(),
        ["node-1", "Web.v2", "client", "node-0", "node", "many-0", "many-1", "stormglass-client-0"]
    );
    assert_eq!(manifest.scenario().expect("it starts").run(0, false).detail, None);
    assert_eq!(manifest.notes(), [""; 0]);
}

#[test]
fn networks_separate_services_with_fixed_addresses() {
    services("", "
  db: { @, command: tool serve, networks: { back: { ipv4_address: 172.20.0.5, aliases: [store] } } }
  api: { @, command: tool sleep=1 reach=store reach=172.20.0.5 -reach=10.0.0.1 serve, networks: { back: , default: { ipv4_address: 10.0.0.3 } } }
  web: { @, command: tool sleep=2 reach=api reach=10.0.0.3 -reach=db -reach=172.20.0.5 }
  alone: { @, command: tool sleep=2 -reach=api, network_mode: none }
networks: { back: }
    ").assert_passes(1);
}

#[test]
fn containers_have_the_names_and_variables_of_docker() {
    services("", r#"
  web: { @, command: tool serve, expose: [80], scale: 2, networks: [one], volumes: ['one:/d'], post_start: [{ command: sh -c 'echo >/d/$$HOSTNAME' }], healthcheck: { test: exit 0 } }
  a:
    image: ./server
    healthcheck: { disable: true }
    hostname: own
    environment: [SG_OF_IMAGE]
    networks: [two, default]
    volumes: ['two:/d']
    depends_on: { web: { condition: service_healthy } }
    command: [sh, -ec, 'test -e /d/web-1; test $$HOSTNAME$${SG_OF_IMAGE+set} = own; tool reach=shop-web-2 reach=web.shared reach=shop-web-1.shared -reach=shop-web-3 -reach=web.shop_default']
name: shop
networks: { one: { name: shared }, two: { name: shared } }
volumes: { one: { name: shop_two }, two: }
    "#).assert_passes(1);
}

#[test]
fn a_health_check_that_hangs_has_the_time_that_docker_gives_it() {
    let service = |seconds| {
        let check =
            "{ test: test -e /up || tool sleep=99, interval: 10s, timeout: 10s, retries: 5 }";
        services(
            "",
            &format!(
                "a: {{ @, command: tool sleep={seconds} create=/up serve, healthcheck: {check} }}"
            ),
        )
    };
    service(85).assert_passes(1);
    let error = failed_start(&service(105));
    assert!(error.contains("has not passed `sh -c 'test -e /up || tool sleep=99'`"), "{error}");
}

#[test]
fn a_service_waits_for_a_port_a_health_check_or_an_end() {
    for (first, condition, seconds) in [
        (
            "image: ./server, healthcheck: { disable: true }, command: tool sleep=3 serve",
            "started",
            2,
        ),
        ("@, expose: [81], command: tool serve", "started", 9),
        (
            "image: ./server, healthcheck: { start_period: 2m }, command: tool sleep=70 serve",
            "healthy",
            69,
        ),
        ("@, command: tool sleep=20", "completed_successfully", 19),
    ] {
        let second = format!(
            "@, command: tool reach=late, depends_on: {{ a: {{ condition: service_{condition} }} }}"
        );
        let late = format!("@, command: tool sleep={seconds} serve");
        services("", &format!("a: {{ {first} }}\n  b: {{ {second} }}\n  late: {{ {late} }}"))
            .assert_passes(1);
    }
}

#[test]
fn the_restart_policy_decides_about_exits() {
    let service = |faults, policy, status| {
        let script = format!("tool create=/ran || kill -ABRT $$$$; exit {status}");
        services(faults, &format!("a: {{ @, restart: {policy}, command: [sh, -c, '{script}'] }}"))
    };
    service("crash", "no", 0)
        .with("stormglass.toml", "compose = 'compose.yaml'\nwarm_up = '1s'")
        .assert_passes(6);
    service("", "on-failure", 0).assert_passes(1);
    service("", "no", 3).assert_fails(1, "", "status 3");
    service("", "'on-failure:2'", 3).assert_fails(1, "", "SIGABRT");
    service("", "always", 0).assert_fails(1, "", "SIGABRT");
}

#[test]
#[ignore = "slow"]
fn a_health_check_finds_a_service_that_does_not_recover() {
    let stale_lock = "a: { image: ./server, expose: [80], command: sh -c 'tool create=/lock serve || tool sleep=9999' }";
    services("crash", stale_lock).assert_fails(
        8,
        "nodes become healthy",
        "a is still unhealthy: `tool 'reach=localhost'`",
    );
    let slow = stale_lock.replace("9999", "25 serve");
    services("crash, pause", &format!("{slow}\n  migrate: {{ image: ./server, command: tool }}\n  b: {{ image: ./server, command: tool serve, scale: 2, ports: [80], x-stormglass: {{ equal: sh -c 'echo 1' }} }}")).assert_passes(8);
    let error = failed_start(&services("", "a: { image: ./server, command: tool }"));
    assert!(
        error.starts_with("compose.yaml:3: a is not ready") && error.contains("stays down"),
        "{error}"
    );
}

#[test]
fn a_campaign_passes_if_only_a_later_try_of_a_health_check_does() {
    let second_fails = "tool create=/first || tool -create=/second";
    let project = services(
        "",
        &format!("a: {{ @, command: tool serve, healthcheck: {{ test: {second_fails} }} }}"),
    );
    let scenario = open(&project).expect("it is valid").scenario().expect("it starts");
    let options = project.options(0..1);
    assert!(campaign(&scenario, &options).passed);
}

#[test]
#[ignore = "slow"]
fn a_stop_sends_the_signal_of_the_service_or_its_image() {
    let stopped = |keys| {
        services(
            "graceful stop",
            &format!(
                "a: {{ image: ./server, command: tool abort-at=3 abort-at=15 serve, {keys} }}\n  b: {{ @, command: sh -c 'while tool sleep=1; do tool reach=a; done' }}"
            ),
        )
    };
    stopped("").assert_passes(8);
    stopped("stop_signal: QUIT").assert_fails(30, "", "SIGABRT");
}

#[test]
fn a_hook_runs_as_its_user_before_the_service_is_ready() {
    let hook = "{ command: sh -c 'tool user=0 create=$$NAME', user: '0', working_dir: /usr, environment: [NAME=made] }";
    let service = format!(
        "a: {{ @, user: '7', command: tool user=7 serve, post_start: [{hook}], healthcheck: {{ test: test -e /usr/made }} }}"
    );
    services("", &service).assert_passes(1);
}

#[test]
fn a_service_sees_only_its_mounts_and_no_placeholders() {
    let project = services("", r#"
  a:
    @
    command: [sh, -c, 'for f in /run/secrets/s /e /c; do read v <$$f; all=$$all$$v; done; echo >/new/x >/t/x; test -e /project || echo "$$PWD $$all {name} $$A."; false']
    environment: { A: '{index}' }
    read_only: true
    tmpfs: /t:size=64k
    volumes: ['./new:/new']
    secrets: [s, { source: e, target: /e }]
    configs: [c]
secrets: { s: { file: s.txt }, e: { environment: SG_E } }
configs: { c: { content: '{3}' } }
    "#).with("s.txt", "1").with(".env", "SG_E=2");
    project.assert_fails(1, "", "[log: / 12{3} {name} {index}.");
    assert!(!project.0.path().join("new").exists());
}

#[test]
fn a_log_has_no_secrets_and_replays_in_another_checkout() {
    let checkout = || {
        services("", "
  db: { @, command: tool serve, volumes: ['./s.txt:/s'] }
  web: { @, command: sh -c 'read s </run/secrets/s; MESSAGE=public.$SG_KEY.$$OF_FILE.$$s tool sleep=1 -reach=db', env_file: a.env, secrets: [s] }
secrets: { s: { file: s.txt } }
    ").with(".env", "SG_KEY=hunter1").with("a.env", "OF_FILE=hunter2").with("s.txt", "hunter3\n")
    };
    let (project, other) = (checkout(), checkout());
    let scenario = open(&project).expect("it is valid").scenario().expect("it starts");
    let options = project.options(0..1);
    let log = campaign(&scenario, &options).failures.remove(0).log.expect("it was written");
    let text = fs::read_to_string(&log).expect("it is text");
    assert!(
        text.contains("public.*******.*") && !text.contains("hunter") && !text.contains("web-0"),
        "{text}"
    );
    let log = RawLog::open(&log).expect("it can be read");
    for source in [Source::Folder(other.0.path()), Source::Log(other.0.path())] {
        let manifest =
            Manifest::of_log(&log, source).expect("it is there").expect("the log has one");
        let replay = manifest.scenario().expect("it starts").replay(&log).expect("it is valid");
        assert_eq!((replay.verdict, replay.drift.changed_inputs()), ("exact", None));
    }
    let fingerprint = |project: &Project| open(project).expect("it is valid").fingerprint();
    assert_eq!(fingerprint(&project), fingerprint(&other));
    assert_ne!(
        fingerprint(&project),
        fingerprint(&other.with("compose.override.yaml", "services: {}"))
    );
}

#[test]
fn notes_and_errors_speak_of_the_compose_file() {
    let project = services(
        "",
        "a: { image: ./server, command: a $SG_NONE && b, cpus: 1 }\n  b: { @, command: b, cpus: 2, tty: true }",
    );
    let notes = open(&project).expect("it is valid").notes().join("\n");
    for note in [
        "simulation: cpus, tty\n",
        "empty: SG_NONE\n",
        "ends before `&`",
        "covers little",
        "health checks of 1 of 2 nodes",
    ] {
        assert!(notes.contains(note), "{notes}");
    }
    for (text, problem) in [
        (
            "x-stormglass: { clients: { count: 1 } }",
            "x-stormglass.clients: `run` is missing; add run: \"EXECUTABLE",
        ),
        (
            "services: { a: { x-stormglass: { redy: 1 } } }",
            "services.a.x-stormglass.redy: unknown key; did you mean `ready`?",
        ),
        (
            "services: { a: { depends_on: { b: { condition: service_healthy } } } }",
            "services.a.depends_on.b.condition: neither that service",
        ),
    ] {
        fs::write(project.0.path().join("compose.override.yaml"), format!("\n{text}"))
            .expect("it is writable");
        let error = open(&project).expect_err(text);
        assert!(error.starts_with(&format!("compose.override.yaml:2: {problem}")), "{error}");
    }
}
