//! Turns the body of a response into text.

use std::io::{self, Read as _};

use flate2::read::{MultiGzDecoder, ZlibDecoder};
use stormglass_process::internal::Response;

/// Largest body after decompression, in bytes.
const LARGEST: u64 = 16 << 20;

const REMEDY: &str = "add Accept-Encoding = \"identity\" to `clients.headers`";

/// Decompresses a response. A body that cannot be decompressed stays as it is.
///
/// A request without `Accept-Encoding` allows any compression.
pub(crate) fn decompressed(mut response: Response) -> Response {
    while let Some(Ok(body)) = response.codings.last().map(|it| decompress(it, &response.body)) {
        response.body = body;
        response.codings.pop();
    }
    response
}

fn decompress(coding: &str, bytes: &[u8]) -> io::Result<Vec<u8>> {
    let mut body = Vec::new();
    match coding {
        _ if bytes.is_empty() => 0,
        "gzip" | "x-gzip" => MultiGzDecoder::new(bytes).take(LARGEST + 1).read_to_end(&mut body)?,
        "deflate" => ZlibDecoder::new(bytes).take(LARGEST + 1).read_to_end(&mut body)?,
        _ => return Err(io::ErrorKind::Unsupported.into()),
    };
    if body.len() as u64 > LARGEST { Err(io::ErrorKind::FileTooLarge.into()) } else { Ok(body) }
}

/// The body of a [`decompressed`] response, without a byte order mark and the spaces around it.
///
/// Bytes that are no UTF-8 count as Latin-1, so that different ids stay different.
pub(crate) fn text(response: &Response) -> Result<String, String> {
    if !response.codings.is_empty() {
        return Err(format!(
            "the client can decompress only valid gzip and deflate, up to 16 MiB; {REMEDY}"
        ));
    }
    let mut text = String::new();
    for chunk in response.body.utf8_chunks() {
        text.push_str(chunk.valid());
        text.extend(chunk.invalid().iter().copied().map(char::from));
    }
    Ok(text.trim_start_matches('\u{feff}').trim().to_owned())
}
