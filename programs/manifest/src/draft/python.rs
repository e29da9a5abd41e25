//! The processes that code in Python suggests.

use std::collections::BTreeSet;

use super::process::{Process, Role, has_word, names_worker};
use super::repository::Repository;

/// A constructor, with the command for its result. `{}` stands for the module, and then for the variable.
type Constructor = (&'static str, Role, &'static str);

static CONSTRUCTORS: [Constructor; 8] = [
    ("FastAPI", Role::Web, UVICORN),
    ("Starlette", Role::Web, UVICORN),
    ("Litestar", Role::Web, UVICORN),
    ("Flask", Role::Web, "flask --app {}:{} run"),
    (DJANGO, Role::Web, "gunicorn {}:{} --bind 0.0.0.0:$PORT"),
    ("Celery", Role::Worker, CELERY),
    ("RedisHuey", Role::Worker, "huey_consumer {}.{}"),
    ("PriorityRedisHuey", Role::Worker, "huey_consumer {}.{}"),
];
const DJANGO: &str = "get_wsgi_application";
const UVICORN: &str = "uvicorn {}:{}";
const CELERY: &str = "celery -A {}:{} worker --concurrency 1 --loglevel info";

/// Applications of Django, with the commands of `manage.py` that start their workers.
const DJANGO_WORKERS: [(&str, &str); 4] = [
    ("django_rq", "rqworker"),
    ("django_q", "qcluster"),
    ("django_dramatiq", "rundramatiq"),
    ("huey.contrib.djhuey", "run_huey"),
];

/// The names of scripts and commands that add the first data.
const SEEDS: [&str; 5] = ["seed", "seed_db", "seed_data", "seeddb", "initial_data"];

/// The files at the top of a project.
const TOPS: [&str; 5] = ["manage.py", "pyproject.toml", "requirements.txt", "setup.py", "Pipfile"];

struct Module<'r> {
    file: &'r str,
    /// The folder of its project.
    top: &'r str,
    is_in_src: bool,
    name: String,
    code: String,
}

impl<'r> Module<'r> {
    fn read(repository: &Repository, file: &'r str) -> Option<Module<'r>> {
        let path = file.strip_suffix(".py")?;
        let mut folders = path.rmatch_indices('/').map(|(at, _)| &path[..=at]);
        let top = folders
            .find(|top| TOPS.iter().any(|it| repository.has(&format!("{top}{it}"))))
            .unwrap_or_default();
        let path = &path[top.len()..];
        let in_src =
            path.strip_prefix("src/").filter(|_| !repository.has(&format!("{top}src/__init__.py")));
        let name = in_src.unwrap_or(path).trim_end_matches("/__init__").replace('/', ".");
        let text = repository.read(file);
        let code =
            text.split_inclusive('\n').filter(|it| !it.trim_start().starts_with('#')).collect();
        Some(Module { file, top, is_in_src: in_src.is_some(), name, code })
    }

    fn process(&self, role: Role, line: &str) -> Process {
        let is_specific = |word: &&str| !["python3", "-m", "manage.py"].contains(word);
        Process {
            folder: self.top.to_owned(),
            variables: Vec::from_iter(self.is_in_src.then(|| ("PYTHONPATH", "src".to_owned()))),
            mark: line.split(' ').find(is_specific).unwrap_or(line).to_owned(),
            ..Process::new(role, line, self.file)
        }
    }

    fn process_of(&self, variable: &str, role: Role, command: &str) -> Process {
        self.process(role, &command.replacen("{}", &self.name, 1).replacen("{}", variable, 1))
    }

    fn has_line(&self, start: &str) -> bool {
        self.code.lines().any(|line| line.starts_with(start))
    }

    /// True if it has a loop that pauses, and ends at a signal.
    fn runs_until_stopped(&self) -> bool {
        ["while ", "sleep(", "SIGTERM"].iter().all(|part| self.code.contains(part))
    }

    fn uses_rq(&self) -> bool {
        self.code.lines().map(str::trim_start).any(|line| {
            (line.starts_with("import ") || line.starts_with("from ")) && has_word(line, &["rq"])
        })
    }

    /// The global variables, with the first lines of their values.
    fn variables(&self) -> impl Iterator<Item = (&str, &str)> {
        self.code.lines().filter_map(|line| {
            let (name, value) = line.split_once('=')?;
            let name = name.split(':').next()?.trim_end();
            let is_plain = name.chars().all(|it| it.is_alphanumeric() || it == '_');
            (is_plain && !name.is_empty()).then_some((name, value.trim()))
        })
    }

    /// The global functions that call a constructor.
    fn factories(&self) -> impl Iterator<Item = (&str, &'static Constructor)> {
        let mut function = None;
        self.code.lines().filter_map(move |line| {
            if line.starts_with(char::is_alphabetic) {
                function = line.strip_prefix("def ").and_then(called);
            }
            let constructor = constructor(called(line)?)?;
            Some((function.take()?, constructor))
        })
    }
}

/// The name before the first parenthesis.
fn called(code: &str) -> Option<&str> {
    code.split_once('(')?.0.rsplit(['.', ' ', '=']).next()
}

fn constructor(name: &str) -> Option<&'static Constructor> {
    CONSTRUCTORS.iter().find(|it| it.0 == name)
}

