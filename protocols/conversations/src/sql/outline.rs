//! The tokens of a statement without the parts that depend on its values: signs, casts, and the lengths of lists.

use std::hash::Hasher;

use stormglass_machine::internal::{Fnv, is_number, mix};

use super::tokens::{Kind, Token, Tokens};
use super::verb::Verb;

/// The outline of a statement. Of equal values or rows in a list, only the first stays.
pub(super) fn of<'t>(mut tokens: Tokens<'t>) -> Vec<Token<'t>> {
    let (mut outline, mut open) = (Vec::<Token<'t>>::new(), Vec::new());
    while let Some(mut token) = tokens.next() {
        if token.kind == Kind::Word && is_constant(&token, outline.last()) {
            token.kind = Kind::Number;
        }
        if is_value(&token) {
            drop_sign(&mut outline);
            while skip_cast(&mut tokens) {}
        }
        let start = match token.text {
            b"(" | b"[" => {
                open.push(outline.len());
                None
            }
            b")" | b"]" => open.pop(),
            _ => is_value(&token).then_some(outline.len()),
        };
        outline.push(token);
        start.into_iter().for_each(|start| drop_repetition(&mut outline, start));
    }
    while outline.pop_if(|last| last.is(";")).is_some() {}
    outline
}

pub(super) fn is_value(token: &Token<'_>) -> bool {
    matches!(token.kind, Kind::String | Kind::Number)
}

/// True for a keyword that a driver writes in place of a parameter.
fn is_constant(word: &Token<'_>, previous: Option<&Token<'_>>) -> bool {
    let follows = |texts| previous.is_some_and(|previous| previous.is_any(texts));
    (word.is("null") || word.is("true") || word.is("false")) && !follows("is not")
        || word.is("default") && follows("( ,")
}

fn drop_sign(outline: &mut Vec<Token<'_>>) {
    if let [.., before, sign] = &outline[..]
        && sign.is("-")
        && (before.kind == Kind::Symbol && !before.is_any(") ]")
            || before.is_any("select and or between when then else limit offset"))
    {
        outline.pop();
    }
}

/// Skips a cast of PostgreSQL, such as `::timestamp(3) with time zone`.
fn skip_cast(tokens: &mut Tokens<'_>) -> bool {
    let mut after = tokens.clone();
    if !(after.skip_any(":") && after.skip_any(":") && after.next().is_some_and(|it| it.is_name()))
    {
        return false;
    }
    loop {
        if after.skip_any(".") {
            after.next();
        } else if after.skip_any("( [") {
            after.find(|token| token.is_any(") ]"));
        } else if !after.skip_any("varying precision with without time zone") {
            *tokens = after;
            return true;
        }
    }
}

/// Drops the last item, which begins at a position, if it repeats the item before its comma.
fn drop_repetition(outline: &mut Vec<Token<'_>>, start: usize) {
    let (before, item) = outline.split_at(start);
    let is_same = |(one, other): (&Token<'_>, &Token<'_>)| {
        is_value(one) && is_value(other) || one.text == other.text
    };
    if let [before @ .., comma] = before
        && comma.is(",")
        && let Some(previous) = before.len().checked_sub(item.len())
        && before[previous..].iter().zip(item).all(is_same)
    {
        outline.truncate(start - 1);
    }
}

/// The hash of an outline. Values, the case of keywords and the names that drivers generate do not count.
pub(super) fn key(outline: &[Token<'_>], verb: Verb) -> u64 {
    let starts = |words| outline.first().is_some_and(|first| first.is_any(words));
    let names_statement = starts("prepare execute deallocate");
    let generated = match () {
        _ if starts(
            "savepoint release rollback fetch move close listen unlisten notify deallocate",
        ) =>
        {
            outline.len()
        }
        _ if starts("declare prepare execute") => 2,
        _ => 0,
    };
    let mut hasher = Fnv::default();
    hasher.write_u8(u8::from(verb == Verb::Autocommit(true)));
    for (nth, token) in outline.iter().enumerate() {
        let is_generated = (1..generated).contains(&nth)
            && (is_number(token.text)
                || names_statement && !token.is_any("all prepare transaction"));
        match token.kind {
            _ if is_generated || is_value(token) => hasher.write(b"?"),
            Kind::Word => token.text.iter().for_each(|it| hasher.write_u8(it.to_ascii_lowercase())),
            Kind::Unclosed => {}
            _ => hasher.write(token.text),
        }
        hasher.write_u8(0);
    }
    mix(hasher.finish())
}
