//! CSRF tokens whose origin no recording shows: browsers leave out cookies and pages, and written flows have neither.

use crate::cookies::Jar;
use crate::document::Document;
use crate::url;
use crate::words::{is_csrf_key, mentions};

/// The latest tokens that the pages of a replay have shown.
#[derive(Clone, Debug, Default)]
pub(crate) struct Tokens {
    /// The name and value of a hidden input.
    pub input: Option<(String, String)>,
    meta: Option<String>,
}

impl Tokens {
    pub(crate) fn update(&mut self, document: &Document) {
        // Beside the token, meta tags give the names of its parameter and its header.
        let is_token = |name| is_csrf_key(name) && !mentions(name, &["param", "header"]);
        for field in document.fields.iter().filter(|field| is_token(&field.name)) {
            match field.is_meta {
                true => self.meta = Some(field.value.clone()),
                false => self.input = Some((field.name.clone(), field.value.clone())),
            }
        }
    }

    /// The token for a field or header with this name.
    pub(crate) fn get(&self, name: &str, jar: &Jar) -> Option<String> {
        let input = self.input.as_ref();
        let named = input.filter(|(key, _)| key == name).map(|(_, value)| value.clone());
        let cookie =
            || jar.all().find(|(key, _)| is_csrf_key(key)).map(|(_, value)| url::decode(value));
        let meta = || self.meta.clone().filter(|_| !mentions(name, &["xsrf"]));
        named.or_else(meta).or_else(cookie).or_else(|| input.map(|(_, value)| value.clone()))
    }

    /// The header in which the application probably expects its token.
    pub(crate) fn header(&self, jar: &Jar) -> Option<(String, String)> {
        let name = match jar.all().map(|(name, _)| name).find(|name| is_csrf_key(name)) {
            Some("csrftoken") => "X-CSRFToken",
            Some("XSRF-TOKEN") => "X-XSRF-TOKEN",
            _ => "X-CSRF-Token",
        };
        Some((name.to_owned(), self.get(name, jar)?))
    }
}