pub(super) fn processes(repository: &Repository) -> Vec<Process> {
    let modules =
        Vec::from_iter(repository.files.iter().filter_map(|it| Module::read(repository, it)));
    let mut all = of_django(&modules);
    let has_django = !all.is_empty();
    for folder in repository.folders_with("alembic.ini") {
        let process =
            Process::new(Role::Migration, "alembic upgrade head", &format!("{folder}alembic.ini"));
        all.push(Process { folder: folder.to_owned(), ..process });
    }
    let seed = modules.iter().find(|it| {
        it.name.rsplit('.').next().is_some_and(|name| SEEDS.contains(&name))
            && it.has_line("if __name__")
    });
    all.extend(seed.map(|it| it.process(Role::Seed, &format!("python3 -m {}", it.name))));
    all.extend(of_constructors(&modules, has_django));
    for worker in workers(&modules) {
        let is_same = |it: &Process| {
            it.role == Role::Worker
                && (it.source == worker.source || it.mark.contains(&worker.mark))
        };
        if !all.iter().any(is_same) {
            all.push(worker);
        }
    }
    all
}

fn of_django(modules: &[Module]) -> Vec<Process> {
    let mut all = Vec::new();
    for manage in modules.iter().filter(|it| it.name == "manage" && it.code.contains("django")) {
        let mut add = |role, command: &str| {
            all.push(manage.process(role, &format!("python3 manage.py {command}")))
        };
        add(Role::Migration, "migrate");
        add(Role::Web, "runserver --noreload");
        let own = || modules.iter().filter(|it| it.top == manage.top);
        for (name, command) in DJANGO_WORKERS {
            if own().any(|it| it.code.split(['"', '\'']).any(|text| text == name)) {
                let queues =
                    (name == "django_rq").then(|| format!(" {} --with-scheduler", queues(modules)));
                add(Role::Worker, &format!("{command}{}", queues.unwrap_or_default()));
            }
        }
        for module in own() {
            let Some((_, command)) = module.name.split_once(".management.commands.") else {
                continue;
            };
            if names_worker(command) || module.runs_until_stopped() {
                add(Role::Worker, command);
            } else if SEEDS.contains(&command) {
                add(Role::Seed, command);
            }
        }
    }
    all
}

