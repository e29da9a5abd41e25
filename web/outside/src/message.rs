//! The text that a call brings to a person, who may follow its links and type its codes.

use base64::Engine as _;
use base64::prelude::{BASE64_STANDARD, BASE64_URL_SAFE_NO_PAD};
use serde_json::Value;

use crate::call::Call;
use crate::repetition::Repetition;

/// Most bytes of a message that are read. Attachments follow the text.
pub(crate) const LARGEST: usize = 512 << 10;

/// The recipients, the subject and the decoded texts of a mail, unless the bytes are none.
fn of_mime(bytes: &[u8]) -> Option<Vec<String>> {
    let mail = mailparse::parse_mail(bytes).ok()?;
    let heads = mail
        .headers
        .iter()
        .filter(|it| ["to", "subject"].contains(&&*it.get_key().to_ascii_lowercase()));
    let texts = mail
        .parts()
        .filter(|it| it.ctype.mimetype.starts_with("text/"))
        .filter_map(|it| it.get_body().ok());
    Some(heads.map(|it| it.get_value()).chain(texts).collect())
}

fn add_texts(value: Value, all: &mut Vec<String>) {
    match value {
        Value::Array(items) => items.into_iter().for_each(|it| add_texts(it, all)),
        Value::Object(fields) => fields.into_iter().for_each(|it| add_texts(it.1, all)),
        // SES takes the variables of a template as JSON in a text.
        Value::String(text) if let Ok(inner @ Value::Object(_)) = serde_json::from_str(&text) => {
            add_texts(inner, all)
        }
        Value::String(text) => {
            // SES and Gmail take a whole mail in base64.
            let raw = BASE64_STANDARD
                .decode(&text)
                .or_else(|_| BASE64_URL_SAFE_NO_PAD.decode(text.trim_end_matches('=')));
            all.extend(
                raw.ok()
                    .and_then(|it| of_mime(&it))
                    .filter(|it| it.len() > 1)
                    .unwrap_or(vec![text]),
            );
        }
        other => all.push(other.to_string()),
    }
}

impl Call {
    /// Its texts, each on lines of its own. Providers of mail and SMS have many interfaces, so each body counts.
    pub(crate) fn message(&self) -> String {
        let mut all = Vec::new();
        match self {
            Call::Mail { recipients, source, .. } => {
                all.extend(
                    recipients
                        .iter()
                        .cloned()
                        .chain(of_mime(source.as_bytes()).unwrap_or_else(|| vec![source.clone()])),
                );
            }
            Call::Http(it)
                if it.body.len() > LARGEST || self.repetition() == Some(Repetition::Harmless) => {}
            Call::Http(it) => match (serde_json::from_slice(&it.body), it.fields()) {
                (Ok(json), _) => add_texts(json, &mut all),
                (_, fields) if fields.is_empty() => {
                    all.push(String::from_utf8_lossy(&it.body).into_owned())
                }
                (_, fields) => add_texts(fields.into_iter().map(|it| it.1).collect(), &mut all),
            },
        }
        all.join("\n")
    }
}
