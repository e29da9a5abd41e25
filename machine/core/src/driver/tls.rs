//! Mutual TLS 1.3. The certificate of a node has the DNS name `node-N`.

use alloc::boxed::Box;
use alloc::format;
use alloc::string::{String, ToString};
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::fmt::Display;
use core::ops::DerefMut;
use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

use rustls::client::danger::ServerCertVerifier;
use rustls::client::{Resumption, WebPkiServerVerifier, verify_server_name};
use rustls::crypto::{CryptoProvider, ring};
use rustls::pki_types::pem::{self, PemObject};
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use rustls::server::{ParsedCertificate, WebPkiClientVerifier};
use rustls::version::TLS13;
use rustls::{
    CertificateError, ClientConfig, ClientConnection, ConnectionCommon, RootCertStore,
    ServerConfig, ServerConnection, SideData, StreamOwned,
};

use super::DriverError;
use super::clock::Clock;
use super::transport::{Connection, Socket, TLS_HANDSHAKE, Transport};
use crate::{NodeId, Time};

/// Maximum length of a PEM file. All public authorities together take a quarter of it.
const MAX_PEM_BYTES: u64 = 1 << 20;

/// The credentials of a node, for both ends of its connections.
#[derive(Debug)]
pub struct Tls {
    client: Arc<ClientConfig>,
    server: Arc<ServerConfig>,
}

impl Tls {
    /// Reads the PEM files, and checks that peers with the same authorities would accept them.
    pub fn open(
        node: NodeId,
        authority: &Path,
        certificate: &Path,
        key: &Path,
    ) -> Result<Tls, DriverError> {
        let mut roots = RootCertStore::empty();
        for root in read_all::<CertificateDer>(authority, "certificate")? {
            roots.add(root).map_err(|error| unusable(authority, error))?;
        }
        let chain = read_all::<CertificateDer>(certificate, "certificate")?;
        let secret = read_all::<PrivateKeyDer>(key, "private key without a password")?.remove(0);

        let (roots, provider) = (Arc::new(roots), provider());
        let servers = WebPkiServerVerifier::builder_with_provider(roots.clone(), provider.clone());
        let servers = servers.build().map_err(|error| unusable(authority, error))?;
        let clients = WebPkiClientVerifier::builder_with_provider(roots, provider.clone());
        let clients = clients.build().map_err(|error| unusable(authority, error))?;

        let now = UnixTime::since_unix_epoch(Clock::start().wall().since(Time::ZERO));
        let (own, intermediates) = (&chain[0], &chain[1..]);
        let as_server = servers.verify_server_cert(own, intermediates, &name(node), &[], now);
        as_server.and_then(|_| clients.verify_client_cert(own, intermediates, now)).map_err(
            |error| match error {
                rustls::Error::InvalidCertificate(
                    CertificateError::UnknownIssuer | CertificateError::BadSignature,
                ) => unusable(certificate, format!("{} has not signed it", authority.display())),
                error => unusable(certificate, error),
            },
        )?;

        let wrong_key = |error| match error {
            rustls::Error::InconsistentKeys(_) => {
                unusable(key, format!("it is not the key of {}", certificate.display()))
            }
            error => unusable(key, error),
        };
        let mut client = ClientConfig::builder_with_provider(provider.clone())
            .with_protocol_versions(&[&TLS13])
            .map_err(|error| unusable(certificate, error))?
            .with_webpki_verifier(servers)
            .with_client_auth_cert(chain.clone(), secret.clone_key())
            .map_err(wrong_key)?;
        let mut server = ServerConfig::builder_with_provider(provider)
            .with_protocol_versions(&[&TLS13])
            .map_err(|error| unusable(certificate, error))?
            .with_client_cert_verifier(clients)
            .with_single_cert(chain, secret)
            .map_err(wrong_key)?;
        // Each connection checks both certificates, which may have expired since the last one.
        client.resumption = Resumption::disabled();
        server.send_tls13_tickets = 0;
        Ok(Tls { client: Arc::new(client), server: Arc::new(server) })
    }
}

