//! A client that trusts only the authority reaches each name, and the provider's bytes follow from its seed.

use std::io::{Read as _, Write as _};
use std::sync::Arc;

use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject as _;
use rustls::version::{TLS12, TLS13};
use rustls::{ClientConfig, ClientConnection, RootCertStore, SupportedProtocolVersion};
use stormglass_outside::{Caller, Config, Session, authority_pem};

use crate::{World, request};

#[allow(deprecated, reason = "the other provider takes minutes to compile")]
fn config(version: &'static SupportedProtocolVersion, trusts: bool) -> ClientConfig {
    let authority = CertificateDer::from_pem_slice(authority_pem().as_bytes()).expect("it is PEM");
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(trusts.then_some(authority));
    let mut provider = rustls::crypto::ring::default_provider();
    // So the first answer of the server has its whole handshake.
    provider.kx_groups = vec![rustls::crypto::ring::kx_group::X25519];
    ClientConfig::builder_with_provider(Arc::new(provider))
        .with_protocol_versions(&[version])
        .expect("it has the version")
        .with_root_certificates(roots)
        .with_no_client_auth()
}

fn client(config: ClientConfig) -> ClientConnection {
    let name = "pay.test".try_into().expect("it is a name");
    let mut client = ClientConnection::new(config.into(), name).expect("the settings are valid");
    client.set_buffer_limit(None);
    client
}

fn sent(client: &mut ClientConnection) -> Vec<u8> {
    let mut bytes = Vec::new();
    while client.wants_write() {
        client.write_tls(&mut bytes).expect("a list takes all");
    }
    bytes
}

/// Sends a text through TLS, and returns the text that comes back.
fn talk(
    world: &mut World,
    session: &mut Session,
    client: &mut ClientConnection,
    text: &str,
) -> String {
    client.writer().write_all(text.as_bytes()).expect("it has no limit");
    while client.wants_write() {
        let answer = world.exchange(session, &sent(client), None);
        let mut rest = &answer[..];
        while !rest.is_empty() && client.read_tls(&mut rest).is_ok_and(|count| count > 0) {
            _ = client.process_new_packets();
        }
    }
    let mut answer = Vec::new();
    _ = client.reader().read_to_end(&mut answer);
    String::from_utf8(answer).expect("it is text")
}

#[test]
fn https_and_both_ways_of_secure_mail_work() {
    for version in [&TLS12, &TLS13] {
        let world = &mut World::new(Config::default());
        let large = request("POST /files", "", &"x".repeat(100_000));
        let session = &mut world.connect(443);
        assert!(talk(world, session, &mut client(config(version, true)), &large).ends_with("{}"));
        for port in [465, 587] {
            let session = &mut world.connect(port);
            if port == 587 {
                assert!(world.say(session, "STARTTLS\r\n").ends_with("start TLS\r\n"));
            }
            let mail = "EHLO me\r\nMAIL FROM:<a>\r\nRCPT TO:<b>\r\nDATA\r\n.\r\n";
            let answers = talk(world, session, &mut client(config(version, true)), mail);
            assert!(answers.ends_with("Queued\r\n") && !answers.contains("STARTTLS"), "{answers}");
            assert_eq!(answers.starts_with("220"), port == 465);
        }
        assert_eq!(world.patterns(), ["POST pay.test/files", "mail", "mail"]);
    }
}

#[test]
fn the_handshake_follows_from_the_seed() {
    for version in [&TLS12, &TLS13] {
        let hello = sent(&mut client(config(version, true)));
        let [first, other, again] = [1, 2, 1].map(|seed| {
            let session = &mut Session::new(Caller { node: 0, connection: 0 }, 443, seed);
            World::new(Config::default()).exchange(session, &hello, None)
        });
        assert_eq!(first, again);
        assert_ne!(first, other);
    }
}

#[test]
fn a_client_that_cannot_be_served_is_named() {
    let mut of_grpc = config(&TLS13, true);
    of_grpc.alpn_protocols = vec![b"h2".to_vec()];
    for (config, reason) in [(of_grpc, "only HTTP/2"), (config(&TLS13, false), "UnknownCA")] {
        let world = &mut World::new(Config::default());
        let session = &mut world.connect(443);
        talk(world, session, &mut client(config), "");
        let problem = session.take_problem().expect("it fails");
        assert!(
            problem.starts_with("pay.test at port 443") && problem.contains(reason),
            "{problem}"
        );
    }
}
