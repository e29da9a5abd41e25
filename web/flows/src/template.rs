//! The parts of a request as constant bytes and slots. A slot is one value, which a replay may replace.

use base64::Engine;
use base64::prelude::BASE64_STANDARD;

use crate::locator::Found;
use crate::words::{is_id, is_random_name, is_secret, is_variable_name};
use crate::{json, url};

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Place {
    Path,
    Query,
    Header,
    Referer,
    Cookie,
    Body,
    /// The name of a field of a form, such as `amount[7]`, or a key of JSON.
    Name,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Encoding {
    Plain,
    Percent,
    /// A whole URL, of which a request line takes the target.
    Target,
    Base64,
    JsonString,
    /// JSON of the type that the value had in its answer.
    JsonValue,
    /// A number of JSON, even if its answer had it as text.
    JsonNumber,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Piece {
    Text(String),
    /// The fresh counterpart of this recorded value.
    Fresh(String),
    /// The value of the source with this index.
    Taken(usize),
    Cookie {
        name: String,
        is_decoded: bool,
    },
    /// The latest CSRF token.
    Csrf,
    /// The scheme and authority of the application.
    Origin,
    /// The seconds since 1970.
    Time,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Slot {
    pub place: Place,
    /// The name of the value. In a path, it is the nearest earlier segment that is no id. In a written query, it begins with `?`.
    pub key: String,
    /// The recorded value, decoded.
    pub value: String,
    pub encoding: Encoding,
    /// What replaces the value. Without pieces, the recorded bytes are sent.
    pub pieces: Vec<Piece>,
    pub recorded: Vec<u8>,
}

#[derive(Clone, Debug, PartialEq)]
enum Part {
    Bytes(Vec<u8>),
    Slot(Slot),
}

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Template(Vec<Part>);

impl Template {
    pub(crate) fn push(&mut self, bytes: impl AsRef<[u8]>) {
        self.0.push(Part::Bytes(bytes.as_ref().to_vec()));
    }

    /// Adds a slot for the encoded text `raw`.
    pub(crate) fn push_slot(&mut self, place: Place, key: &str, raw: &str, encoding: Encoding) {
        let value = match encoding {
            Encoding::Percent if matches!(place, Place::Query | Place::Body | Place::Name) => {
                url::decode_form(raw)
            }
            Encoding::Percent => url::decode(raw),
            Encoding::JsonString => serde_json::from_str(raw).unwrap_or_default(),
            Encoding::Base64 => {
                String::from_utf8_lossy(&BASE64_STANDARD.decode(raw).unwrap_or_default()).into()
            }
            Encoding::Plain | Encoding::Target | Encoding::JsonValue | Encoding::JsonNumber => {
                raw.to_owned()
            }
        };
        let (key, recorded) = (key.to_owned(), raw.into());
        self.0.push(Part::Slot(Slot { place, key, value, encoding, pieces: Vec::new(), recorded }));
    }

    pub(crate) fn single(place: Place, key: &str, raw: &str, encoding: Encoding) -> Self {
        let mut template = Self::default();
        template.push_slot(place, key, raw, encoding);
        template
    }

    /// Adds a path with its query.
    pub(crate) fn push_target(&mut self, target: &str, [in_path, in_query]: [Place; 2]) {
        let (path, query) = url::split_query(target);
        self.push_segments(in_path, path);
        if target.contains('?') {
            let (route, pairs) = query.split_at(url::path_in_query(query).len());
            self.push("?");
            self.push_segments(in_path, route);
            self.push_pairs(in_query, pairs);
        }
    }

    /// Adds a slot for each segment after a slash.
    fn push_segments(&mut self, place: Place, path: &str) {
        let mut segments = path.split('/');
        let mut key = segments.next().unwrap_or_default();
        self.push(key);
        for segment in segments {
            let (stem, extension) = url::split_id(segment);
            self.push("/");
            self.push_slot(place, key, stem, Encoding::Percent);
            self.push(extension);
            key = if is_id(stem) { key } else { stem };
        }
    }

    /// Adds a query or a form.
    pub(crate) fn push_pairs(&mut self, place: Place, pairs: &str) {
        for (pair, separator) in url::pairs(pairs, place != Place::Body) {
            match pair.split_once('=') {
                Some((key, raw)) => {
                    self.push_name(place, key);
                    self.push("=");
                    self.push_slot(place, &url::decode_form(key), raw, Encoding::Percent);
                }
                // Some wikis name a page as in `wiki.cgi?Roses`.
                None if place != Place::Body && !pair.is_empty() => {
                    self.push_slot(place, "", pair, Encoding::Percent);
                }
                None => self.push(pair),
            }
            self.push(separator);
        }
    }

    /// Adds the encoded name of a field. It is a slot if it is random, or if it may have an id or a placeholder in a form.
    fn push_name(&mut self, place: Place, name: &str) {
        match place {
            Place::Query if is_random_name(name) => {}
            Place::Body if is_variable_name(&url::decode_form(name)) => {}
            _ => return self.push(name),
        }
        self.push_slot(Place::Name, "", name, Encoding::Percent);
    }

    pub(crate) fn json(text: &str) -> Option<Self> {
        let (mut template, mut done) = (Self::default(), 0);
        let leaves = json::leaves(text)?;
        for (nth, leaf) in leaves.iter().enumerate() {
            let encoding = if leaf.is_string { Encoding::JsonString } else { Encoding::JsonValue };
            let label = json::label(&leaves, nth).filter(|it| is_secret(it, &leaf.value));
            let key = label.map_or_else(|| leaf.long_key(), str::to_owned);
            template.push_keys(&text[done..leaf.span.start]);
            template.push_slot(Place::Body, &key, &text[leaf.span.clone()], encoding);
            done = leaf.span.end;
        }
        template.push_keys(&text[done..]);
        Some(template)
    }

    /// Adds the JSON between two values. A key that may have a placeholder gets a slot.
    fn push_keys(&mut self, text: &str) {
        let (mut done, mut at) = (0, 0);
        while let Some(start) = text[at..].find('"').map(|it| at + it) {
            let mut keys = serde_json::Deserializer::from_str(&text[start..]).into_iter::<String>();
            let Some(Ok(key)) = keys.next() else { break };
            at = start + keys.byte_offset();
            if key.contains('{') {
                self.push(&text[done..start]);
                self.push_slot(Place::Name, "", &text[start..at], Encoding::JsonString);
                done = at;
            }
        }
        self.push(&text[done..]);
    }

    /// Its only slot, if it has no other bytes, as a body without fields has.
    pub(crate) fn whole(&self) -> Option<&Slot> {
        self.slots().next().filter(|_| self.0.len() == 1)
    }

    pub(crate) fn slots(&self) -> impl Iterator<Item = &Slot> {
        self.0.iter().filter_map(|part| match part {
            Part::Slot(slot) => Some(slot),
            Part::Bytes(_) => None,
        })
    }

    pub(crate) fn slots_mut(&mut self) -> impl Iterator<Item = &mut Slot> {
        self.0.iter_mut().filter_map(|part| match part {
            Part::Slot(slot) => Some(slot),
            Part::Bytes(_) => None,
        })
    }

    pub(crate) fn render(&self, fill: &dyn Fn(&Slot, &Piece) -> Found) -> Vec<u8> {
        self.spell(&mut |slot| slot.render(fill))
    }

    /// Joins its constant bytes with any spelling of its slots.
    pub(crate) fn spell(&self, spell: &mut dyn FnMut(&Slot) -> Vec<u8>) -> Vec<u8> {
        let mut bytes = Vec::new();
        for part in &self.0 {
            match part {
                Part::Bytes(constant) => bytes.extend(constant),
                Part::Slot(slot) => bytes.extend(spell(slot)),
            }
        }
        bytes
    }
}

impl Slot {
    pub(crate) fn is_fresh(&self) -> bool {
        self.pieces.iter().any(|it| matches!(it, Piece::Fresh(_)))
    }

    pub(crate) fn is_constant(&self) -> bool {
        self.pieces.iter().all(|it| matches!(it, Piece::Text(_)))
    }

    /// The key without its parent in JSON.
    pub(crate) fn name(&self) -> &str {
        self.key.rsplit('.').next().unwrap_or_default()
    }

    fn render(&self, fill: &dyn Fn(&Slot, &Piece) -> Found) -> Vec<u8> {
        let filled: Vec<Found> = self.pieces.iter().map(|piece| fill(self, piece)).collect();
        let text: String = filled.iter().map(|found| found.value.as_str()).collect();
        if filled.is_empty() || text == self.value {
            return self.recorded.clone();
        }
        let was_number = crate::words::is_number(&self.value) && text.parse::<u64>().is_ok();
        match self.encoding {
            Encoding::Plain => text,
            Encoding::Percent => url::encode(&text),
            Encoding::Target => url::split_origin(&text).1.to_owned(),
            Encoding::Base64 => BASE64_STANDARD.encode(text),
            Encoding::JsonValue if was_number || matches!(&filled[..], [one] if one.is_bare) => {
                text
            }
            Encoding::JsonNumber if text.parse::<serde_json::Number>().is_ok() => text,
            Encoding::JsonString | Encoding::JsonValue | Encoding::JsonNumber => {
                serde_json::Value::from(text).to_string()
            }
        }
        .into_bytes()
    }
}
