//! Reads the validity of X.509 certificates in the format PEM.

use std::ops::Range;

use stormglass_kernel::internal::CERTIFICATE;

use super::days::{DAY, first_day};

const SEQUENCE: u8 = 0x30;
const UTC_TIME: u8 = 0x17;

/// The Unix times in which each certificate of a text is valid.
pub(super) fn validities(text: &str) -> impl Iterator<Item = Range<i64>> {
    text.split(CERTIFICATE).skip(1).filter_map(|it| validity(&decoded(it)))
}

/// The bytes of the Base64 with which a text begins.
fn decoded(text: &str) -> Vec<u8> {
    const DIGITS: &str = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    let digits = text.chars().filter(|it| !it.is_whitespace()).map_while(|it| DIGITS.find(it));
    let digits = Vec::from_iter(digits);
    let bytes = digits.as_chunks::<4>().0.iter().flat_map(|four| {
        let number = four.iter().fold(0, |number, digit| number << 6 | digit);
        [16, 8, 0].map(|shift| (number >> shift) as u8)
    });
    bytes.collect()
}

/// The tags and the contents of successive values of DER. The last content may lack its end.
fn values(mut bytes: &[u8]) -> impl Iterator<Item = (u8, &[u8])> {
    std::iter::from_fn(move || {
        let (&[tag, first], rest) = bytes.split_first_chunk()?;
        let (length, rest) = match first.checked_sub(0x80) {
            None => (first.into(), rest),
            Some(count) => {
                let (length, rest) = rest.split_at_checked(count.into())?;
                (length.iter().fold(0, |sum: usize, byte| sum << 8 | usize::from(*byte)), rest)
            }
        };
        let content;
        (content, bytes) = rest.split_at(length.min(rest.len()));
        Some((tag, content))
    })
}

fn validity(certificate: &[u8]) -> Option<Range<i64>> {
    let sequence = |bytes, nth| Some(values(bytes).filter(|it| it.0 == SEQUENCE).nth(nth)?.1);
    // In the signed part, the algorithm and the issuer come before it.
    let mut times = values(sequence(sequence(sequence(certificate, 0)?, 0)?, 2)?).map(time);
    Some(times.next()??..times.next()?? + 1)
}

/// Reads `YYMMDDhhmmssZ`, or the same with the century.
fn time((tag, text): (u8, &[u8])) -> Option<i64> {
    let pairs = text.chunks(2).map_while(|it| str::from_utf8(it).ok()?.parse::<u8>().ok());
    let mut pairs = pairs.map(i64::from);
    let year = match (tag, pairs.next()?) {
        (UTC_TIME, year @ 50..) => 1900 + year,
        (UTC_TIME, year) => 2000 + year,
        (_, century) => century * 100 + pairs.next()?,
    };
    let [month, day, hour, minute, second] = *Vec::from_iter(pairs) else { return None };
    Some((first_day(year, month) + day - 1) * DAY + hour * 3_600 + minute * 60 + second)
}
