//! Tells from the first words of a statement how it affects its session.

use stormglass_machine::internal::hash_of;

use super::Dialect;
use super::functions::changes_nothing;
use super::tokens::{Kind, Token, Tokens};

/// The effect of a statement on its session. Each name is given by its hash.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Verb {
    /// It may use data, and is part of the current transaction.
    Data,
    /// It uses no data, as `SET` and an empty statement.
    Setting,
    Begin,
    /// A chained commit or rollback begins the next transaction.
    Commit {
        is_chained: bool,
    },
    Rollback {
        is_chained: bool,
    },
    Savepoint(u64),
    Release(u64),
    RollbackTo(u64),
    /// The first phase of a two-phase commit.
    PrepareTransaction(u64),
    CommitPrepared(u64),
    /// Prepares the statement that begins at a position of its text.
    Prepare(u64, usize),
    Execute(u64),
    /// Drops one prepared statement, or all.
    Deallocate(Option<u64>),
    /// `COPY FROM STDIN`.
    CopyIn,
    Autocommit(bool),
    /// MySQL commits before and after it, as for `CREATE TABLE`.
    Definition,
    LockTables,
    UnlockTables,
}

impl Verb {
    pub(super) fn of(mut tokens: Tokens<'_>, dialect: Dialect) -> Verb {
        let Some(first) = tokens.next().filter(|it| !it.is(";")) else { return Verb::Setting };
        let mut buffer = [0; 10];
        let Some(word) = buffer.get_mut(..first.text.len()) else { return Verb::Data };
        word.copy_from_slice(first.text);
        word.make_ascii_lowercase();
        match (&*word, dialect) {
            (b"begin", _) if !tokens.skip_any("not") => Verb::Begin,
            (b"start", _) if tokens.skip_any("transaction") => Verb::Begin,
            (b"commit", _) | (b"end", Dialect::Postgres) => commit(tokens),
            (b"rollback", _) | (b"abort", Dialect::Postgres) => rollback(tokens),
            (b"savepoint", _) => Verb::Savepoint(last_name(tokens)),
            (b"release", _) => Verb::Release(last_name(tokens)),
            (b"show", _) => Verb::Setting,
            (word, Dialect::Postgres) => of_postgres(word, tokens),
            (word, Dialect::MySql) => of_mysql(word, tokens),
        }
    }
}

fn of_postgres(word: &[u8], mut tokens: Tokens<'_>) -> Verb {
    match word {
        b"prepare" => prepare(tokens),
        b"execute" => Verb::Execute(tokens.next().map_or(0, name_of)),
        b"deallocate" | b"discard" if tokens.clone().any(|it| it.is("all")) => {
            Verb::Deallocate(None)
        }
        b"deallocate" => Verb::Deallocate(Some(last_name(tokens))),
        b"copy" if tokens.any(|it| it.is("from")) && tokens.skip_any("stdin") => Verb::CopyIn,
        b"set" | b"reset" | b"discard" | b"listen" | b"unlisten" | b"fetch" | b"move"
        | b"close" => Verb::Setting,
        b"vacuum" | b"analyze" | b"checkpoint" => Verb::Setting,
        _ => Verb::Data,
    }
}

fn of_mysql(word: &[u8], mut tokens: Tokens<'_>) -> Verb {
    match word {
        b"set" => set(tokens),
        b"xa" => xa(tokens),
        b"use" | b"describe" | b"desc" | b"prepare" | b"deallocate" => Verb::Setting,
        b"lock" => Verb::LockTables,
        b"unlock" => Verb::UnlockTables,
        b"create" | b"drop" if tokens.skip_any("temporary") => Verb::Data,
        b"create" | b"drop" | b"alter" | b"rename" | b"truncate" | b"grant" | b"revoke" => {
            Verb::Definition
        }
        b"analyze" | b"optimize" | b"repair" | b"flush" => Verb::Definition,
        _ => Verb::Data,
    }
}

/// The hash of a name as the server compares it. The extended protocol of PostgreSQL shares the names of statements.
fn name_of(token: Token<'_>) -> u64 {
    match token.kind {
        Kind::Word => hash_of(&token.text.to_ascii_lowercase()[..]),
        _ => hash_of(token.unquoted()),
    }
}

fn last_name(tokens: Tokens<'_>) -> u64 {
    tokens.take_while(|it| !it.is(";")).last().map_or(0, name_of)
}

fn is_chained(mut tokens: Tokens<'_>) -> bool {
    tokens.skip_any("and") && tokens.skip_any("chain")
}

fn commit(mut tokens: Tokens<'_>) -> Verb {
    if tokens.skip_any("prepared") {
        return Verb::CommitPrepared(last_name(tokens));
    }
    tokens.skip_any("work transaction");
    Verb::Commit { is_chained: is_chained(tokens) }
}

fn rollback(mut tokens: Tokens<'_>) -> Verb {
    tokens.skip_any("work transaction");
    match tokens.skip_any("to") {
        true => Verb::RollbackTo(last_name(tokens)),
        false => Verb::Rollback { is_chained: is_chained(tokens) },
    }
}

fn prepare(mut tokens: Tokens<'_>) -> Verb {
    let (Some(name), Some(next)) = (tokens.next(), tokens.peek()) else { return Verb::Data };
    if name.is("transaction") && next.kind == Kind::String {
        return Verb::PrepareTransaction(name_of(next));
    }
    tokens.find(|it| it.is("as")).map_or(Verb::Data, |it| Verb::Prepare(name_of(name), it.end()))
}

/// A `SET` of MySQL may change the whole server, run other code, or switch autocommit.
fn set(mut tokens: Tokens<'_>) -> Verb {
    if tokens.skip_any("statement password default") {
        return Verb::Data;
    }
    let mut verb = Verb::Setting;
    while let Some(token) = tokens.next() {
        let is_call = token.is_name() && tokens.peek().is_some_and(|next| next.is("("));
        let is_known = || changes_nothing(&String::from_utf8_lossy(token.text).to_lowercase());
        if token.is_any("global persist persist_only") || is_call && !is_known() {
            return Verb::Data;
        }
        if token.is("autocommit") && (tokens.skip_any(":") | tokens.skip_any("=")) {
            let value = tokens.next().map(|it| Token { text: it.unquoted(), ..it });
            verb = Verb::Autocommit(!value.is_some_and(|it| it.is_any("0 off false")));
        }
    }
    verb
}

fn xa(mut tokens: Tokens<'_>) -> Verb {
    let (Some(action), name) = (tokens.next(), tokens.next().map_or(0, name_of)) else {
        return Verb::Data;
    };
    match &action.text.to_ascii_lowercase()[..] {
        b"start" | b"begin" => Verb::Begin,
        b"prepare" => Verb::PrepareTransaction(name),
        b"commit" if tokens.any(|it| it.is("phase")) => Verb::Commit { is_chained: false },
        b"commit" => Verb::CommitPrepared(name),
        b"rollback" => Verb::Rollback { is_chained: false },
        _ => Verb::Setting,
    }
}
