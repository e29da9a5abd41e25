//! The processes of projects in Ruby, Perl, PHP and Go, from the layouts of their frameworks.

use super::process::{Build, Process, Role, has_word, names_worker};
use super::repository::Repository;
use super::scripts::PROCFILE;

const RAILS: &str = "config/application.rb";
const RAILS_SEEDS: &str = "db/seeds.rb";
const RAILS_SCHEMAS: [&str; 2] = ["db/schema.rb", "db/structure.sql"];
/// The tasks that may load the seed data.
const RAILS_SEEDING: [&str; 4] = ["db:seed", "db:setup", "db:reset", "db:prepare"];
/// Each start empties `/dev/shm`, so the file with the process id is never stale.
const RAILS_SERVER: &str = "bundle exec rails server -b 0.0.0.0 -p $PORT --pid /dev/shm/rails.pid";
/// Gems for background jobs, with the commands of their workers.
const RAILS_WORKERS: [(&str, &str); 3] = [
    ("sidekiq", "sidekiq"),
    ("good_job", "good_job start"),
    ("delayed_job_active_record", "rails jobs:work"),
];

/// The files that describe an application of Rack or PSGI, with the commands that serve them.
const INTERFACES: [(&str, &str); 2] =
    [("config.ru", "rackup -o 0.0.0.0 -p $PORT"), ("app.psgi", "plackup --listen 0.0.0.0:$PORT")];

/// A node lacks the folder in which Debian's PHP keeps its sessions.
const PHP: &str = "php -d opcache.enable_cli=1 -d variables_order=EGPCS -d session.save_path=/tmp";
/// The usual document roots of PHP.
const ROOTS: [&str; 6] = ["public", "web", "public_html", "htdocs", "www", "."];

pub(super) fn processes(repository: &Repository, has_sql_server: bool) -> Vec<Process> {
    let mut all = Vec::new();
    let mut add = |folder: &str, found: Vec<Process>| {
        let place = |it: Process| Process {
            source: format!("{folder}{}", it.source),
            folder: folder.to_owned(),
            ..it
        };
        all.extend(found.into_iter().map(place));
    };
    if let Some(folder) = repository.folders_with(RAILS).next() {
        add(folder, of_rails(repository, folder, has_sql_server));
    }
    for (file, command) in
        INTERFACES.into_iter().filter(|it| repository.has(it.0) && !repository.has(RAILS))
    {
        let bundle =
            if file == "config.ru" && repository.has("Gemfile") { "bundle exec " } else { "" };
        add("", vec![Process::new(Role::Web, &format!("{bundle}{command}"), file)]);
    }
    let mut php = [""].into_iter().chain(repository.folders_with("composer.json"));
    if let Some(folder) = repository.folders_with("artisan").next() {
        add(folder, of_laravel(repository, folder));
    } else if let Some((folder, web)) = php.find_map(|it| Some((it, php_server(repository, it)?))) {
        add(folder, vec![web]);
    }
    if let Some(folder) = repository.folders_with("go.mod").next() {
        add(folder, of_go(repository, folder));
    }
    all
}

/// The lines of a file that are no comments.
fn code(repository: &Repository, folder: &str, file: &str) -> String {
    let text = repository.read(&format!("{folder}{file}"));
    text.split_inclusive('\n').filter(|it| !it.trim_start().starts_with(['#', '/', '*'])).collect()
}

