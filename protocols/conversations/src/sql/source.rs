//! Writes an outline as text for the parser, without the syntax that the parser lacks.

use super::tokens::{Kind, Token};

/// The syntax tree is visited and dropped by recursion, so its height must fit the stack.
const MOST_OPERATORS: usize = 1000;
/// The parser does not limit its recursion for joins that nest without brackets.
const MOST_NESTED_JOINS: usize = 2;

/// Keywords with their replacements. None of them affects the tables of a statement.
const REPLACED: &[(&str, &str)] = &[
    ("for no key update", "for update"),
    ("for key share", "for share"),
    ("lock in share mode", "for share"),
    ("overriding system value", ""),
    ("overriding user value", ""),
];

/// The text of an outline. Returns nothing if its syntax tree may be too high.
pub(super) fn of(outline: &[Token<'_>]) -> Option<String> {
    if height(outline) > MOST_OPERATORS || nested_joins(outline) > MOST_NESTED_JOINS {
        return None;
    }
    let (mut text, mut position) = (String::new(), 0);
    while let Some(token) = outline.get(position) {
        let (before, rest) = outline.split_at(position);
        if before.last().is_some_and(|last| last.end() != token.start) {
            text.push(' ');
        }
        let (count, replacement) =
            replacement(before, rest).unwrap_or_else(|| (1, spelling(before, token)));
        text += replacement;
        position += count;
    }
    Some(text)
}

/// The number of tokens at the start of `rest` that are replaced, and their replacement.
fn replacement(before: &[Token<'_>], rest: &[Token<'_>]) -> Option<(usize, &'static str)> {
    let follows = |words| before.last().is_some_and(|last| last.is_any(words));
    if rest[0].is("of") && follows("update share") {
        // All tables of the query count as locked.
        let separators = rest.iter().skip(2).step_by(2).take_while(|it| it.is_any(", .")).count();
        return Some((2 + 2 * separators, ""));
    }
    let is_modifier = rest[0].is("only") && follows("update from join table")
        || rest[0].is_any("low_priority ignore") && follows("update low_priority");
    if is_modifier && rest.get(1).is_some_and(Token::is_name) {
        // The parser would take it for the table.
        return Some((1, ""));
    }
    if rest[0].is(",")
        && before.first().is_some_and(|first| first.is("update"))
        && !before.iter().any(|it| it.is_any("set ("))
    {
        // The parser lacks MySQL's `UPDATE a, b SET`.
        return Some((1, " cross join "));
    }
    if rest[0].is("conflict") && follows("on") && rest.get(1).is_some_and(|it| it.is("(")) {
        // The parser lacks the expressions and the predicate of an index, which have no subqueries.
        return Some((rest.iter().position(|it| it.is("do"))?, "conflict "));
    }
    REPLACED.iter().find_map(|(words, replacement)| {
        let mut tokens = rest.iter();
        let is_there = words.split(' ').all(|word| tokens.next().is_some_and(|it| it.is(word)));
        is_there.then(|| (rest.len() - tokens.len(), *replacement))
    })
}

/// Values may be binary, and matter only as the names of sequences and channels.
fn spelling<'t>(before: &[Token<'_>], token: &Token<'t>) -> &'t str {
    let text = str::from_utf8(token.text).ok();
    match (token.kind, before) {
        (Kind::String, [.., function, _]) if function.is_any("nextval setval pg_notify") => {
            text.unwrap_or("''")
        }
        (Kind::String, _) => " '' ",
        (Kind::Number, _) if !token.text[0].is_ascii_alphabetic() => " 1 ",
        _ => text.unwrap_or("''"),
    }
}

/// Number of joins that begin before the condition of the previous join, as in `a JOIN b JOIN c ON x ON y`.
fn nested_joins(outline: &[Token<'_>]) -> usize {
    let (mut count, mut lacks_condition, mut outer) = (0, false, Vec::new());
    for (previous, token) in outline.iter().zip(outline.iter().skip(1)) {
        if token.is("(") {
            outer.push(std::mem::take(&mut lacks_condition));
        } else if token.is(")") {
            lacks_condition = outer.pop().unwrap_or_default();
        } else if token.is("join") {
            count += usize::from(lacks_condition);
            lacks_condition = !previous.is_any("cross natural");
        } else if token.is_any("on using") && !previous.is_any(". as") {
            lacks_condition = false;
        }
    }
    count
}

/// An upper bound for the number of operators on a path from the root of the syntax tree to a leaf.
fn height(outline: &[Token<'_>]) -> usize {
    /// The text within one pair of brackets.
    #[derive(Default)]
    struct Level {
        /// The operators of the current item of a list, and the greatest height of its brackets.
        operators: usize,
        inner: usize,
        /// The greatest height of the earlier items.
        earlier: usize,
        /// Operators such as `UNION`, which join whole lists.
        joins: usize,
    }
    let total = |it: Level| it.joins + it.earlier.max(it.operators + it.inner);
    let (mut level, mut outer) = (Level::default(), Vec::new());
    for token in outline {
        match token.text {
            b"(" | b"[" => outer.push(std::mem::take(&mut level)),
            b")" | b"]" => {
                let inner = total(std::mem::replace(&mut level, outer.pop().unwrap_or_default()));
                (level.operators, level.inner) = (level.operators + 1, level.inner.max(inner));
            }
            b"," => {
                level.earlier = level.earlier.max(level.operators + level.inner);
                (level.operators, level.inner) = (0, 0);
            }
            b"." => {}
            _ if token.is_any("union intersect except minus join") => level.joins += 1,
            _ if token.kind == Kind::Symbol || token.is_any(OPERATORS) => level.operators += 1,
            _ => {}
        }
    }
    outer.into_iter().map(total).sum::<usize>() + total(level)
}

/// The keywords that add a level above the expression on their left.
const OPERATORS: &str = "and or xor not is isnull notnull in between like ilike similar rlike regexp match glob \
    div mod at collate overlaps member operator";
