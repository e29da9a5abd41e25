//! A service that returns what it gets, and its clients, over any byte stream. Once as plain bytes, and once
//! over HTTP/1.1 with hyper.

use std::future::{Future, poll_fn};
use std::io;
use std::pin::pin;
use std::task::Poll;

use bytes::Bytes;
use http_body_util::{BodyExt as _, Full};
use hyper::body::Incoming;
use hyper::{Request, Response, client, server, service};
use hyper_util::rt::TokioIo;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};

/// A connection.
pub trait Stream: AsyncRead + AsyncWrite + Unpin + Send + 'static {}

impl<S: AsyncRead + AsyncWrite + Unpin + Send + 'static> Stream for S {}

/// The protocol of the service.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Protocol {
    /// Requests and answers of 16 bytes.
    Bytes,
    /// `POST /` with 16 bytes.
    Http,
}

impl Protocol {
    /// Serves one connection until the client closes it.
    ///
    /// # Errors
    ///
    /// If the connection breaks.
    pub async fn serve(self, stream: impl Stream) -> io::Result<()> {
        match self {
            Protocol::Bytes => serve_bytes(stream).await,
            Protocol::Http => {
                let service = service::service_fn(answer);
                let serving = server::conn::http1::Builder::new()
                    .serve_connection(TokioIo::new(stream), service);
                serving.await.map_err(io::Error::other)
            }
        }
    }

    /// Makes one request after the other on a connection, until `next` returns nothing. It gets the number of
    /// each request that was answered.
    ///
    /// # Errors
    ///
    /// If the connection breaks.
    pub async fn ask(
        self,
        stream: impl Stream,
        next: impl FnMut(Option<u64>) -> Option<u64>,
    ) -> io::Result<()> {
        match self {
            Protocol::Bytes => ask_bytes(stream, next).await,
            Protocol::Http => ask_http(stream, next).await.map_err(io::Error::other),
        }
    }
}

/// The bytes of a request, and of its answer.
fn content(number: u64) -> [u8; 16] {
    u128::from(number).to_le_bytes()
}

async fn serve_bytes(mut stream: impl Stream) -> io::Result<()> {
    let mut request = [0; 16];
    while stream.read_exact(&mut request).await.is_ok() {
        stream.write_all(&request).await?;
        stream.flush().await?;
    }
    Ok(())
}

async fn ask_bytes(
    mut stream: impl Stream,
    mut next: impl FnMut(Option<u64>) -> Option<u64>,
) -> io::Result<()> {
    let (mut answered, mut answer) = (None, [0; 16]);
    while let Some(number) = next(answered) {
        stream.write_all(&content(number)).await?;
        stream.flush().await?;
        stream.read_exact(&mut answer).await?;
        assert_eq!(answer, content(number), "the answer to another request");
        answered = Some(number);
    }
    Ok(())
}

async fn answer(request: Request<Incoming>) -> Result<Response<Full<Bytes>>, hyper::Error> {
    Ok(Response::new(Full::new(request.into_body().collect().await?.to_bytes())))
}

async fn ask_http(
    stream: impl Stream,
    mut next: impl FnMut(Option<u64>) -> Option<u64>,
) -> Result<(), hyper::Error> {
    let (mut sender, connection) = client::conn::http1::handshake(TokioIo::new(stream)).await?;
    let asking = async {
        let mut answered = None;
        while let Some(number) = next(answered) {
            let body: Full<Bytes> = Full::new(Bytes::copy_from_slice(&content(number)));
            let request = Request::post("/").header("host", "server").body(body);
            let response = sender.send_request(request.expect("it is valid")).await?;
            let answer = response.into_body().collect().await?.to_bytes();
            assert_eq!(answer[..], content(number), "the answer to another request");
            answered = Some(number);
        }
        Ok(())
    };
    first(asking, connection).await
}

/// Runs both until one of them ends. The connection does its work while the requests wait.
async fn first<T>(one: impl Future<Output = T>, other: impl Future<Output = T>) -> T {
    let (mut one, mut other) = (pin!(one), pin!(other));
    poll_fn(|context| match one.as_mut().poll(context) {
        Poll::Pending => other.as_mut().poll(context),
        ready => ready,
    })
    .await
}
