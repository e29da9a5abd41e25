//! Mutual TLS, with certificates that the tests create.

use std::fs;
use std::io::Write;
use std::net::TcpStream;
use std::path::PathBuf;
use std::sync::Arc;

use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::{ClientConfig, ClientConnection, RootCertStore, StreamOwned};
use stormglass_machine::NodeId;
use stormglass_machine::driver::{MAX_ENCODED_BYTES, Running};
use tempfile::TempDir;

use crate::cluster::{Cluster, ask, connect, wait};
use crate::echo::{Echo, Request};
use crate::network::{connect_as, encoded, framed, is_closed};

/// A certificate authority, and a folder with its files.
struct Authority {
    issuer: CertifiedIssuer<'static, KeyPair>,
    folder: TempDir,
}

/// The files of a certificate and its key.
type Credentials = (PathBuf, PathBuf);

impl Authority {
    fn new() -> Authority {
        let mut parameters = CertificateParams::default();
        parameters.distinguished_name.push(DnType::CommonName, "cluster");
        parameters.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let issuer =
            CertifiedIssuer::self_signed(parameters, KeyPair::generate().unwrap()).unwrap();
        let authority = Authority { issuer, folder: tempfile::tempdir().unwrap() };
        authority.write("ca.pem", authority.issuer.pem());
        authority
    }

    fn write(&self, name: &str, content: impl AsRef<[u8]>) -> PathBuf {
        let path = self.folder.path().join(name);
        fs::write(&path, content).unwrap();
        path
    }

    fn file(&self) -> PathBuf {
        self.folder.path().join("ca.pem")
    }

    fn issue(&self, node: u32) -> Credentials {
        self.issue_until(node, 4000)
    }

    fn issue_until(&self, node: u32, year: i32) -> Credentials {
        let mut parameters = CertificateParams::new([format!("node-{node}")]).unwrap();
        parameters.not_after = rcgen::date_time_ymd(year, 1, 1);
        let key = KeyPair::generate().unwrap();
        let certificate = parameters.signed_by(&key, &self.issuer).unwrap();
        let write = |extension, text| self.write(&format!("{node}-{year}.{extension}"), text);
        (write("pem", certificate.pem()), write("key", key.serialize_pem()))
    }

    fn start(&self, cluster: &Cluster, node: u32) -> Running<Echo> {
        let (certificate, key) = self.issue(node);
        let driver = cluster.driver(node).tls(self.file(), certificate, key).unwrap();
        driver.start(Echo::default()).unwrap()
    }

    /// Connects to node 0 with these credentials, and sends `value` as node 1.
    fn send(&self, cluster: &Cluster, credentials: Option<Credentials>, value: u8) -> TcpStream {
        let mut roots = RootCertStore::empty();
        roots.add(self.issuer.der().clone()).unwrap();
        #[allow(deprecated, reason = "the driver uses this provider")]
        let provider = Arc::new(rustls::crypto::ring::default_provider());
        let builder = ClientConfig::builder_with_provider(provider);
        let builder = builder.with_safe_default_protocol_versions().unwrap();
        let builder = builder.with_root_certificates(roots);
        let config = match credentials {
            None => builder.with_no_client_auth(),
            Some((certificate, key)) => {
                let chain = vec![CertificateDer::from_pem_file(certificate).unwrap()];
                builder
                    .with_client_auth_cert(chain, PrivateKeyDer::from_pem_file(key).unwrap())
                    .unwrap()
            }
        };
        let session =
            ClientConnection::new(Arc::new(config), "node-0".try_into().unwrap()).unwrap();
        let mut stream = StreamOwned::new(session, connect(cluster.address(0)));
        let hello = [&b"STORMNET"[..], &[1_u32, 1, 0].map(u32::to_le_bytes).concat()].concat();
        // The node may already have closed the connection.
        let _ = stream.write_all(&[hello, framed(&encoded("Greeting", value))].concat());
        stream.sock
    }
}

/// Waits until the node has refused a connection. Its machine must step meanwhile.
fn wait_for_refusal(node: &Running<Echo>) {
    let handle = node.handle().clone();
    wait(node, move |_| handle.traffic().refused > 0);
}

