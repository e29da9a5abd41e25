//! The ready-made databases and brokers. The key `server` of a group stands for the keys in a file of this folder.

mod installed;

use std::path::Path;

use self::installed::word_for;
use crate::Error;
use crate::error::{excerpt, remedy};
use crate::tree::{Data, Origin, QUOTED, Syntax, Tree};

pub(crate) struct ReadyMade {
    /// The value of `server`.
    pub(crate) name: &'static str,
    /// Its package in Debian.
    package: &'static str,
    /// Its keys with their programs, which the keys have in angle brackets. The first recipe that is installed counts.
    recipes: &'static [(&'static str, &'static [&'static str])],
}

pub(crate) static POSTGRES: ReadyMade = ReadyMade {
    name: "postgres",
    package: "postgresql",
    recipes: &[(include_str!("postgres.toml"), &["initdb", "postgres"])],
};
pub(crate) static MYSQL: ReadyMade = ReadyMade {
    name: "mysql",
    package: "default-mysql-server",
    recipes: &[
        (include_str!("mysql.toml"), &["mysqld"]),
        (include_str!("mariadb.toml"), &["mariadb-install-db", "mariadbd"]),
    ],
};
pub(crate) static REDIS: ReadyMade = ReadyMade {
    name: "redis",
    package: "redis-server",
    recipes: &[(include_str!("redis.toml"), &["redis-check-aof", "redis-server"])],
};
pub(crate) static RABBITMQ: ReadyMade = ReadyMade {
    name: "rabbitmq",
    package: "rabbitmq-server",
    recipes: &[(include_str!("rabbitmq.toml"), &["rabbitmq-server"])],
};

impl ReadyMade {
    pub(crate) fn named(name: &str) -> Result<&'static ReadyMade, String> {
        let all = [&POSTGRES, &MYSQL, &REDIS, &RABBITMQ];
        all.into_iter().find(|it| it.name == name).ok_or_else(|| {
            let remedy = remedy(name, &all.map(|it| it.name));
            format!("there is no server `{}`; {remedy}", excerpt(name, QUOTED))
        })
    }

    /// Its keys in TOML, with the programs of this computer.
    pub(crate) fn recipe(&self) -> Result<String, String> {
        let filled = self.recipes.iter().find_map(|(keys, programs)| {
            programs.iter().try_fold((*keys).to_owned(), |keys, name| {
                Some(keys.replace(&format!("<{name}>"), &word_for(name)?))
            })
        });
        let ReadyMade { name, package, .. } = self;
        filled.ok_or_else(|| {
            format!("{name} is not on the PATH; install it, for example by `apt install {package}`")
        })
    }
}

/// Adds the keys of its server to each group that names one.
pub(crate) fn expand(tables: &mut Tree) -> Result<(), Error> {
    let Some(Data::Table(groups)) = tables.get_mut("nodes").map(|it| &mut it.data) else {
        return Ok(());
    };
    groups.iter_mut().try_for_each(|(_, group)| expand_group(group))
}

fn expand_group(group: &mut Tree) -> Result<(), Error> {
    let options = group.get("server_options");
    let Some(key) = group.get("server") else {
        let problem = "the group has no `server`; write the options into `run`";
        return options.map_or(Ok(()), |it| Err(it.error(problem)));
    };
    if let Some(other) = ["run", "image", "root"].iter().find_map(|it| group.get(it)) {
        return Err(other.error(
            "`server` runs the installed server with its own command; remove one of the two keys, \
             and give further options in `server_options`",
        ));
    }
    let recipe = ReadyMade::named(key.text()?).and_then(ReadyMade::recipe);
    let mut keys = Tree::of_toml(Path::new("server"), &recipe.map_err(|it| key.error(it))?)?;
    let line = options.unwrap_or(key).origin.line;
    relocate(&mut keys, Origin { line, syntax: Syntax::Toml, ..group.origin.clone() });
    if let (Some(options), Some(Data::Text(run))) =
        (options, keys.get_mut("run").map(|it| &mut it.data))
    {
        *run = format!("{run} {}", options.text()?);
    }
    // The group's own commands follow those of the server.
    if let Some(own) = group.get_mut("prepare").filter(|it| !it.is_list()) {
        *own = own.origin.with(Data::List(vec![own.clone()]));
    }
    // A condition of readiness is one value.
    if group.get("ready").is_some() {
        keys.take("ready");
    }
    keys.origin = group.origin.clone();
    keys.extend(group.clone());
    *group = keys;
    Ok(())
}

/// Gives a value and its parts a place in the user's file, to which their errors then point.
fn relocate(value: &mut Tree, origin: Origin) {
    match &mut value.data {
        Data::List(items) => items.iter_mut().for_each(|item| relocate(item, origin.clone())),
        Data::Table(entries) => {
            entries.iter_mut().for_each(|(key, it)| relocate(it, origin.below(key, origin.line)));
        }
        _ => {}
    }
    value.origin = origin;
}
