//! rustls with its default provider, aws-lc.

use std::sync::Arc;

use rustls::crypto::aws_lc_rs::default_provider;
use rustls::pki_types::{CertificateDer, PrivatePkcs8KeyDer};
use rustls::{ClientConfig, RootCertStore, ServerConfig};
use stormglass_process::{Executable, Programs};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio_rustls::{TlsAcceptor, TlsConnector};

use super::{Fallible, served};
use crate::support::{assert_no_false_alarm, assert_repeats};

/// The certificate of `node-0` and its key. They are the same on each node, since Ed25519 signs without chance.
fn identity() -> (CertificateDer<'static>, PrivatePkcs8KeyDer<'static>) {
    const PKCS8: &[u8] = b"\x30\x2e\x02\x01\x00\x30\x05\x06\x03\x2b\x65\x70\x04\x22\x04\x20";
    let key = PrivatePkcs8KeyDer::from([PKCS8, &[7; 32]].concat());
    let pair = rcgen::KeyPair::from_pkcs8_der_and_sign_algo(&key, &rcgen::PKCS_ED25519).unwrap();
    let subject = rcgen::CertificateParams::new(["node-0".to_owned()]).unwrap();
    (subject.self_signed(&pair).unwrap().der().clone(), key)
}

pub(super) fn server_config() -> ServerConfig {
    let (certificate, key) = identity();
    let builder = ServerConfig::builder_with_provider(default_provider().into());
    let builder = builder.with_safe_default_protocol_versions().unwrap().with_no_client_auth();
    builder.with_single_cert(vec![certificate], key.into()).unwrap()
}

pub(super) fn client_config() -> ClientConfig {
    let mut roots = RootCertStore::empty();
    roots.add(identity().0).unwrap();
    let builder = ClientConfig::builder_with_provider(default_provider().into());
    let builder = builder.with_safe_default_protocol_versions().unwrap();
    builder.with_root_certificates(roots).with_no_client_auth()
}

async fn serve() -> Fallible {
    let acceptor = TlsAcceptor::from(Arc::new(server_config()));
    let listener = TcpListener::bind("0.0.0.0:443").await?;
    loop {
        let Ok((stream, _)) = listener.accept().await else { continue };
        let handshake = acceptor.accept(stream);
        tokio::spawn(async move {
            let mut stream = handshake.await?;
            let number = stream.read_u32().await?;
            stream.write_u32(number + 1).await?;
            stream.shutdown().await
        });
    }
}

async fn ask() -> Fallible {
    let stream = TcpStream::connect("node-0:443").await?;
    let connector = TlsConnector::from(Arc::new(client_config()));
    let mut stream = connector.connect("node-0".try_into()?, stream).await?;
    stream.write_u32(41).await?;
    assert_eq!(stream.read_u32().await?, 42);
    Ok(())
}

fn tls() -> Programs {
    served("tls", Executable::from_async(serve), ask)
}

#[test]
#[ignore = "slow"]
fn runs_repeat() {
    assert_repeats(&tls(), 4);
}

#[test]
#[ignore = "slow"]
fn faults_raise_no_false_alarm() {
    assert_no_false_alarm(&tls(), 30);
}