fn of_rails(repository: &Repository, folder: &str, has_sql_server: bool) -> Vec<Process> {
    let mut all = vec![Process::new(Role::Web, RAILS_SERVER, RAILS)];
    let procfile = repository.read(&format!("{folder}{PROCFILE}"));
    let has_seeds = !code(repository, folder, RAILS_SEEDS).trim().is_empty()
        && !RAILS_SEEDING.iter().any(|task| procfile.contains(task));
    if has_seeds && has_sql_server {
        // The server has an empty database, which `db:prepare` seeds only from Rails 7.1 on. Seeds may fail if they run twice.
        let has_schema = RAILS_SCHEMAS.iter().any(|it| repository.has(&format!("{folder}{it}")));
        let tasks = if has_schema { "db:schema:load db:migrate" } else { "db:migrate" };
        all.push(Process::new(
            Role::Migration,
            &format!("bundle exec rails db:create {tasks}"),
            RAILS,
        ));
        all.push(Process::new(Role::Seed, "bundle exec rails db:seed", RAILS_SEEDS));
    } else if repository.folder.join(folder).join("db").is_dir() {
        // It also loads the seed data into a new file of SQLite.
        all.push(Process::new(Role::Migration, "bundle exec rails db:prepare", RAILS));
    }
    let gems = code(repository, folder, "Gemfile");
    for (gem, command) in RAILS_WORKERS {
        if gems.split(['"', '\'']).any(|it| it == gem) {
            let worker = Process::new(Role::Worker, &format!("bundle exec {command}"), "Gemfile");
            all.push(Process { mark: command.to_owned(), ..worker });
        }
    }
    all
}

/// The server that is built into PHP. Unlike `artisan serve`, it passes all variables on.
fn php_server(repository: &Repository, folder: &str) -> Option<Process> {
    let root = ROOTS.iter().find(|it| repository.has(&format!("{folder}{it}/index.php")))?;
    let line = format!("{PHP} -S 0.0.0.0:$PORT -t {root}");
    Some(Process {
        variables: vec![("PHP_CLI_SERVER_WORKERS", "4".to_owned())],
        has_local_sessions: true,
        ..Process::new(Role::Web, &line, format!("{root}/index.php").trim_start_matches("./"))
    })
}

fn of_laravel(repository: &Repository, folder: &str) -> Vec<Process> {
    let settings = repository.variables(folder);
    let is_shared = |name: &str| {
        settings.get(name).is_some_and(|it| ["database", "redis", "cookie"].contains(&&**it))
    };
    let artisan = |role, command: &str| Process {
        mark: command.to_owned(),
        ..Process::new(role, &format!("php artisan {command}"), "artisan")
    };
    let mut all = vec![artisan(Role::Migration, "migrate --force")];
    if repository.has(&format!("{folder}database/seeders/DatabaseSeeder.php")) {
        all.push(artisan(Role::Seed, "db:seed --force"));
    }
    let has_local_sessions = !is_shared("SESSION_DRIVER");
    all.extend(php_server(repository, folder).map(|it| Process { has_local_sessions, ..it }));
    if is_shared("QUEUE_CONNECTION") {
        all.push(artisan(Role::Worker, "queue:work"));
    }
    if code(repository, folder, "routes/console.php").contains("Schedule::")
        || code(repository, folder, "app/Console/Kernel.php").contains("$schedule->")
    {
        all.push(artisan(Role::Other, "schedule:work").named("scheduler"));
    }
    all
}

/// The main packages of a module. The user builds them, since a compiler in a node would run at each start.
fn of_go(repository: &Repository, folder: &str) -> Vec<Process> {
    let files = repository.files.iter().filter_map(|it| it.strip_prefix(folder));
    let files = files.filter(|it| it.ends_with(".go"));
    let texts = files.map(|file| (file, repository.read(&format!("{folder}{file}"))));
    let mains = Vec::from_iter(
        texts.filter(|(_, text)| text.contains("\nfunc main()") && !text.contains("build ignore")),
    );
    Vec::from_iter(mains.iter().filter_map(|(file, text)| {
        let package = file.rsplit_once('/').map_or("", |it| it.0);
        let name = package.rsplit('/').next().filter(|it| !it.is_empty()).unwrap_or("app");
        let role = match name {
            "migrate" => Role::Migration,
            "seed" => Role::Seed,
            _ if names_worker(name) => Role::Worker,
            _ if has_word(name, &["app", "api", "server", "web"]) => Role::Web,
            _ if mains.len() == 1 || text.contains("ListenAndServe") => Role::Web,
            _ => return None,
        };
        let product = format!("bin/{name}");
        let (process, command) =
            (Process::new(role, &product, file), format!("go build -o {product} ./{package}"));
        Some(Process { build: Some(Build { product, command }), ..process })
    }))
}
