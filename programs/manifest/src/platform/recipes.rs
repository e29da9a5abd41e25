//! The ready-made failovers.
//!
//! A replica that lags would lose acknowledged writes, and the test would blame the application. So the primary first
//! turns read-only, and then a standby starts with a copy of its disk, as with the shared storage of a managed database.

use std::time::Duration;

use stormglass_machine::NodeId;

use super::Step;
use crate::manifest::{Command, Node};

/// Time for which the name still leads to a read-only primary that has closed its connections. Pools connect again.
const STALE_NAME: Duration = Duration::from_secs(3);

/// Runs while the server is stopped, since only a standby refuses `BEGIN READ WRITE`. It later follows the new primary.
const POSTGRES_DEMOTE: &str = r#"cd "${1:-$PGDATA}"
add() { grep -qF "$2" $1 || { cp -p $1 $1.new; printf '\n%s\n' "$2" >>$1.new; sync $1.new; mv $1.new $1; }; }
[ ! -e pg_hba.conf ] || add pg_hba.conf "host replication all all trust"
add postgresql.auto.conf "primary_conninfo = 'host=$2 user=${POSTGRES_USER:-postgres}'"
rm -f postmaster.pid
: >standby.signal"#;
const POSTGRES_PROMOTE: &str = r#"cd "${1:-$PGDATA}"; rm -f standby.signal postmaster.pid"#;

/// The snapshot has the data of a server without a log.
const REDIS_DEMOTE: &str = r#"cli=$(command -v redis-cli || command -v valkey-cli || echo redis-cli) port=${1:-6379}
ask() { reply=$("$cli" -p "$port" "$@" 2>&1) || :; case $reply in OK*) ;; *) echo "$reply" >&2; exit 1; esac; }
[ -z "$3" ] || { export REDISCLI_AUTH="$3"; ask config set masterauth "$3"; }
ask replicaof "$2" "$port"
ask save"#;

/// MariaDB lacks `super_read_only`, and its `read_only` spares administrators. So new sessions also begin read-only.
const MYSQL_DEMOTE: &str = r#"cli=$(command -v mariadb || command -v mysql || echo mysql) socket=$1
export MYSQL_PWD="${MARIADB_ROOT_PASSWORD:-$MYSQL_ROOT_PASSWORD}"
ask() { "$cli" -u root ${socket:+"--socket=$socket"} -NB "$@"; }
state=$(ask -e 'select @@global.read_only, version()')
case $state in
1*) ;;
*MariaDB*)
    ids=$(ask -e "set global tx_read_only = 1;
        select id from information_schema.processlist where id <> connection_id() and host <> ''")
    for id in $ids; do ask -e "kill $id" || :; done
    ask -e 'set global read_only = 1';;
*) ask -e 'set global super_read_only = 1'
esac"#;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Recipe {
    Postgres,
    Mysql,
    Redis,
}

pub(crate) const RECIPES: [(&str, Recipe); 3] =
    [("postgres", Recipe::Postgres), ("mysql", Recipe::Mysql), ("redis", Recipe::Redis)];

/// The value of an option in the command of a server, as a word of a shell. If that command is a script, the word keeps
/// its variables and substitutions.
fn option(node: &Node, name: &str) -> String {
    let words = &node.run.words;
    let own = words.iter().enumerate().find_map(|(nth, word)| match word.strip_prefix(name)? {
        "" => words.get(nth + 1).map(String::as_str),
        rest => rest.strip_prefix('='),
    });
    let in_script = words.iter().find_map(|script| {
        let (before, rest) = script.split_once(name)?;
        before
            .ends_with(char::is_whitespace)
            .then_some(first_word(rest.strip_prefix(['=', ' '])?.trim_start()))
    });
    in_script
        .filter(|it| own.is_none() && !it.is_empty())
        .map_or_else(|| quoted(own.unwrap_or_default()), str::to_owned)
}

fn quoted(text: &str) -> String {
    shlex::try_quote(text).unwrap_or_default().into_owned()
}

/// The text up to the first separator outside of quotes and parentheses.
fn first_word(script: &str) -> &str {
    let words = script.match_indices([' ', '\t', '\n', ';', '&']).map(|(end, _)| &script[..end]);
    let is_whole = |it: &&str| {
        shlex::split(it).is_some() && it.matches("$(").count() <= it.matches(')').count()
    };
    { words }.find(is_whole).unwrap_or(script)
}

/// Adds a script to the inner commands of a node, and returns its position. Its arguments are words of a shell.
fn add(node: &mut Node, script: &str, arguments: &[&str]) -> Option<usize> {
    // An assignment keeps a word whole, even if it is empty or has spaces.
    let lines = arguments.iter().map(|word| format!("word={word}; set -- \"$@\" \"$word\"\n"));
    let script = String::from_iter(lines) + script;
    let words = ["sh", "-ec", &script, "failover"].map(str::to_owned).into();
    node.inner.push(Command { words, is_verbatim: true, ..node.run.clone() });
    Some(node.inner.len() - 1)
}

impl Recipe {
    /// Gives a primary and the standby after it their commands, and returns the steps.
    pub(crate) fn steps(
        self,
        node: NodeId,
        [primary, standby]: &mut [Node; 2],
        standby_host: &str,
    ) -> Result<Vec<Step>, String> {
        let next = NodeId(node.0 + 1);
        Ok(match self {
            Recipe::Postgres => {
                let data = Some(option(primary, "-D")).filter(|it| !it.contains('$'));
                let data = data.unwrap_or_else(|| quoted(""));
                if data == quoted("")
                    && !primary.env.iter().chain(&primary.secrets.0).any(|it| it.0 == "PGDATA")
                {
                    return Err(
                        "the data directory is unknown; set PGDATA in `env`, or -D in `run`"
                            .to_owned(),
                    );
                }
                vec![
                    Step::Demote {
                        node,
                        command: add(primary, POSTGRES_DEMOTE, &[&data, standby_host]),
                        restarts: true,
                    },
                    Step::Wait(STALE_NAME),
                    Step::HandOver { node, command: None },
                    Step::TakeOver {
                        node: next,
                        command: add(standby, POSTGRES_PROMOTE, &[&data]),
                    },
                ]
            }
            Recipe::Mysql => {
                let socket = option(primary, "--socket");
                let command = add(primary, MYSQL_DEMOTE, &[&socket]);
                vec![
                    Step::Demote { node, command, restarts: false },
                    Step::Wait(STALE_NAME),
                    // A restart may have made it writable again.
                    Step::HandOver { node, command },
                    Step::TakeOver { node: next, command: None },
                ]
            }
            Recipe::Redis => {
                let [port, password] = ["--port", "--requirepass"].map(|it| option(primary, it));
                let variables = [&port, &password].into_iter().flat_map(|it| it.split('$').skip(1));
                let mut names = variables.map(|it| it.trim_matches(['{', '}', '"']));
                if let Some(name) =
                    names.find(|it| primary.run.words.join(" ").contains(&format!(" {it}=")))
                {
                    return Err(format!(
                        "the failover cannot see the variable {name} of the script; set it in `env` or `env_file`"
                    ));
                }
                vec![
                    Step::HandOver {
                        node,
                        command: add(primary, REDIS_DEMOTE, &[&port, standby_host, &password]),
                    },
                    Step::TakeOver { node: next, command: None },
                ]
            }
        })
    }
}
