//! Reads scalars without quotes, and writes them as Compose does, which is written in Go.

use crate::tree::Data;

/// A scalar without quotes. As in Compose, `010` is 8, and `3.10` is 3.1.
pub(super) fn typed(text: &str) -> Data {
    let is_numeric = text.starts_with(|it: char| it.is_ascii_digit() || "+-.".contains(it));
    let digits = if is_numeric { text.replace('_', "").to_lowercase() } else { String::new() };
    match (text, integer(&digits), digits.parse::<f64>()) {
        ("" | "~" | "null" | "Null" | "NULL", ..) => Data::Null,
        ("true" | "True" | "TRUE", ..) => Data::Boolean(true),
        ("false" | "False" | "FALSE", ..) => Data::Boolean(false),
        (_, Some(number), _) => Data::Integer(number.to_string(), number.try_into().ok()),
        (_, _, Ok(number)) if number.is_finite() => Data::Float(float(number)),
        _ if timestamp(text).is_some() => Data::Date(text.to_owned()),
        _ => Data::Text(text.to_owned()),
    }
}

/// An integer that fits in 64 bits, with or without a sign.
fn integer(text: &str) -> Option<i128> {
    let digits = text.strip_prefix(['+', '-']).unwrap_or(text);
    let prefixes = [("0x", 16), ("0o", 8), ("0b", 2), ("0", 8), ("", 10)];
    let size = prefixes.into_iter().find_map(|(prefix, radix)| {
        let rest = digits.strip_prefix(prefix).filter(|it| !it.starts_with('+'))?;
        u64::from_str_radix(rest, radix).ok().map(i128::from)
    })?;
    Some(if text.starts_with('-') { -size } else { size }).filter(|it| *it >= i64::MIN.into())
}

fn float(number: f64) -> String {
    let scientific = format!("{number:e}");
    match scientific
        .split_once('e')
        .and_then(|(digits, it)| Some((digits, it.parse::<i32>().ok()?)))
    {
        Some((digits, exponent @ (..-4 | 6..))) => format!("{digits}e{exponent:+03}"),
        _ => number.to_string(),
    }
}

/// The text that a variable gets for a timestamp of YAML, such as `2001-12-14 00:00:00 +0000 UTC`.
pub(super) fn timestamp(text: &str) -> Option<String> {
    let (date, rest) = text.split_once(['T', 't', ' ']).unwrap_or((text, "0:0:0"));
    let (time, zone) = rest.split_at(rest.find(['Z', '+', '-']).unwrap_or(rest.len()));
    let (time, fraction) = time.split_once('.').unwrap_or((time, "0"));
    let ([year, month, day], [hour, minute, second]) = (numbers(date, '-')?, numbers(time, ':')?);
    let is_leap = year % 4 == 0 && (year % 100 != 0 || year % 400 == 0);
    let days = match month {
        2 => 28 + u32::from(is_leap),
        4 | 6 | 9 | 11 => 30,
        _ => 31,
    };
    let zone = match (zone, text.contains(['T', 't'])) {
        ("", false) | ("Z" | "+00:00" | "-00:00", true) => "+0000 UTC".to_owned(),
        (_, true) if zone.len() == 6 && !zone.starts_with('Z') => {
            let [hours, minutes] = numbers(&zone[1..], ':')?;
            format!("{0}{hours:02}{minutes:02} {0}{hours:02}{minutes:02}", &zone[..1])
        }
        _ => return None,
    };
    let is_valid = date.find('-') == Some(4)
        && (1..=12).contains(&month)
        && (1..=days).contains(&day)
        && hour < 24
        && minute.max(second) < 60
        && fraction.bytes().all(|it| it.is_ascii_digit());
    is_valid.then(|| {
        let fraction = fraction[..fraction.len().min(9)].trim_end_matches('0');
        let point = if fraction.is_empty() { "" } else { "." };
        format!("{year:04}-{month:02}-{day:02} {hour:02}:{minute:02}:{second:02}{point}{fraction} {zone}")
    })
}

fn numbers<const N: usize>(text: &str, separator: char) -> Option<[u32; N]> {
    let number = |part: &str| part.parse().ok().filter(|_| !part.starts_with('+'));
    text.split(separator).map(number).collect::<Option<Vec<_>>>()?.try_into().ok()
}