fn of_constructors(modules: &[Module], has_django: bool) -> Vec<Process> {
    let factories = Vec::from_iter(modules.iter().flat_map(Module::factories));
    let has_schedule = modules.iter().any(|it| it.code.to_lowercase().contains("beat_schedule"));
    let (mut all, mut used) = (Vec::new(), Vec::new());
    for module in modules {
        for (variable, value) in module.variables() {
            let is_extension = value.contains(".extensions[") && has_word(value, &["celery"]);
            let Some(name) = is_extension.then_some("Celery").or(called(value)) else { continue };
            let found =
                constructor(name).or(factories.iter().find(|it| it.0 == name).map(|it| it.1));
            let Some(&(_, role, command)) = found.filter(|it| !has_django || it.0 != DJANGO) else {
                continue;
            };
            used.push(name);
            all.push(module.process_of(variable, role, command));
            if command == CELERY && has_schedule {
                let beat = module.process_of(variable, Role::Other, "celery -A {}:{} beat");
                all.push(Process { mark: "beat".to_owned(), ..beat.named("beat") });
            }
        }
    }
    for module in modules {
        for (name, &(class, role, command)) in module.factories() {
            if !used.contains(&name) && role == Role::Web && class != DJANGO {
                let option = if command == UVICORN { " --factory" } else { "" };
                all.push(module.process_of(name, role, &format!("{command}{option}")));
            }
        }
    }
    all
}

/// The workers that have no constructor.
fn workers(modules: &[Module]) -> Vec<Process> {
    let mut all = Vec::new();
    let mut add = |module: &Module, line: String| all.push(module.process(Role::Worker, &line));
    let actors = Vec::from_iter(
        modules.iter().filter(|it| it.has_line("@dramatiq.actor") || it.has_line("@actor")),
    );
    if let Some(first) = actors.first() {
        let names = Vec::from_iter(actors.iter().map(|it| &*it.name)).join(" ");
        add(first, format!("dramatiq {names} --processes 1 --threads 2"));
    }
    let mut serves_rq = false;
    for module in modules {
        let is_of_rq = module.uses_rq() && module.code.contains(".work(");
        let is_script = ["if __name__", "while ", "with ", "asyncio.run(", "main("]
            .iter()
            .any(|it| module.has_line(it));
        if module.has_line("class WorkerSettings") {
            add(module, format!("arq {}.WorkerSettings", module.name));
        } else if is_script && (is_of_rq || names_worker(&module.name)) {
            add(module, format!("python3 -m {}", module.name));
            serves_rq |= is_of_rq;
        }
    }
    if let Some(module) = modules.iter().find(|it| !serves_rq && it.uses_rq()) {
        add(module, format!("rq worker {} --with-scheduler --url $REDIS_URL", queues(modules)));
    }
    all
}

/// The names of the queues of RQ, with spaces between them.
fn queues(modules: &[Module]) -> String {
    let settings = modules.iter().filter_map(|it| it.code.split_once("RQ_QUEUES = {"));
    let mut names = BTreeSet::from_iter(settings.flat_map(|(_, rest)| keys(rest)));
    if names.is_empty() {
        names.insert("default");
        let constant = |name| modules.iter().flat_map(Module::variables).find(|it| it.0 == name);
        for module in modules.iter().filter(|it| it.uses_rq()) {
            for call in ["Queue(", "get_queue(", "@job("]
                .iter()
                .flat_map(|it| module.code.split(it).skip(1))
            {
                let arguments = call.split(')').next().unwrap_or(call);
                let name = arguments.split_once("name=").map_or(arguments, |it| it.1);
                let name = name.split(',').next().unwrap_or(name).trim();
                names.extend(
                    literal(name).or_else(|| literal(constant(name.rsplit('.').next()?)?.1)),
                );
            }
        }
    }
    Vec::from_iter(names).join(" ")
}

/// The keys of a dict, from the code after its opening brace.
fn keys(code: &str) -> Vec<&str> {
    let (mut keys, mut depth) = (Vec::from_iter(literal(code)), 0);
    for (at, letter) in code.char_indices() {
        match (letter, depth) {
            ('}' | ')' | ']', 0) => break,
            ('{' | '(' | '[', _) => depth += 1,
            ('}' | ')' | ']', _) => depth -= 1,
            (',', 0) => keys.extend(literal(&code[at + 1..])),
            _ => {}
        }
    }
    keys
}

/// The string with which the code begins, if a shell takes it as one word.
fn literal(code: &str) -> Option<&str> {
    let (text, _) = code.trim_start().strip_prefix(['"', '\''])?.split_once(['"', '\''])?;
    text.chars().all(|it| it.is_alphanumeric() || "_-.:".contains(it)).then_some(text)
}
