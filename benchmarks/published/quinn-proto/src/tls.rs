//! TLS with a self-signed certificate. Keys are random, but all messages have fixed lengths.

use std::sync::{Arc, LazyLock};

use quinn_proto::{ClientConfig, ServerConfig};
use rcgen::{CertificateParams, KeyPair, PKCS_ED25519};
use rustls::RootCertStore;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};

pub const NAME: &str = "server.test";

static IDENTITY: LazyLock<(CertificateDer<'_>, PrivateKeyDer<'_>)> = LazyLock::new(|| {
    let key = KeyPair::generate_for(&PKCS_ED25519).expect("the algorithm is supported");
    let mut subject = CertificateParams::new([NAME.to_owned()]).expect("the name is valid");
    subject.serial_number = Some(1.into());
    let certificate = subject.self_signed(&key).expect("the key can sign");
    (certificate.into(), PrivateKeyDer::Pkcs8(key.serialize_der().into()))
});

pub fn server() -> ServerConfig {
    let (certificate, key) = (IDENTITY.0.clone(), IDENTITY.1.clone_key());
    ServerConfig::with_single_cert(vec![certificate], key).expect("the key fits")
}

pub fn client() -> ClientConfig {
    let mut roots = RootCertStore::empty();
    roots.add(IDENTITY.0.clone()).expect("the certificate is valid");
    ClientConfig::with_root_certificates(Arc::new(roots)).expect("there is a root")
}
