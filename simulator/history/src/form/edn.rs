//! EDN, the extensible data notation of Clojure, as far as histories need it.
//!
//! See <https://github.com/edn-format/edn>. Tags (`#jepsen.history.Op{...}`) are skipped and their
//! values kept. Jepsen prints any Clojure value into a history, so the reader also accepts syntax
//! that only Clojure has: `0x1f`, `1/3`, `##NaN`, `#"a+"`, `#'name`. Operations have no such
//! values. Therefore numbers that are not integers are kept as text, and characters as symbols.

mod decimal;
mod reader;

use std::fmt;

use super::ImportError;

pub(crate) use decimal::canonical_decimal;
pub(crate) use reader::Reader;

/// A value.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Edn {
    /// `nil`
    Nil,
    /// `true` or `false`
    Bool(bool),
    /// `-7`
    Integer(i128),
    /// The text of a number that is not an integer: `1.5e3`, `1/3`, `##Inf`.
    Decimal(String),
    /// `"text"`
    Text(String),
    /// `:word`, without the colon.
    Keyword(String),
    /// `word`, or a character with its backslash: `\a`.
    Symbol(String),
    /// `[1 2]`
    Vector(Vec<Edn>),
    /// `(1 2)`
    List(Vec<Edn>),
    /// `#{1 2}`
    Set(Vec<Edn>),
    /// `{:a 1, :b 2}`
    Map(Vec<(Edn, Edn)>),
}

impl Edn {
    /// The value of this keyword, if this is a map that has it.
    pub fn get(&self, keyword: &str) -> Option<&Edn> {
        let Edn::Map(entries) = self else { return None };
        let mut entries = entries.iter();
        entries
            .find(|(key, _)| matches!(key, Edn::Keyword(word) if word == keyword))
            .map(|(_, value)| value)
    }

    /// The two elements of a vector (or list) of two.
    pub fn pair(&self) -> Option<(&Edn, &Edn)> {
        let [first, second] = self.items()? else { return None };
        Some((first, second))
    }

    /// The elements of a vector or list.
    pub(crate) fn items(&self) -> Option<&[Edn]> {
        let (Edn::Vector(items) | Edn::List(items)) = self else { return None };
        Some(items)
    }

    /// Converts from JSON. Objects become maps with text keys.
    pub(crate) fn from_json(value: serde_json::Value) -> Edn {
        use serde_json::Value as Json;
        match value {
            Json::Null => Edn::Nil,
            Json::Bool(value) => Edn::Bool(value),
            Json::Number(number) => match number.as_i128() {
                Some(integer) => Edn::Integer(integer),
                None => Edn::Decimal(number.to_string()),
            },
            Json::String(text) => Edn::Text(text),
            Json::Array(items) => Edn::Vector(items.into_iter().map(Edn::from_json).collect()),
            Json::Object(entries) => {
                let convert = |(key, value)| (Edn::Text(key), Edn::from_json(value));
                Edn::Map(entries.into_iter().map(convert).collect())
            }
        }
    }

    /// Parses a text that consists of one value.
    ///
    /// # Errors
    ///
    /// If the text is not one value of EDN, or nested too deeply.
    pub fn read(text: &str) -> Result<Edn, ImportError> {
        let mut reader = Reader::new(text);
        let value = reader.value()?.ok_or_else(|| reader.error("there is no value"))?;
        match reader.value()? {
            None => Ok(value),
            Some(_) => Err(reader.error("there is more than one value")),
        }
    }
}

impl fmt::Display for Edn {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Edn::Nil => f.write_str("nil"),
            Edn::Bool(value) => write!(f, "{value}"),
            Edn::Integer(value) => write!(f, "{value}"),
            Edn::Decimal(text) | Edn::Symbol(text) => f.write_str(text),
            Edn::Text(text) => write_text(f, text),
            Edn::Keyword(word) => write!(f, ":{word}"),
            Edn::Vector(items) => write!(f, "[{}]", join(items, " ")),
            Edn::List(items) => write!(f, "({})", join(items, " ")),
            Edn::Set(items) => write!(f, "#{{{}}}", join(items, " ")),
            Edn::Map(entries) => {
                let entries = entries.iter().map(|(key, value)| format!("{key} {value}"));
                write!(f, "{{{}}}", join(entries, ", "))
            }
        }
    }
}