#[test]
#[ignore = "slow"]
fn nodes_exchange_long_messages_and_reconnect() {
    let (authority, cluster) = (Authority::new(), Cluster::new(2));
    let first = authority.start(&cluster, 0);
    ask(&first, Request::Greet(2));
    for _ in 0..2 {
        let second = authority.start(&cluster, 1);
        wait(&second, |echo| echo.greeted.contains(&NodeId(0)));
        let length = MAX_ENCODED_BYTES - 100;
        ask(&first, Request::SendText(NodeId(1), length));
        wait(&second, move |echo| echo.received.contains(&(length as u64)));
        second.stop().expect("the node stops cleanly");
    }
    wait(&first, |echo| echo.echoed.contains(&NodeId(1)));
}

#[test]
#[ignore = "slow"]
fn only_the_certificate_of_a_node_lets_a_client_speak_as_that_node() {
    let (authority, stranger, cluster) = (Authority::new(), Authority::new(), Cluster::new(3));
    let node = authority.start(&cluster, 0);
    let wrong = [
        None,
        Some(authority.issue(2)),
        Some(stranger.issue(1)),
        Some(authority.issue_until(1, 2001)),
    ];
    for (refused, credentials) in (1..).zip(wrong) {
        assert!(is_closed(&authority.send(&cluster, credentials, 1)));
        assert_eq!(node.handle().traffic().refused, refused);
    }
    let mut plain = connect_as(1, 0, cluster.address(0));
    let _ = plain.write_all(&framed(&encoded("Greeting", 1)));
    assert!(is_closed(&plain));
    assert_eq!(node.handle().traffic().refused, 5);

    let _open = authority.send(&cluster, Some(authority.issue(1)), 2);
    wait(&node, |echo| echo.received == [2]);
}

/// The receiver has the port of node 1, and trusts the sender.
#[test]
fn a_node_sends_nothing_to_a_peer_without_the_right_certificate() {
    let (authority, stranger) = (Authority::new(), Authority::new());
    let both = authority.write("both.pem", authority.issuer.pem() + &stranger.issuer.pem());
    for credentials in [None, Some((1, stranger.issue(1))), Some((2, authority.issue(2)))] {
        let mut cluster = Cluster::new(3);
        let sender = authority.start(&cluster, 0);
        let driver = match credentials {
            None => cluster.driver(1),
            Some((node, (certificate, key))) => {
                cluster.listeners.swap(1, node as usize);
                cluster.driver(node).tls(&both, certificate, key).unwrap()
            }
        };
        let receiver = driver.start(Echo::default()).unwrap();
        ask(&receiver, Request::Greet(0));
        ask(&sender, Request::Send(NodeId(1), 5));
        wait_for_refusal(&receiver);
        let handle = sender.handle().clone();
        sender.stop().expect("the node stops cleanly");
        assert_eq!((handle.traffic().sent, handle.traffic().lost), (0, 1));
    }
}

#[test]
fn unusable_files_are_named_before_the_start() {
    let (authority, stranger, cluster) = (Authority::new(), Authority::new(), Cluster::new(1));
    let (root, (certificate, key)) = (authority.file(), authority.issue(0));
    let (other, foreign, expired) =
        (authority.issue(1), stranger.issue(0), authority.issue_until(0, 2001));
    let missing = root.with_file_name("missing.pem");
    let cut = authority.write("cut.pem", &fs::read(&certificate).unwrap()[..100]);
    let huge = authority.write("huge.pem", vec![b'\n'; 2 << 20]);
    for (files, named, problem) in [
        ([&missing, &certificate, &key], 0, "cannot read"),
        ([&key, &certificate, &key], 0, "no certificate"),
        ([&huge, &certificate, &key], 0, "larger than 1 MiB"),
        ([&root, &cut, &key], 1, "damaged"),
        ([&root, &other.0, &other.1], 1, "node-0"),
        ([&root, &foreign.0, &foreign.1], 1, "has not signed it"),
        ([&root, &expired.0, &expired.1], 1, "expired"),
        ([&root, &certificate, &certificate], 2, "no private key"),
        ([&root, &certificate, &other.1], 2, "not the key of"),
    ] {
        let error = cluster.driver(0).tls(files[0], files[1], files[2]).unwrap_err().to_string();
        assert!(
            error.contains(problem) && error.contains(files[named].to_str().unwrap()),
            "{error}"
        );
    }

    let text = fs::read_to_string(&certificate).unwrap().replace('\n', "\r\n");
    let from_windows = authority.write("windows.pem", format!("\u{feff}{text}"));
    cluster.driver(0).tls(root, from_windows, key).expect("it is the same certificate");
}
