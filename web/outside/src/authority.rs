//! The authority that signs the certificate of each outside name.
//!
//! Its private key follows from a constant of this file. So only simulated nodes may trust it, and never a real computer.

use std::sync::{Arc, LazyLock};

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use rcgen::{
    BasicConstraints, CertificateParams, DistinguishedName, DnType, ExtendedKeyUsagePurpose, IsCa,
    Issuer, KeyIdMethod, KeyUsagePurpose, PKCS_ECDSA_P256_SHA256, date_time_ymd,
};
use ring::digest::{SHA1_FOR_LEGACY_USE_ONLY, SHA256, digest};
use ring::signature::{ECDSA_P256_SHA256_ASN1_SIGNING, EcdsaKeyPair, KeyPair as _};
use rustls::pki_types::CertificateDer;
use rustls::sign::{CertifiedKey, Signer, SigningKey};
use rustls::{SignatureAlgorithm, SignatureScheme};

const AUTHORITY: &str = "Stormglass simulation only, never trust elsewhere";
const PROVIDER: &str = "Stormglass outside provider";

struct Authority {
    issuer: Issuer<'static, Key>,
    certificate: CertificateDer<'static>,
    pem: String,
    /// The key that all providers share.
    of_providers: Key,
}

static INSTANCE: LazyLock<Authority> = LazyLock::new(|| {
    let mut params = params(AUTHORITY, Vec::new()).expect("it has no host name");
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
    let key = Key::of(AUTHORITY);
    let certificate: CertificateDer = params.self_signed(&key).expect("it is valid").into();
    let lines =
        String::from_iter(certificate.chunks(48).map(|it| BASE64_STANDARD.encode(it) + "\n"));
    let pem = format!("-----BEGIN CERTIFICATE-----\n{lines}-----END CERTIFICATE-----\n");
    Authority {
        issuer: Issuer::new(params, key),
        certificate,
        pem,
        of_providers: Key::of(PROVIDER),
    }
});

/// The certificate of the authority in PEM.
pub fn authority_pem() -> &'static str {
    &INSTANCE.pem
}

/// The certificate of the authority as a key store of Java, in the format JKS with the usual password.
pub fn java_store() -> Vec<u8> {
    let text = |text: &str| [&(text.len() as u16).to_be_bytes(), text.as_bytes()].concat();
    let certificate = &INSTANCE.certificate;
    // The magic number, the version, the number of entries, and the tag of a trusted certificate.
    let head = [0xfeed_feed_u32, 2, 1, 2].map(u32::to_be_bytes);
    let (date, length) = ([0; 8], (certificate.len() as u32).to_be_bytes());
    let store =
        [head.as_flattened(), &text("stormglass"), &date, &text("X.509"), &length, certificate]
            .concat();
    let password = Vec::from_iter("changeit".encode_utf16().flat_map(u16::to_be_bytes));
    let signed = [&password[..], b"Mighty Aphrodite", &store].concat();
    [&store, digest(&SHA1_FOR_LEGACY_USE_ONLY, &signed).as_ref()].concat()
}

/// The certificate of a host, with its key. `None` if no certificate can have this name.
pub(crate) fn certify(host: &str) -> Option<CertifiedKey> {
    let mut params = params(PROVIDER, vec![host.to_owned()])?;
    params.is_ca = IsCa::ExplicitNoCa;
    params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
    params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
    params.use_authority_key_identifier_extension = true;
    let key = &INSTANCE.of_providers;
    let certificate = params.signed_by(key, &INSTANCE.issuer).ok()?;
    Some(CertifiedKey::new(vec![certificate.into()], Arc::new(key.clone())))
}

/// The fields that all certificates have. None is left to a default, since those depend on the features of `rcgen`.
fn params(name: &str, hosts: Vec<String>) -> Option<CertificateParams> {
    let serial = digest(&SHA256, hosts.concat().as_bytes()).as_ref()[..8].to_vec();
    let mut params = CertificateParams::new(hosts).ok()?;
    // The clocks of a run count nanoseconds from 1970, and end in 2554.
    (params.not_before, params.not_after) = (date_time_ymd(1970, 1, 1), date_time_ymd(2600, 1, 1));
    params.serial_number = Some(serial.into());
    params.distinguished_name = DistinguishedName::new();
    params.distinguished_name.push(DnType::CommonName, name);
    let identifier = digest(&SHA256, name.as_bytes()).as_ref()[..20].to_vec();
    params.key_identifier_method = KeyIdMethod::PreSpecified(identifier);
    Some(params)
}

/// A key of ECDSA, which all clients know. Its signatures depend only on the message.
#[derive(Clone, Debug)]
struct Key(Arc<EcdsaKeyPair>);

impl Key {
    fn of(name: &str) -> Key {
        let (algorithm, secret) =
            (&ECDSA_P256_SHA256_ASN1_SIGNING, digest(&SHA256, name.as_bytes()));
        let random = fixed(secret.as_ref());
        let stored =
            EcdsaKeyPair::generate_pkcs8(algorithm, &random).expect("it is a valid scalar");
        Key(EcdsaKeyPair::from_pkcs8(algorithm, stored.as_ref(), &random)
            .expect("it is new")
            .into())
    }

    fn signature(&self, message: &[u8]) -> Option<Vec<u8>> {
        // `ring` hashes these bytes with the key and the message into the nonce.
        Some(self.0.sign(&fixed(&[0; 32]), message).ok()?.as_ref().to_vec())
    }
}

impl rcgen::PublicKeyData for Key {
    fn der_bytes(&self) -> &[u8] {
        self.0.public_key().as_ref()
    }

    fn algorithm(&self) -> &'static rcgen::SignatureAlgorithm {
        &PKCS_ECDSA_P256_SHA256
    }
}

impl rcgen::SigningKey for Key {
    fn sign(&self, message: &[u8]) -> Result<Vec<u8>, rcgen::Error> {
        self.signature(message).ok_or(rcgen::Error::RemoteKeyError)
    }
}

impl SigningKey for Key {
    fn choose_scheme(&self, offered: &[SignatureScheme]) -> Option<Box<dyn Signer>> {
        offered.contains(&self.scheme()).then(|| Box::new(self.clone()) as _)
    }

    fn algorithm(&self) -> SignatureAlgorithm {
        SignatureAlgorithm::ECDSA
    }
}

impl Signer for Key {
    fn sign(&self, message: &[u8]) -> Result<Vec<u8>, rustls::Error> {
        self.signature(message).ok_or(rustls::Error::FailedToGetRandomBytes)
    }

    fn scheme(&self) -> SignatureScheme {
        SignatureScheme::ECDSA_NISTP256_SHA256
    }
}

/// A generator that returns these bytes, which must be as many as `ring` asks for.
#[expect(deprecated, reason = "`ring` takes no other generator than its own")]
pub(crate) fn fixed(bytes: &[u8]) -> impl ring::rand::SecureRandom {
    ring::test::rand::FixedSliceRandom { bytes }
}
