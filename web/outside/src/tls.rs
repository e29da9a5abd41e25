//! The server's side of TLS 1.2 and 1.3, whose random numbers follow from a seed.

use std::cell::Cell;
use std::io::{Read as _, Write as _};
use std::sync::Arc;
use std::time::Duration;

use ring::agreement::{self, EphemeralPrivateKey, PublicKey, UnparsedPublicKey};
use ring::digest::{SHA256, digest};
use rustls::crypto::{
    ActiveKeyExchange, CryptoProvider, GetRandomFailed, SecureRandom, SharedSecret,
    SupportedKxGroup,
};
use rustls::pki_types::UnixTime;
use rustls::server::{ClientHello, NoServerSessionStorage, ResolvesServerCert};
use rustls::sign::CertifiedKey;
use rustls::time_provider::TimeProvider;
use rustls::{Error, NamedGroup, PeerMisbehaved, ServerConfig, ServerConnection};

use crate::authority::{certify, fixed};

/// The first byte of a client's handshake. No request of HTTP begins with it.
pub(crate) const HANDSHAKE: u8 = 0x16;

thread_local! {
    /// The generator of the connection that is at work. `rustls` takes only a static source of random numbers.
    static STATE: Cell<[u8; 32]> = const { Cell::new([0; 32]) };
}

/// The hash of some bytes.
pub(crate) fn hash(bytes: &[u8]) -> [u8; 32] {
    digest(&SHA256, bytes).as_ref().try_into().expect("the hash has 32 bytes")
}

fn draw() -> [u8; 32] {
    STATE.replace(hash(&STATE.get()))
}

/// One connection.
pub(crate) struct Tls {
    connection: ServerConnection,
    state: [u8; 32],
}

impl Tls {
    #[allow(deprecated, reason = "the other provider takes minutes to compile")]
    pub(crate) fn new(seed: u64) -> Tls {
        let provider = CryptoProvider {
            kx_groups: GROUPS.iter().map(|group| group as _).collect(),
            secure_random: &Simulated,
            ..rustls::crypto::ring::default_provider()
        };
        let mut config = ServerConfig::builder_with_details(provider.into(), Arc::new(Simulated))
            .with_safe_default_protocol_versions()
            .expect("`ring` has their ciphers")
            .with_no_client_auth()
            .with_cert_resolver(Arc::new(Simulated));
        (config.session_storage, config.send_tls13_tickets) =
            (Arc::new(NoServerSessionStorage {}), 0);
        config.alpn_protocols = vec![b"http/1.1".to_vec(), b"http/1.0".to_vec()];
        let mut connection = ServerConnection::new(config.into()).expect("the settings are valid");
        connection.set_buffer_limit(None);
        Tls { connection, state: hash(&seed.to_le_bytes()) }
    }

    /// The host that the client has asked for.
    pub(crate) fn host(&self) -> Option<&str> {
        self.connection.server_name()
    }

    /// Appends the plain text of arriving bytes.
    pub(crate) fn decrypt(&mut self, mut bytes: &[u8], plain: &mut Vec<u8>) -> Result<(), Error> {
        while !bytes.is_empty() {
            let read = self.connection.read_tls(&mut bytes);
            // The client has ended the session.
            if read.map_err(|error| Error::General(error.to_string()))? == 0 {
                break;
            }
            STATE.set(self.state);
            let processed = self.connection.process_new_packets();
            self.state = STATE.get();
            let start = plain.len();
            plain.resize(start + processed?.plaintext_bytes_to_read(), 0);
            self.connection.reader().read_exact(&mut plain[start..]).expect("it has these bytes");
        }
        Ok(())
    }

    /// Appends all bytes that are due, with those of a plain text. That text waits for the end of the handshake.
    pub(crate) fn encrypt(&mut self, plain: &[u8], bytes: &mut Vec<u8>) {
        self.connection.writer().write_all(plain).expect("its buffer has no limit");
        while self.connection.wants_write() {
            self.connection.write_tls(bytes).expect("a list takes all bytes");
        }
    }

    /// Ends the session in order.
    pub(crate) fn close(&mut self, bytes: &mut Vec<u8>) {
        self.connection.send_close_notify();
        self.encrypt(&[], bytes);
    }
}

/// The parts of `rustls` that would ask the computer.
#[derive(Debug)]
struct Simulated;

impl SecureRandom for Simulated {
    fn fill(&self, bytes: &mut [u8]) -> Result<(), GetRandomFailed> {
        bytes.chunks_mut(32).for_each(|chunk| chunk.copy_from_slice(&draw()[..chunk.len()]));
        Ok(())
    }
}

impl TimeProvider for Simulated {
    /// Only stored sessions would need the time.
    fn current_time(&self) -> Option<UnixTime> {
        Some(UnixTime::since_unix_epoch(Duration::ZERO))
    }
}

impl ResolvesServerCert for Simulated {
    fn resolve(&self, hello: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        certify(hello.server_name().unwrap_or("outside")).map(Arc::new)
    }
}

#[derive(Clone, Copy, Debug)]
struct Group(NamedGroup, &'static agreement::Algorithm);

static GROUPS: [Group; 2] = [
    Group(NamedGroup::X25519, &agreement::X25519),
    Group(NamedGroup::secp256r1, &agreement::ECDH_P256),
];

impl SupportedKxGroup for Group {
    fn start(&self) -> Result<Box<dyn ActiveKeyExchange>, Error> {
        let failed = |_| Error::FailedToGetRandomBytes;
        let private = EphemeralPrivateKey::generate(self.1, &fixed(&draw())).map_err(failed)?;
        let public = private.compute_public_key().map_err(failed)?;
        Ok(Box::new(Exchange { group: *self, private, public }))
    }

    fn name(&self) -> NamedGroup {
        self.0
    }
}

struct Exchange {
    group: Group,
    private: EphemeralPrivateKey,
    public: PublicKey,
}

impl ActiveKeyExchange for Exchange {
    fn complete(self: Box<Self>, peer: &[u8]) -> Result<SharedSecret, Error> {
        let peer = UnparsedPublicKey::new(self.group.1, peer);
        agreement::agree_ephemeral(self.private, &peer, |secret| secret.into())
            .map_err(|_| PeerMisbehaved::InvalidKeyShare.into())
    }

    fn pub_key(&self) -> &[u8] {
        self.public.as_ref()
    }

    fn group(&self) -> NamedGroup {
        self.group.0
    }
}