fn join(items: impl IntoIterator<Item = impl ToString>, separator: &str) -> String {
    items.into_iter().map(|item| item.to_string()).collect::<Vec<_>>().join(separator)
}

fn write_text(f: &mut fmt::Formatter<'_>, text: &str) -> fmt::Result {
    f.write_str("\"")?;
    for character in text.chars() {
        match character {
            '"' => f.write_str("\\\"")?,
            '\\' => f.write_str("\\\\")?,
            '\n' => f.write_str("\\n")?,
            '\r' => f.write_str("\\r")?,
            '\t' => f.write_str("\\t")?,
            other => write!(f, "{other}")?,
        }
    }
    f.write_str("\"")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn round_trip(text: &str) {
        assert_eq!(Edn::read(text).expect("it can be read").to_string(), text);
    }

    #[test]
    fn values_are_printed_as_they_were_read() {
        round_trip("{:type :ok, :f :cas, :value [-1 2], :error \"no\\n \\\"luck\\\"\"}");
        round_trip("(nil true false word 1.5 #{1 2} {} [[]])");
    }

    #[test]
    fn clojure_syntax_beyond_edn_is_read() {
        round_trip("(1/3 ##NaN ##-Inf 1.5M \\a \\newline \\( \\u00e9 #'user/x)");
        for (text, value) in [
            ("0x1f", Edn::Integer(31)),
            ("-2r101", Edn::Integer(-5)),
            ("7N", Edn::Integer(7)),
            (r#""\u00e9\ud83d\ude00\ud83d-\b\f""#, Edn::Text("é😀\u{fffd}-\u{8}\u{c}".to_owned())),
            (r##"#"a\d\"b""##, Edn::Text(r#"a\d\"b"#.to_owned())),
        ] {
            assert_eq!(Edn::read(text), Ok(value), "{text}");
        }
        let object = Edn::read(r#"#object[java.lang.Object 0x1f "java.lang.Object@1f"]"#);
        assert!(matches!(object, Ok(Edn::Vector(items)) if items.len() == 3));
    }

    #[test]
    fn comments_discarded_values_tags_and_commas_are_skipped() {
        let text = "; first\n #jepsen.history.Op{:a, 1 #_ [2 3] :b #inst \"2020\"} ; last";
        assert_eq!(Edn::read(text).expect("it can be read").to_string(), "{:a 1, :b \"2020\"}");
    }

    #[test]
    fn errors_name_their_line() {
        for (text, line, problem) in [
            ("\n[1 2", 2, "what begins in line 2 needs a ]"),
            ("[1\n)", 2, "what begins in line 1 needs a ]"),
            ("1\n2", 2, "there is more than one value"),
            ("", 1, "there is no value"),
            ("]", 1, "] closes nothing"),
            ("{:a}", 1, ":a has no value"),
            ("\n\n\"abc", 3, "a text has no end"),
            ("\"\\q\"", 1, "a text with an unknown escape"),
            ("\"\\ud8", 1, "a text with an unknown escape"),
            ("\\", 1, "a character is missing"),
            ("#\"a\\\"", 1, "a text has no end"),
            ("99r1", 1, "99r1 is not a number"),
            ("1x", 1, "1x is not a number"),
            ("#_", 1, "a value is missing"),
            ("#", 1, "a value is missing"),
        ] {
            let problem = problem.to_owned();
            assert_eq!(Edn::read(text), Err(ImportError::Syntax { line, problem }), "{text}");
        }
    }

    #[test]
    fn deep_nesting_is_refused_and_does_not_overflow_the_stack() {
        for open in ["[", "{", "#_", "#a ", "(", "#{"] {
            let error = Edn::read(&open.repeat(1_000_000)).expect_err("it is too deep");
            assert!(error.to_string().contains("nested more than 32 deep"), "{error}");
        }
    }
}
