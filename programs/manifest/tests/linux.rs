//! Features of Linux that nodes lack, and the calls of a start that fails.

use stormglass_campaign::{Options, Runnable as _, campaign};

use crate::Project;

fn server(keys: &str) -> Project {
    Project::new(&format!(
        "name = \"test\"\nfaults = {{ only = [], lasts = \"1s\" }}\n[nodes.db]\n{keys}"
    ))
}

fn report(project: &Project) -> String {
    let (scenario, out) = (project.open().unwrap().scenario().unwrap(), project.0.path().into());
    campaign(&scenario, &Options { out, shrink_attempts: 0, ..Options::new(0..1) }).to_string()
}

#[test]
fn a_missing_feature_is_counted_and_named_in_a_failure() {
    let survives = report(&server("run = \"sh -c 'mknod /tmp/null c 1 3; exec sleep 99'\""));
    assert!(
        survives.contains("missing features of Linux [mknod of a device: EPERM]"),
        "{survives}"
    );
    let exits = report(&server("run = \"mknod /tmp/null c 1 3\""));
    assert!(exits.contains("nodes lack (mknod of a device: EPERM)"), "{exits}");
}

#[test]
fn a_start_that_fails_names_a_missing_feature_once() {
    let flow = "[clients]\nurl = 'http://db'\nflow.add = ['PUT /item']";
    for keys in [
        "run = 'mknod /tmp/null c 1 3'\nready.port = 80".to_owned(),
        "run = 'sleep 99'\nprepare = 'mknod /tmp/null c 1 3'".to_owned(),
        format!(
            "run = \"sh -c 'sleep 1; exec mknod /tmp/null c 1 3'\"\nready.command = 'true'\n{flow}"
        ),
    ] {
        let error = server(&keys).open().unwrap().scenario().err().expect("it fails").to_string();
        assert_eq!(error.matches("nodes lack (mknod of a device: EPERM)").count(), 1, "{error}");
    }
}

#[test]
#[ignore = "needs Python"]
fn a_refused_call_is_no_panic_and_names_its_key() {
    let cork = "import _socket, sys, time\ntry: _socket.socket(2, 2).setsockopt(17, 1, 1)\nexcept OSError: time.sleep(99)";
    let with =
        |keys: &str| server(&format!("run = \"python3 -S main\"\n{keys}")).with("main", cork);
    let (key, refused) = ("allow_unsimulated_calls = true", report(&with("")));
    assert!(
        refused.contains("Stormglass simulates each call [setsockopt(UDP_CORK) in python3"),
        "{refused}"
    );
    assert!(refused.contains(&format!("`{key}` in [nodes.db]")), "{refused}");
    let allowed = with(&format!("{key}\nprepare = \"python3 -S main\"")).report(1);
    let gap = "db has got an error for setsockopt(UDP_CORK), which is not simulated".to_owned();
    assert!(allowed.passed && allowed.scope().reservations().contains(&gap), "{allowed}");
}

#[test]
fn a_prepared_pipe_stays() {
    server("prepare = \"mkfifo /tmp/pipe\"\nrun = \"cat /tmp/pipe\"").assert_passes(1);
}

#[test]
fn the_calls_of_a_start_that_fails_are_shown() {
    for keys in [
        "run = \"sh -c 'cd /absent; sleep 999'\"\nready = { port = 80 }",
        "run = \"sh -c 'cd /absent'\"\nrestart = true",
        "run = \"sleep 99\"\nprepare = \"sh -c 'cd /absent'\"",
    ] {
        let (project, mut calls) = (server(keys), Vec::new());
        let error = project
            .open()
            .unwrap()
            .calls_of_seed(0, &mut |line| calls.push(line.to_owned()))
            .unwrap_err();
        assert!(
            calls.iter().any(|line| line.contains(" db-0 [100] chdir(\"/absent\") = -1")),
            "{calls:?}"
        );
        assert!(!error.to_string().contains("chdir("), "{error}");
    }
}

#[test]
#[ignore = "needs Python"]
fn urgent_data_reaches_another_node_under_faults() {
    let manifest = "name = 'test'
        faults = { only = ['delay', 'duplicate', 'split segment', 'short read', 'slow segment'], lasts = '1s' }
        nodes.receiver = { run = 'python3 -S receiver', allow_exit = [0] }
        nodes.sender = { run = 'python3 -S sender' }";
    let receiver = "import select, socket
peer, _ = socket.create_server(('', 80)).accept()
select.select([], [], [peer])
urgent = peer.recv(1, socket.MSG_OOB)
raise SystemExit(urgent + b''.join(iter(lambda: peer.recv(9), b'')))";
    let sender = "import socket, time
time.sleep(0.1)
with socket.create_connection(('receiver', 80)) as peer:
    peer.send(b'ab!', socket.MSG_OOB)
    peer.send(b'cd')
time.sleep(99)";
    let project = Project::new(manifest).with("receiver", receiver).with("sender", sender);
    let scenario = project.open().unwrap().scenario().unwrap();
    for seed in 0..8 {
        let detail = scenario.run(seed, false).detail.unwrap_or_default();
        assert!(detail.contains("b'!abcd'"), "{detail}");
    }
}