impl Transport for Tls {
    fn connect(&self, socket: Socket, peer: NodeId) -> io::Result<Box<dyn Connection>> {
        let session = ClientConnection::new(self.client.clone(), name(peer));
        handshake(session.map_err(io::Error::other)?, socket)
    }

    /// A node without TLS gets a plain connection, on which it can read that it is refused.
    fn accept(&self, mut socket: Socket) -> io::Result<Box<dyn Connection>> {
        if socket.peek()? != TLS_HANDSHAKE {
            return Ok(Box::new(socket));
        }
        handshake(ServerConnection::new(self.server.clone()).map_err(io::Error::other)?, socket)
    }

    fn verify(&self, connection: &dyn Connection, peer: NodeId) -> Result<(), String> {
        let certificate =
            connection.certificate().ok_or("it does not use TLS; turn it on there")?;
        ParsedCertificate::try_from(&CertificateDer::from(certificate))
            .and_then(|certificate| verify_server_name(&certificate, &name(peer)))
            .map_err(|error| format!("it poses as node {peer}: {error}"))
    }

    fn authenticates(&self) -> bool {
        true
    }
}

impl<C, S> Connection for StreamOwned<C, Socket>
where
    C: DerefMut<Target = ConnectionCommon<S>> + Send,
    S: SideData + 'static,
{
    fn socket(&mut self) -> &mut Socket {
        &mut self.sock
    }

    fn certificate(&self) -> Option<&[u8]> {
        Some(self.conn.peer_certificates()?.first()?)
    }
}

/// Completes the handshake, which checks the certificate of the other end.
fn handshake<C, S>(mut session: C, mut socket: Socket) -> io::Result<Box<dyn Connection>>
where
    C: DerefMut<Target = ConnectionCommon<S>> + Send + 'static,
    S: SideData + 'static,
{
    while session.is_handshaking() {
        session.complete_io(&mut socket).map_err(|error| {
            io::Error::new(error.kind(), format!("the TLS handshake fails: {error}"))
        })?;
    }
    Ok(Box::new(StreamOwned::new(session, socket)))
}

/// The cryptography that the program has installed for rustls, or else that of *ring*.
#[allow(deprecated, reason = "ring has no post-quantum key exchange, as `Driver::tls` says")]
fn provider() -> Arc<CryptoProvider> {
    CryptoProvider::get_default().cloned().unwrap_or_else(|| Arc::new(ring::default_provider()))
}

/// The name in the certificate of a node.
fn name(node: NodeId) -> ServerName<'static> {
    ServerName::try_from(format!("node-{node}")).expect("it is a DNS name")
}

/// Reads all items of a kind from a PEM file. There is at least one.
fn read_all<T: PemObject>(path: &Path, kind: &str) -> Result<Vec<T>, DriverError> {
    let mut bytes = Vec::new();
    File::open(path)
        .and_then(|file| file.take(MAX_PEM_BYTES + 1).read_to_end(&mut bytes))
        .map_err(|source| DriverError::File { action: "read", path: path.into(), source })?;
    if bytes.len() as u64 > MAX_PEM_BYTES {
        return Err(unusable(path, "it is larger than 1 MiB"));
    }
    // Editors on Windows add a byte order mark.
    let text = bytes.strip_prefix("\u{feff}".as_bytes()).unwrap_or(&bytes);
    match T::pem_slice_iter(text).collect::<Result<Vec<T>, pem::Error>>() {
        Ok(items) if items.is_empty() => Err(unusable(path, format!("it has no {kind} in PEM"))),
        Ok(items) => Ok(items),
        Err(error) => Err(unusable(path, format!("its PEM is damaged ({error})"))),
    }
}

fn unusable(path: &Path, reason: impl Display) -> DriverError {
    DriverError::Tls { path: path.into(), reason: reason.to_string() }
}
