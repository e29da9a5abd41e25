//! Finds in `CREATE TABLE` the columns of a table and their places in a record.

use std::collections::BTreeSet;

use super::tokens::{Token, tokens};
use super::tree::Value;
use crate::Cell;

/// The limit of SQLite's default build.
const MAX_COLUMNS: usize = 2000;
const TABLE_CONSTRAINTS: [&str; 5] = ["CONSTRAINT", "PRIMARY", "UNIQUE", "CHECK", "FOREIGN"];
/// The keywords that end the type of a column.
const COLUMN_CONSTRAINTS: [&str; 11] = [
    "CONSTRAINT",
    "PRIMARY",
    "NOT",
    "NULL",
    "UNIQUE",
    "CHECK",
    "DEFAULT",
    "COLLATE",
    "REFERENCES",
    "GENERATED",
    "AS",
];

/// The meaning of a declared type.
#[derive(Clone, Copy, PartialEq)]
enum Type {
    /// Exactly `INTEGER`. As the primary key, such a column is the rowid.
    Integer,
    Numeric,
    Boolean,
    Time,
    Text,
    Any,
}

pub struct Column {
    pub name: String,
    /// The index of the value in a record.
    pub place: usize,
    pub is_rowid: bool,
    pub is_foreign_key: bool,
    /// The value in rows that are older than the column. `None` if it is not a literal.
    pub default: Option<Cell>,
    declared: Type,
}

impl Column {
    pub fn cell(&self, value: Value) -> Cell {
        match (value, self.declared) {
            (Value::Null, _) => Cell::Null,
            (Value::Bytes(bytes), _) => Cell::text(bytes),
            (Value::Integer(number @ (0 | 1)), Type::Boolean) => Cell::boolean(number == 1),
            (Value::Integer(number), Type::Boolean | Type::Time | Type::Text) => {
                Cell::Text(number.to_string())
            }
            (Value::Real(number), Type::Boolean | Type::Time | Type::Text) => {
                Cell::Text(number.to_string())
            }
            (Value::Integer(number), _) => Cell::integer(number),
            (Value::Real(number), _) => Cell::number(format!("{number:e}").as_bytes()),
        }
    }

    /// Evaluates the literal at the start of the tokens, and converts it as SQLite does for this column.
    fn literal(&self, tokens: &[Token]) -> Option<Cell> {
        let (text, is_number) = match tokens {
            [Token::Group(inner), ..] => {
                return matches!(inner[..], [_] | [Token::Sign(_), _])
                    .then(|| self.literal(inner))?;
            }
            [word, ..] if word.is("NULL") => return Some(Cell::Null),
            [word, ..] if word.is("TRUE") || word.is("FALSE") => {
                return Some(self.cell(Value::Integer(word.is("TRUE").into())));
            }
            [Token::Blob(digits), ..] => {
                let byte = |at| u8::from_str_radix(digits.get(at..at + 2)?, 16).ok();
                let bytes: Option<Vec<_>> = (0..digits.len()).step_by(2).map(byte).collect();
                return Some(Cell::text(&bytes?));
            }
            [Token::Sign('-'), Token::Word(word), ..] => (format!("-{word}"), true),
            [Token::Sign('+'), Token::Word(word), ..] | [Token::Word(word), ..] => {
                (word.clone(), true)
            }
            [Token::Quoted(text), ..] => (text.clone(), false),
            _ => return None,
        };
        let real = text.parse().ok().filter(|real: &f64| real.is_finite()).map(Value::Real);
        let number = text.parse().ok().map(Value::Integer).or(real);
        Some(match (number, self.declared) {
            (None, _) if is_number => return None,
            (Some(number), Type::Any) if is_number => self.cell(number),
            (None, _) | (_, Type::Text | Type::Any) => Cell::text(text.as_bytes()),
            (Some(number), _) => self.cell(number),
        })
    }
}

pub struct Schema {
    /// The stored columns. Virtual generated columns are left out.
    pub columns: Vec<Column>,
    pub has_rowids: bool,
}

