//! A real server on loopback, with the configuration of the manual.

use std::io::Write as _;
use std::net::TcpListener;
use std::process::Command;
use std::time::Duration;

use stormglass_exchange::{Exchange, ExchangeError};
use stormglass_nats::Nats;

use crate::project::{Process, Project, wait_until};
use crate::{chaos, contract, workers};

struct Server {
    process: Option<Process>,
    program: &'static str,
    folder: Project,
    port: u16,
}

impl Server {
    /// Returns nothing if no server is installed.
    fn start() -> Option<Server> {
        let is_installed = |program: &&str| Command::new(program).arg("-v").output().is_ok();
        let Some(program) = ["nats-server", "/usr/sbin/nats-server"].into_iter().find(is_installed)
        else {
            // Not by a macro, whose output the test harness would hide.
            let _ = writeln!(std::io::stderr(), "NOT TESTED: nats-server is not installed");
            return None;
        };
        let folder = Project::with_bugs("");
        let manual = include_str!("../../docs/guide/distributed.md");
        let configuration = manual.split("```").find_map(|block| block.strip_prefix("conf\n"));
        folder.write("nats.conf", configuration.expect("the manual has a configuration"));
        let port = TcpListener::bind("127.0.0.1:0")
            .and_then(|free| free.local_addr())
            .expect("a port")
            .port();
        let mut server = Server { process: None, program, folder, port };
        server.restart();
        Some(server)
    }

    /// Sends SIGKILL, and starts it again.
    fn restart(&mut self) {
        self.process = None;
        let mut command = Command::new(self.program);
        command.args(["-c", "nats.conf", "-a", "127.0.0.1", "-p", &self.port.to_string()]);
        command.env("COORDINATOR_PASSWORD", "coordinator").env("WORKER_PASSWORD", "worker");
        self.process = Some(Process::start(command.current_dir(self.folder.path(""))));
        wait_until(|| self.connect("coordinator").and_then(|nats| nats.campaigns()).is_ok());
    }

    fn url(&self) -> String {
        format!("nats://127.0.0.1:{}", self.port)
    }

    fn connect(&self, user: &str) -> Result<Nats, ExchangeError> {
        Nats::connect(&self.url(), Some((user.to_owned(), user.to_owned())))
    }
}

#[test]
#[ignore = "slow"]
fn a_server_is_an_exchange() {
    let Some(server) = Server::start() else { return };
    contract::holds(&server.connect("coordinator").unwrap());
}

#[test]
fn a_campaign_survives_its_processes_and_its_server() {
    let Some(mut server) = Server::start() else { return };
    chaos::survives(&server.url(), &mut || server.restart());
}

#[test]
#[ignore = "slow"]
fn seeds_are_offered_again_after_the_server_has_lost_its_data() {
    let Some(mut server) = Server::start() else { return };
    workers::outlives_loss(&server.url(), &mut |_| {
        server.process = None;
        std::fs::remove_dir_all(server.folder.path("nats-data")).unwrap();
        server.restart();
    });
}

#[test]
#[ignore = "slow"]
#[cfg(all(feature = "manifests", target_os = "linux", target_env = "gnu"))]
fn a_sweep_survives_a_worker() {
    let Some(server) = Server::start() else { return };
    crate::sweeps::survives_a_worker(&server.url());
}

#[test]
#[ignore = "slow"]
fn a_seed_that_kills_workers_is_isolated() {
    let Some(server) = Server::start() else { return };
    workers::isolates_deadly_seeds(&server.url());
}

#[test]
#[ignore = "slow"]
fn a_worker_may_neither_offer_nor_withdraw() {
    let Some(server) = Server::start() else { return };
    let campaign = "a.b".to_owned().try_into().unwrap();
    let worker = || server.connect("worker").unwrap();
    for result in [worker().offer(&campaign, "0", b"task"), worker().withdraw(&campaign)] {
        assert!(
            matches!(&result, Err(ExchangeError::Permanent(text)) if text.contains("permission")),
            "{result:?}"
        );
    }
}

#[test]
fn a_worker_may_acknowledge_with_the_subjects_of_newer_servers() {
    let Some(mut server) = Server::start() else { return };
    let flag = "feature_flags { js_ack_fc_v2: true }";
    server.folder.write("nats.conf", server.folder.read("nats.conf") + flag);
    let mut test = Command::new(server.program);
    test.args(["-t", "-c", "nats.conf"]).current_dir(server.folder.path(""));
    test.env("COORDINATOR_PASSWORD", "coordinator").env("WORKER_PASSWORD", "worker");
    if Process::start(&mut test).wait().errors.contains("feature_flags") {
        let _ = writeln!(std::io::stderr(), "NOT TESTED: nats-server is older than 2.14");
        return;
    }
    server.restart();
    let [coordinator, worker] = ["coordinator", "worker"].map(|it| server.connect(it).unwrap());
    let campaign = "a.b".to_owned().try_into().unwrap();
    coordinator.prepare(&campaign, Duration::from_hours(1)).unwrap();
    coordinator.offer(&campaign, "0", b"task").unwrap();
    let lease = contract::next(&worker, "a");
    assert!(!lease.receipt.starts_with("$JS.ACK.STORMGLASS_WORK.") && !lease.redelivered);
    assert_eq!(worker.renew(&lease).and(worker.finish(&lease)), Ok(()));
}

#[test]
fn errors_of_the_connection_say_what_to_do() {
    let Some(mut server) = Server::start() else { return };
    let (project, status) = (Project::with_bugs(""), format!("status --exchange {}", server.url()));
    Process::start(project.command(&status).env("NATS_PASSWORD", "wrong"))
        .wait()
        .refuses("check NATS_USER");
    let ran = project.run(&status.replace("//", "//worker:secret@"));
    assert!(!ran.errors.contains("secret"));
    ran.refuses("set NATS_USER");
    server.process = None;
    project.run(&status).refuses("start nats-server");
}

/// The gate builds rustls with two providers, as the crates of a user may.
#[test]
fn a_failed_handshake_of_tls_is_an_error() {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("nats://{}", listener.local_addr().unwrap());
    let server = std::thread::spawn(move || {
        let (mut client, _) = listener.accept().unwrap();
        client.write_all(b"INFO {\"tls_required\":true}\r\n").unwrap();
    });
    let status = format!("status --exchange {url}");
    Project::with_bugs("").run(&status).refuses("check the server's settings of TLS");
    server.join().unwrap();
}
