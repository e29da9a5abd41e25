//! The ready-made databases and brokers. The key `server` of a group stands for the keys in a file of this folder.

mod installed;
mod replicas;

use std::path::Path;

use self::installed::word_for;
use self::replicas::Part;
pub(crate) use self::replicas::primaries;
use crate::Error;
use crate::error::{excerpt, remedy};
use crate::tree::{Data, Origin, QUOTED, Syntax, Tree};

pub(crate) struct ReadyMade {
    /// The value of `server`.
    pub(crate) name: &'static str,
    /// A command that installs it.
    install: &'static str,
    /// The first recipe that is installed counts.
    recipes: &'static [Recipe],
}

struct Recipe {
    keys: Keys,
    /// The tables `primary` and `replica`. Each extends the keys, or replaces them if it has a `run`.
    replication: Option<Keys>,
}

/// Keys in TOML, and the programs that they have in angle brackets.
struct Keys(&'static str, &'static [&'static str]);

pub(crate) static POSTGRES: ReadyMade = ReadyMade {
    name: "postgres",
    install: "apt install postgresql",
    recipes: &[Recipe {
        keys: Keys(include_str!("postgres.toml"), &["initdb", "postgres"]),
        replication: Some(Keys(
            include_str!("postgres-replication.toml"),
            &["pg_basebackup", "postgres"],
        )),
    }],
};
pub(crate) static MYSQL: ReadyMade = ReadyMade {
    name: "mysql",
    install: "apt install default-mysql-server",
    recipes: &[
        Recipe {
            keys: Keys(include_str!("mysql.toml"), &["mysqld"]),
            replication: Some(Keys(include_str!("mysql-replication.toml"), &["mysql"])),
        },
        Recipe {
            keys: Keys(include_str!("mariadb.toml"), &["mariadb-install-db", "mariadbd"]),
            replication: Some(Keys(include_str!("mariadb-replication.toml"), &["mariadb"])),
        },
    ],
};
pub(crate) static MONGODB: ReadyMade = ReadyMade {
    name: "mongodb",
    install: "conda install -c conda-forge mongodb",
    recipes: &[Recipe { keys: Keys(include_str!("mongodb.toml"), &["mongod"]), replication: None }],
};
pub(crate) static REDIS: ReadyMade = ReadyMade {
    name: "redis",
    install: "apt install redis-server",
    recipes: &[Recipe {
        keys: Keys(include_str!("redis.toml"), &["redis-check-aof", "redis-server"]),
        replication: None,
    }],
};
pub(crate) static RABBITMQ: ReadyMade = ReadyMade {
    name: "rabbitmq",
    install: "apt install rabbitmq-server",
    recipes: &[Recipe {
        keys: Keys(include_str!("rabbitmq.toml"), &["rabbitmq-server"]),
        replication: None,
    }],
};

impl Keys {
    /// The keys with the programs of this computer, or the name of a missing program.
    fn filled(&self) -> Result<String, &'static str> {
        self.1.iter().try_fold(self.0.to_owned(), |keys, name| {
            Ok(keys.replace(&format!("<{name}>"), &word_for(name).ok_or(*name)?))
        })
    }
}

impl ReadyMade {
    pub(crate) fn named(name: &str) -> Result<&'static ReadyMade, String> {
        let all = [&POSTGRES, &MYSQL, &MONGODB, &REDIS, &RABBITMQ];
        all.into_iter().find(|it| it.name == name).ok_or_else(|| {
            let remedy = remedy(name, &all.map(|it| it.name));
            format!("there is no server `{}`; {remedy}", excerpt(name, QUOTED))
        })
    }

    pub(crate) fn check_installed(&self) -> Result<(), String> {
        self.recipe().map(drop)
    }

    /// The installed recipe, with its filled keys.
    fn recipe(&self) -> Result<(&Recipe, String), String> {
        let filled = self.recipes.iter().find_map(|it| Some((it, it.keys.filled().ok()?)));
        let ReadyMade { name, install, .. } = self;
        filled.ok_or_else(|| {
            format!("{name} is not on the PATH; install it, for example by `{install}`")
        })
    }
}

/// The keys for which the value of `server` stands.
fn keys_of(server: &Tree, part: Option<&Part>) -> Result<Tree, Error> {
    let parse = |text: &str| Tree::of_toml(Path::new("server"), text);
    let found = ReadyMade::named(server.text()?).and_then(ReadyMade::recipe);
    let (recipe, text) = found.map_err(|it| server.error(it))?;
    let mut keys = parse(&text)?;
    let Some((replication, part)) = recipe.replication.as_ref().zip(part) else { return Ok(keys) };
    let text = replication.filled().map_err(|program| {
        server.error(format!("a replica needs {program}, which is not on the PATH; install it"))
    })?;
    let further = match part {
        Part::Primary => parse(&text)?.take("primary"),
        Part::Replica { primary, id } => {
            parse(&text.replace("<primary>", primary).replace("<id>", id))?.take("replica")
        }
    };
    let mut further = further.expect("the file has both tables");
    if further.get("run").is_some() {
        return Ok(further);
    }
    add_options(&mut keys, further.take("server_options").as_ref())?;
    keys.extend(further);
    Ok(keys)
}

fn add_options(keys: &mut Tree, options: Option<&Tree>) -> Result<(), Error> {
    if let (Some(options), Some(Data::Text(run))) =
        (options, keys.get_mut("run").map(|it| &mut it.data))
    {
        *run = format!("{run} {}", options.text()?);
    }
    Ok(())
}

/// Adds the keys of its server to each group that names one.
pub(crate) fn expand(tables: &mut Tree) -> Result<(), Error> {
    let Some(Data::Table(groups)) = tables.get_mut("nodes").map(|it| &mut it.data) else {
        return Ok(());
    };
    let parts = replicas::connect(groups)?;
    groups.iter_mut().enumerate().try_for_each(|(nth, (_, it))| expand_group(it, parts.get(&nth)))
}

fn expand_group(group: &mut Tree, part: Option<&Part>) -> Result<(), Error> {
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
    let mut keys = keys_of(key, part)?;
    let line = options.unwrap_or(key).origin.line;
    relocate(&mut keys, Origin { line, syntax: Syntax::Toml, ..group.origin.clone() });
    add_options(&mut keys, options)?;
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