impl Schema {
    /// Returns nothing for a statement that it does not understand.
    pub fn parse(sql: &str) -> Option<Self> {
        let tokens = tokens(sql)?;
        let at = tokens.iter().position(|token| matches!(token, Token::Group(_)))?;
        let [Token::Group(definitions), options @ ..] = &tokens[at..] else { return None };
        let has_rowids = !options.iter().any(|token| token.is("WITHOUT"));
        let (mut columns, mut key, mut may_be_rowid) =
            (Vec::<Column>::new(), Vec::new(), has_rowids);
        for definition in items(definitions) {
            let (first, primary) = (definition.first()?, after(definition, "PRIMARY"));
            if TABLE_CONSTRAINTS.iter().any(|keyword| first.is(keyword)) {
                if let Some([_, Token::Group(names), ..]) = primary {
                    let find = |item: &[Token]| {
                        let name = item.first()?.name()?;
                        columns.iter().position(|column| column.name.eq_ignore_ascii_case(name))
                    };
                    key = items(names).take(MAX_COLUMNS).map(find).collect::<Option<_>>()?;
                }
            } else if after(definition, "AS")
                .is_none_or(|rest| rest.get(1).is_some_and(|next| next.is("STORED")))
            {
                if let Some(rest) = primary {
                    key = vec![columns.len()];
                    // SQLite keeps this exception for compatibility.
                    may_be_rowid &= !rest.get(1).is_some_and(|order| order.is("DESC"));
                }
                columns.push(
                    column(definition, columns.len()).filter(|_| columns.len() < MAX_COLUMNS)?,
                );
            }
        }
        let foreign_keys = foreign_keys(definitions);
        for column in &mut columns {
            column.is_foreign_key |= foreign_keys.contains(&column.name.to_ascii_lowercase());
        }
        if let [only] = key[..] {
            columns[only].is_rowid = may_be_rowid && columns[only].declared == Type::Integer;
        }
        if !has_rowids {
            // The record starts with the primary key.
            let others = (0..columns.len()).filter(|index| !key.contains(index));
            let order: Vec<_> = key.iter().copied().chain(others).collect();
            if order.len() != columns.len() {
                return None;
            }
            order.into_iter().enumerate().for_each(|(place, index)| columns[index].place = place);
        }
        Some(Self { columns, has_rowids })
    }
}

/// The column names in all `FOREIGN KEY` constraints, in lower case. Commas between constraints are optional.
fn foreign_keys(definitions: &[Token]) -> BTreeSet<String> {
    let names = definitions.windows(3).flat_map(|tokens| match tokens {
        [first, _, Token::Group(names)] if first.is("FOREIGN") => &names[..],
        _ => &[],
    });
    names.filter_map(Token::name).map(str::to_ascii_lowercase).collect()
}

fn items(list: &[Token]) -> impl Iterator<Item = &[Token]> {
    list.split(|token| matches!(token, Token::Sign(',')))
}

/// The tokens after the first use of a keyword.
fn after<'a>(tokens: &'a [Token], keyword: &str) -> Option<&'a [Token]> {
    tokens.iter().position(|token| token.is(keyword)).map(|at| &tokens[at + 1..])
}

fn column(definition: &[Token], place: usize) -> Option<Column> {
    let (name, rest) = definition.split_first()?;
    let words =
        rest.iter().take_while(|token| !COLUMN_CONSTRAINTS.iter().any(|keyword| token.is(keyword)));
    let declared = words
        .map(|token| token.name().unwrap_or("()"))
        .collect::<Vec<_>>()
        .join(" ")
        .to_ascii_uppercase();
    let has = |parts: &[&str]| parts.iter().any(|part| declared.contains(part));
    let declared = match &*declared {
        "INTEGER" => Type::Integer,
        "" | "ANY" => Type::Any,
        _ if has(&["INT"]) => Type::Numeric,
        _ if has(&["CHAR", "CLOB", "TEXT"]) => Type::Text,
        _ if has(&["BLOB"]) => Type::Any,
        _ if has(&["BOOL"]) => Type::Boolean,
        _ if has(&["DATE", "TIME"]) => Type::Time,
        _ => Type::Numeric,
    };
    let mut column = Column {
        name: name.name()?.into(),
        place,
        is_rowid: false,
        is_foreign_key: after(rest, "REFERENCES").is_some(),
        default: Some(Cell::Null),
        declared,
    };
    // `SET DEFAULT` is the action of a foreign key.
    if let Some(at) =
        definition.windows(2).position(|pair| !pair[0].is("SET") && pair[1].is("DEFAULT"))
    {
        column.default = column.literal(&definition[at + 2..]);
    }
    Some(column)
}
