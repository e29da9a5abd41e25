//! The one spelling of equal numbers. It works on digits, so no two different numbers become equal.

use super::Edn;

/// Most zeros that are written out in place of an exponent.
const MOST_ZEROS: i64 = 38;

/// `1.0` and `1e3` become integers, and `1.50` becomes `1.5`. `None` for ratios, infinities and NaN.
pub(crate) fn canonical_decimal(text: &str) -> Option<Edn> {
    let sign = if text.starts_with('-') { "-" } else { "" };
    let text = text.trim_start_matches(['-', '+']).trim_end_matches(['M', 'N']);
    let (mantissa, exponent) = text.split_once(['e', 'E']).unwrap_or((text, "0"));
    let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
    let all = format!("{whole}{fraction}");
    if !all.bytes().all(|digit| digit.is_ascii_digit()) {
        return None;
    }
    let digits = all.trim_matches('0');
    // The number is `digits` times ten to this power.
    let power = i64::from(exponent.parse::<i32>().ok()?) + whole.len() as i64
        - all.trim_end_matches('0').len() as i64;
    let places = power.unsigned_abs() as usize;
    let text = match power {
        _ if digits.is_empty() => "0".to_owned(),
        _ if power.abs() > MOST_ZEROS => format!("{sign}{digits}e{power}"),
        0.. => format!("{sign}{digits}{}", "0".repeat(places)),
        _ => {
            let padded = format!("{digits:0>width$}", width = places + 1);
            let (whole, fraction) = padded.split_at(padded.len() - places);
            format!("{sign}{whole}.{fraction}")
        }
    };
    Some(text.parse().map_or(Edn::Decimal(text), Edn::Integer))
}
