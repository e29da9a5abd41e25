//! The header `WWW-Authenticate`: RFC 9110, section 11.6.1.

use super::transport::Response;

/// A server's demand for a token.
#[derive(Default)]
pub(super) struct Bearer {
    /// The URL of the token server.
    pub(super) realm: String,
    pub(super) service: Option<String>,
    pub(super) scopes: Vec<String>,
}

impl Bearer {
    pub(super) fn of(refusal: &Response) -> Option<Bearer> {
        let headers = refusal.headers().get_all("www-authenticate").iter();
        let (mut bearer, mut is_inside) = (None::<Bearer>, false);
        for item in headers.filter_map(|it| it.to_str().ok()).flat_map(items) {
            let (head, value) = item.split_once('=').unwrap_or((&item, ""));
            // The first parameter of each challenge follows its scheme.
            let mut words = head.split_whitespace().rev();
            let (name, value) = (words.next().unwrap_or_default(), value.trim().to_owned());
            if let Some(scheme) = words.next() {
                is_inside = bearer.is_none() && scheme.eq_ignore_ascii_case("bearer");
            }
            if is_inside {
                let bearer = bearer.get_or_insert_default();
                match &*name.to_ascii_lowercase() {
                    "realm" => bearer.realm = value,
                    "service" => bearer.service = Some(value),
                    "scope" => bearer.scopes.extend(value.split_whitespace().map(str::to_owned)),
                    _ => {}
                }
            }
        }
        bearer
    }
}

/// Splits a header at the commas outside of quotes, and removes the quotes.
fn items(header: &str) -> Vec<String> {
    let (mut items, mut item, mut is_quoted) = (Vec::new(), String::new(), false);
    let mut letters = header.chars();
    while let Some(letter) = letters.next() {
        match (letter, is_quoted) {
            ('"', _) => is_quoted = !is_quoted,
            ('\\', true) => item.extend(letters.next()),
            (',', false) => items.push(std::mem::take(&mut item)),
            _ => item.push(letter),
        }
    }
    items.push(item);
    items
}
