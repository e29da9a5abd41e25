//! quinn, which sends and receives several datagrams in one call.

use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;

use quinn::crypto::rustls::{QuicClientConfig, QuicServerConfig};
use quinn::{ClientConfig, Endpoint, Incoming, ServerConfig};
use stormglass_process::{Executable, Programs};

use super::tls::{client_config, server_config};
use super::{Fallible, served};
use crate::support::{assert_no_false_alarm, assert_repeats};

const PORT: u16 = 443;
/// Length of a request, which needs several datagrams.
const LENGTH: usize = 5000;

async fn serve() -> Fallible {
    let config = ServerConfig::with_crypto(Arc::new(QuicServerConfig::try_from(server_config())?));
    let endpoint = Endpoint::server(config, (Ipv4Addr::UNSPECIFIED, PORT).into())?;
    while let Some(incoming) = endpoint.accept().await {
        tokio::spawn(async { drop(echo(incoming).await) });
    }
    Ok(())
}

async fn echo(incoming: Incoming) -> Fallible {
    let connection = incoming.await?;
    let (mut to, mut from) = connection.accept_bi().await?;
    let request = from.read_to_end(LENGTH).await?;
    to.write_all(&request).await?;
    to.finish()?;
    connection.closed().await;
    Ok(())
}

async fn ask() -> Fallible {
    let config = ClientConfig::new(Arc::new(QuicClientConfig::try_from(client_config())?));
    let endpoint = Endpoint::client((Ipv4Addr::UNSPECIFIED, 0).into())?;
    let server = SocketAddr::from(([10, 0, 0, 1], PORT));
    let connection = endpoint.connect_with(config, server, "node-0")?.await?;
    let (mut to, mut from) = connection.open_bi().await?;
    let request: Vec<u8> = (0..=250).cycle().take(LENGTH).collect();
    to.write_all(&request).await?;
    to.finish()?;
    assert_eq!(from.read_to_end(LENGTH).await?, request);
    Ok(())
}

fn quic() -> Programs {
    served("quic", Executable::from_async(serve), ask)
}

#[test]
#[ignore = "slow"]
fn runs_repeat() {
    assert_repeats(&quic(), 4);
}

#[test]
#[ignore = "slow"]
fn faults_raise_no_false_alarm() {
    assert_no_false_alarm(&quic(), 30);
}
