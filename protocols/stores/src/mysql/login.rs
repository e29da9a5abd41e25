//! The login at MySQL and MariaDB.

use base64::prelude::{BASE64_STANDARD, Engine as _};
use num_bigint::BigUint;
use sha1::Sha1;
use sha2::{Digest as _, Sha256};

use crate::bytes::{Bytes, lossy, xor};
use crate::{Address, Error};

pub(super) const UNEXPECTED: Error =
    Error::Broken("the server does not follow the protocol of MySQL");

/// `LONG_PASSWORD`, `CONNECT_WITH_DB`, `PROTOCOL_41`, `TRANSACTIONS`, `SECURE_CONNECTION`, `MULTI_STATEMENTS`,
/// `MULTI_RESULTS` and `PLUGIN_AUTH`.
const CAPABILITIES: u32 = 0x1 | 0x8 | 0x200 | 0x2000 | 0x8000 | 0x1_0000 | 0x2_0000 | 0x8_0000;
const MAX_PACKET: u32 = 1 << 30;
const UTF8MB4: u8 = 45;
const NATIVE: &[u8] = b"mysql_native_password";
const CACHING: &[u8] = b"caching_sha2_password";

/// Handles the server's greeting. Returns the nonce and the answer.
pub fn greet(address: &Address, mut greeting: Bytes) -> Result<(Vec<u8>, Vec<u8>), Error> {
    if greeting.byte()? != 10 {
        return Err(UNEXPECTED);
    }
    greeting.terminated()?;
    let fixed = greeting.take(31)?;
    let nonce = [&fixed[4..12], greeting.terminated()?].concat();
    // If the user has another plugin, the server asks for it next.
    let plugin = if greeting.0.starts_with(CACHING) { CACHING } else { NATIVE };
    let proof = proof(plugin, &address.password, &nonce)?;
    let mut answer = [CAPABILITIES.to_le_bytes(), MAX_PACKET.to_le_bytes()].concat();
    answer.push(UTF8MB4);
    answer.extend([0; 23]);
    answer.extend([address.user.as_bytes(), &[0, proof.len() as u8], &proof].concat());
    answer.extend([address.database.as_bytes(), b"\0", plugin, b"\0"].concat());
    Ok((nonce, answer))
}

/// Handles a later packet of the login, and returns the answer if it needs one.
pub fn proceed(
    password: &str,
    nonce: &mut Vec<u8>,
    packet: &[u8],
) -> Result<Option<Vec<u8>>, Error> {
    match packet {
        // A switch to another plugin.
        [0xfe, request @ ..] => {
            let mut request = Bytes(request);
            let plugin = request.terminated()?;
            *nonce = request.0.iter().copied().take(20).collect();
            proof(plugin, password, nonce).map(Some)
        }
        // The server's cache has the password.
        [1, 3] => Ok(None),
        // The cache lacks it. The client asks for the public key.
        [1, 4] => Ok(Some(vec![2])),
        [1, key @ ..] => {
            encrypt(key, &xor(&[password.as_bytes(), b"\0"].concat(), nonce)).map(Some)
        }
        _ => Err(UNEXPECTED),
    }
}

fn proof(plugin: &[u8], password: &str, nonce: &[u8]) -> Result<Vec<u8>, Error> {
    Ok(match plugin {
        NATIVE | CACHING if password.is_empty() => Vec::new(),
        NATIVE => {
            let hash = Sha1::digest(password);
            xor(&hash, &Sha1::digest([nonce, &Sha1::digest(hash)].concat()))
        }
        CACHING => {
            let hash = Sha256::digest(password);
            xor(&hash, &Sha256::digest([&Sha256::digest(hash), nonce].concat()))
        }
        // Says that the password is empty, or asks for the public key.
        b"sha256_password" => vec![(!password.is_empty()).into()],
        _ => return Err(Error::Unsupported(format!("logins by the plugin {}", lossy(plugin)))),
    })
}

/// Encrypts by RSA-OAEP (RFC 8017) with a key in PEM. The seed is fixed, so that runs repeat.
fn encrypt(pem: &[u8], message: &[u8]) -> Result<Vec<u8>, Error> {
    const SEED: [u8; 20] = [0; 20];
    let encoded: String = lossy(pem).lines().filter(|line| !line.starts_with('-')).collect();
    let der = BASE64_STANDARD.decode(encoded.trim_end_matches('\0')).map_err(|_| UNEXPECTED)?;
    let mut info = element(&mut Bytes(&der))?;
    let (_algorithm, mut bits) = (element(&mut info)?, element(&mut info)?);
    bits.byte()?;
    let mut key = element(&mut bits)?;
    let modulus = BigUint::from_bytes_be(element(&mut key)?.0);
    let exponent = BigUint::from_bytes_be(element(&mut key)?.0);
    let size = modulus.bits().div_ceil(8) as usize;
    if !(128..=2048).contains(&size) || exponent.bits() > 64 {
        return Err(UNEXPECTED);
    }
    let Some(padding) = size.checked_sub(message.len() + 2 * SEED.len() + 2) else {
        return Err(Error::Unsupported("a password that is longer than the server's key".into()));
    };
    let block = masked(&[&Sha1::digest([])[..], &vec![0; padding], &[1], message].concat(), &SEED);
    let padded = BigUint::from_bytes_be(&[masked(&SEED, &block), block].concat());
    let cipher = padded.modpow(&exponent, &modulus).to_bytes_be();
    Ok([vec![0; size - cipher.len()], cipher].concat())
}

/// Applies the mask that MGF1 generates from a seed.
fn masked(data: &[u8], seed: &[u8]) -> Vec<u8> {
    let mask = (0_u32..).flat_map(|count| Sha1::digest([seed, &count.to_be_bytes()].concat()));
    data.iter().zip(mask).map(|(byte, mask)| byte ^ mask).collect()
}

/// Reads the content of the next element of DER.
fn element<'a>(der: &mut Bytes<'a>) -> Result<Bytes<'a>, Error> {
    let length = match der.take(2)?[1] {
        short @ ..0x80 => short.into(),
        long => der.big((long & 0x7f).into())?,
    };
    der.take(length).map(Bytes)
}
