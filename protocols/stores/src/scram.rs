//! The client's side of SCRAM-SHA-256 (RFC 7677).

use base64::prelude::{BASE64_STANDARD, Engine as _};
use hmac::{Hmac, KeyInit as _, Mac as _};
use sha2::{Digest as _, Sha256};

use crate::Error;
use crate::bytes::xor;

const MAX_ITERATIONS: u32 = 1_000_000;

/// The client's first message. Its nonce is fixed, so that runs repeat.
pub fn first(user: &str) -> String {
    format!("n,,n={},r=stormglassstormglassstor", user.replace('=', "=3D").replace(',', "=2C"))
}

/// Returns the client's final message for the server's first one.
pub fn answer(user: &str, password: &str, challenge: &[u8]) -> Result<String, Error> {
    const MALFORMED: Error = Error::Broken("the SCRAM challenge is invalid");
    let challenge = str::from_utf8(challenge).map_err(|_| MALFORMED)?;
    let field = |key| challenge.split(',').find_map(|part| part.strip_prefix(key)).ok_or(MALFORMED);
    let salt = BASE64_STANDARD.decode(field("s=")?).map_err(|_| MALFORMED)?;
    let iterations: u32 = field("i=")?.parse().map_err(|_| MALFORMED)?;
    if iterations > MAX_ITERATIONS {
        return Err(Error::Unsupported(format!("SCRAM with {iterations} iterations")));
    }
    let key = sign(&keyed(&salted(password, &salt, iterations)), b"Client Key");
    let last = format!("c=biws,r={}", field("r=")?);
    let exchange = format!("{},{challenge},{last}", &first(user)["n,,".len()..]);
    let signature = sign(&keyed(&Sha256::digest(key)), exchange.as_bytes());
    Ok(format!("{last},p={}", BASE64_STANDARD.encode(xor(&key, &signature))))
}

/// The function `Hi` of RFC 5802.
fn salted(password: &str, salt: &[u8], iterations: u32) -> [u8; 32] {
    let password = keyed(password.as_bytes());
    let mut block = sign(&password, &[salt, &[0, 0, 0, 1]].concat());
    let mut sum = block;
    for _ in 1..iterations {
        block = sign(&password, &block);
        sum.iter_mut().zip(block).for_each(|(sum, byte)| *sum ^= byte);
    }
    sum
}

fn keyed(key: &[u8]) -> Hmac<Sha256> {
    Hmac::new_from_slice(key).expect("HMAC accepts keys of any length")
}

fn sign(keyed: &Hmac<Sha256>, message: &[u8]) -> [u8; 32] {
    keyed.clone().chain_update(message).finalize().into_bytes().into()
}
