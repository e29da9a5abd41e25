//! The first manifest of an existing repository.

use stormglass_manifest::internal::{Draft, draft};

use crate::Project;

/// A repository that a script has filled, with its draft. Also returns the text of that.
fn drafted(script: &str, servers: &[&str]) -> (Project, String) {
    let project = Project::new("").after(script);
    let servers = Vec::from_iter(servers.iter().map(|name| (*name).to_owned()));
    let text = draft(project.0.path(), &servers).expect("the servers are installed").text;
    (project.with("stormglass.toml", &text), text)
}

#[test]
fn a_draft_has_the_commands_of_its_repository() {
    for (script, expected) in [
        ("", &["sleep infinity"][..]),
        ("mkdir 'a.x;y'; echo 'app = FastAPI()' >'a.x;y/main.py'", &["sleep infinity"]),
        ("echo 'web: a $PORT $PORTAL' >Procfile", &["sh -c 'a 8000 $PORTAL'"]),
        ("echo 'from rq import Queue' >jobs.py", &["sh -c 'rq worker"]),
        ("echo '@dramatiq.actor()' >jobs.py", &["dramatiq jobs"]),
        ("echo 'queue = RedisHuey()' >jobs.py", &["huey_consumer jobs.queue"]),
        ("echo '[1' >package.json; mkdir Procfile", &["sleep infinity"]),
        (
            "echo django >manage.py; mkdir shop; echo 'app = Celery()' >shop/__init__.py; touch server.js .env",
            &[
                "python3 manage.py migrate",
                "python3 manage.py runserver",
                "celery -A shop:app worker",
            ],
        ),
        (
            "mkdir -p venv/bin src/shop tests; touch venv/bin/uvicorn venv/pyvenv.cfg
            echo 'api: FastAPI = fastapi.FastAPI(' >src/shop/main.py
            echo 'other = Celery()' | tee tests/a.py >venv/a.py",
            &["venv/bin/uvicorn shop.main:api --host 0.0.0.0 --port 8000"],
        ),
        (
            r#"mkdir -p node_modules/.bin; touch node_modules/.bin/tsx
            echo '{"scripts": {"start": "tsx api.ts", "worker": "A=1 node w.js"}}' >package.json"#,
            &["node_modules/.bin/tsx api.ts", "npm run worker"],
        ),
        (
            r"printf '# a: b\r\nclient: a && b\r\nweb: puma -p 81\r\nrelease: c $PORT' >Procfile",
            &["c 81", "puma -p 81", "sh -c 'a && b'"],
        ),
    ] {
        let (project, text) = drafted(script, &[]);
        project.open().expect(&text);
        let commands =
            Vec::from_iter(text.lines().filter_map(|line| line.strip_prefix("run = \"")));
        assert_eq!(commands.len(), expected.len(), "{text}");
        assert!(commands.iter().zip(expected).all(|(it, start)| it.starts_with(start)), "{text}");
    }
}

/// The notes and the text of a valid draft. Each file is its name, a space and its content.
pub(crate) fn draft_of(files: &[&str]) -> String {
    let project = Project::new("");
    for (name, content) in files.iter().filter_map(|it| it.split_once(' ')) {
        let file = project.0.path().join(name);
        std::fs::create_dir_all(file.parent().expect("it has a folder")).expect("it is writable");
        std::fs::write(file, content).expect("it is writable");
    }
    let Draft { text, notes, .. } =
        draft(project.0.path(), &[]).expect("it has no servers to find");
    project.with("stormglass.toml", &text).open().expect(&text);
    format!("{}\n{text}", notes.join("\n"))
}

#[test]
fn each_process_is_found_once() {
    const WEB: &str = "Procfile web: npm start";
    const CELERY: &str = "t.py app = Celery('x')";
    const SCRIPT: &str =
        r#"package.json {"scripts": {"worker:email": "node w.js", "build:worker": "tsc"}}"#;
    const DJANGO: &str = "backend/manage.py django";
    const FACTORY: &str = "a/__init__.py def create_app():\n  app = Flask(__name__)";
    const QUEUES: &str =
        "backend/s.py A = ['django_rq']\nRQ_QUEUES = {'a': {'DB': 0, 'URL': u}, 'b': c}";
    for (files, nodes, part) in [
        (&[WEB, CELERY][..], "web worker", "found worker in t.py: celery -A t:app worker"),
        (&[WEB, SCRIPT], "web worker-email", "node w.js"),
        (&["Procfile a: npm run worker:email\nworker.high : b"], "a worker-high", "\"b\""),
        (&["Procfile worker: npm run worker:email", SCRIPT], "worker", "npm run"),
        (&["Procfile jobs: celery -A t worker", CELERY], "jobs", "found jobs"),
        (&["Procfile beat: celery -A t beat", CELERY], "worker beat", "t:app worker"),
        (&["Procfile api: gunicorn a --workers 2", FACTORY], "api", "http://api:8000"),
        (&["w.py import rq\nif __name__:\n  rq.Worker(q).work()"], "worker", "python3 -m w"),
        (
            &["a.py import rq\nB = 'b'\nrq.Queue('a')\nrq.Queue(name=B)"],
            "worker",
            "worker a b default -",
        ),
        (
            &[DJANGO, QUEUES, "backend/t.py import django_rq"],
            "migrate web worker",
            "rqworker a b -",
        ),
        (
            &[DJANGO, "backend/wsgi.py a = get_wsgi_application()"],
            "migrate web",
            "/project/backend",
        ),
        (&["a.py def make(app):\n  return Celery()", "b.py c = make(app)"], "worker", "-A b:c"),
        (
            &["a.py c = app.extensions['celery']\nc.conf.beat_schedule = s"],
            "worker beat",
            "a:c beat",
        ),
        (&[FACTORY], "web", "--app a:create_app run"),
        (&[FACTORY, "wsgi.py app = create_app()"], "web", "--app wsgi:app run"),
        (&["src/a/b/c/d.py def e():\n  return FastAPI()"], "web", "a.b.c.d:e --factory"),
        (&["a.py @dramatiq.actor", "b.py @dramatiq.actor"], "worker", "dramatiq a b "),
        (
            &[r#"apps/my-worker/package.json {"scripts": {"start": "bin/w"}}"#],
            "worker",
            "apps/my-worker/bin/w",
        ),
    ] {
        let text = draft_of(files);
        let names = text.lines().filter_map(|it| it.strip_prefix("[nodes.")?.strip_suffix(']'));
        assert_eq!(Vec::from_iter(names).join(" "), nodes, "{text}");
        assert!(text.contains(part) && !text.contains("left out"), "{part}: {text}");
    }
}

#[test]
fn a_missing_or_doubtful_process_gets_a_note_and_a_comment() {
    for (files, note, node) in [
        (&["a.py app = Flask()"][..], "found no worker", "worker"),
        (&["a.py app = Celery()"], "found no web server", "web"),
        (&["a.py app = Flask()", "b.py app = FastAPI()"], "left out `uvicorn b:app", "web2"),
        (&["Procfile worker: sh w", "a.py app = Celery()"], "left out `celery", "worker2"),
    ] {
        let text = draft_of(files);
        assert!(
            text.contains(note) && text.contains(&format!("\n# [nodes.{node}]\n# run")),
            "{text}"
        );
    }
}

#[test]
fn clients_reach_the_web_server_at_its_port() {
    for (line, command, port) in [
        ("npm start", "npm start", 4000),
        ("node fixed.js", "node fixed.js", 4001),
        ("gunicorn a -b 127.0.0.1:5000", "gunicorn a -b 0.0.0.0:5000", 5000),
        ("gunicorn --bind='localhost:81' a", "gunicorn --bind='0.0.0.0:81' a", 81),
        ("gunicorn -b unix:/run/a a", "gunicorn -b 0.0.0.0:8000 a", 8000),
        ("uvicorn a:b --port=82", "uvicorn a:b --port=82 --host 0.0.0.0", 82),
        ("flask run # the site", "flask run --host 0.0.0.0 --port 8000", 8000),
        ("./manage.py runserver 83", "./manage.py runserver 0.0.0.0:83", 83),
        ("psql -h localhost -p 5432 && a", "sh -c 'psql -h localhost -p 5432 && a'", 8000),
    ] {
        let package = r#"package.json {"scripts": {"start": "PORT=4000 node server.js"}}"#;
        let text =
            draft_of(&[&format!("Procfile web: {line}"), package, "fixed.js app.listen(4001)"]);
        for part in
            [format!("run = \"{command}\"\nready = {{ port = {port} }}"), format!("//web:{port}\"")]
        {
            assert!(text.contains(&part), "{part}: {text}");
        }
    }
}

#[test]
fn a_process_runs_in_its_folder_with_the_environment_of_the_repository() {
    for line in ["own Procfile", "true && own Procfile"] {
        let script = format!(
            "mkdir -p .venv/bin api; cp /bin/cat .venv/bin/own; echo 'release: {line}' >api/Procfile"
        );
        drafted(&script, &[]).0.assert_passes(1);
    }
}

#[test]
fn a_line_of_a_procfile_means_the_same_as_in_a_shell() {
    let line = r#"release: A='a b'; test "$A" = 'a b' && own \\"#;
    let script = format!(
        "mkdir -p .venv/bin; cp /bin/true .venv/bin/own; cat >Procfile <<'END'\n{line}\nEND"
    );
    drafted(&script, &[]).0.assert_passes(1);
}

#[test]
fn the_examples_in_the_comments_are_valid() {
    for script in ["", "touch server.js", "echo 'app = Flask()' | tee a.py >b.py"] {
        let (project, text) = drafted(script, &[]);
        let is_example = |line: &&str| line.starts_with('[') || line.contains(" = ");
        let lines =
            text.lines().map(|line| line.strip_prefix("# ").filter(is_example).unwrap_or(line));
        project.with("stormglass.toml", Vec::from_iter(lines).join("\n")).open().expect(&text);
    }
}

#[test]
fn an_unknown_server_is_refused() {
    let error = draft("/".as_ref(), &["postgresql".to_owned()]).expect_err("it has another name");
    assert!(error.to_string().ends_with("did you mean `postgres`?"), "{error}");
}

#[test]
fn seed_data_come_between_the_migration_and_the_other_processes() {
    const LOOP: &str = "a/management/commands/alerts.py SIGTERM\nwhile on: sleep(1)";
    const SCRIPTS: &str =
        r#"package.json {"scripts": {"start": "a", "migrate": "b", "db:seed": "c"}}"#;
    const PRISMA: &str = r#"package.json {"scripts": {"start": "a", "migrate": "b"}, "prisma": {"seed": "tsx c.ts"}}"#;
    for (files, part) in [
        (&["manage.py django", "a/management/commands/seed.py x", LOOP][..], "manage.py alerts\""),
        (
            &["alembic.ini x", "a/initial_data.py if __name__:", "b.py app = Flask()"],
            "-m a.initial_data",
        ),
        (&[SCRIPTS], "[nodes.seed]\nrun = \"c\""),
        (&[PRISMA], "[nodes.seed]\nrun = \"npx --no prisma db seed\""),
    ] {
        let text = draft_of(files);
        for part in [
            part,
            "depends_on = [\"migrate\"]\nonce = true\ncache = true",
            "depends_on = [\"seed\"]\nready",
        ] {
            assert!(text.contains(part), "{part}: {text}");
        }
    }
}

#[test]
fn the_dependencies_of_an_application_name_its_servers() {
    // The notes name a server whether or not it is installed.
    for (file, note) in [
        ("requirements.txt celery[redis]==5", Some("requirements.txt has redis")),
        ("api/pyproject.toml dependencies = ['Psycopg2_binary>=2']", Some("has psycopg2-binary")),
        (r#"package.json {"dependencies": {"bullmq": "5"}}"#, Some("package.json has bullmq")),
        (r#"package.json {"devDependencies": {"pg": "8"}}"#, None),
        ("requirements.txt # redis\nfakeredis", None),
    ] {
        let text = draft_of(&[file]);
        let name = file.split(' ').next().expect("it has a name");
        assert!(
            note.map_or(!text.contains(&format!("{name} has")), |it| text.contains(it)),
            "{text}"
        );
    }
}

#[test]
#[ignore = "slow"]
fn a_note_names_the_variables_that_the_code_reads() {
    let notes = |code| draft_of(&["requirements.txt redis", code]);
    assert!(notes("a.py host = os.getenv('REDIS_DSN')").contains("needs of REDIS_DSN in [env]"));
    assert!(!notes("a.js process.env.REDIS_URL ?? process.env.REDIS_HOST").contains("needs of"));
}

#[test]
fn processes_share_the_folder_of_a_sqlite_file_unless_a_server_replaces_it() {
    let of = |package| {
        let (data, app) = ("data/a.db SQLite format 3\0", "manage.py django");
        let installed = format!(".venv/lib/python3/site-packages/{package}/a.py ");
        draft_of(&[data, app, "requirements.txt psycopg", &installed])
    };
    let (volume, text) = (r#"volumes."/project/data" = { bind = "./data" }"#, of("django"));
    assert!(text.contains(volume) && !text.contains("[nodes.postgres]"), "{text}");
    let text = of("psycopg");
    assert!(!text.contains(volume) && text.contains("give --with sqlite"), "{text}");
}

#[test]
fn a_checkout_can_do_without_its_compose_file() {
    let compose = "services: { app: { image: a, env_file: .env } }";
    let text = draft_of(&["manage.py django", &format!("compose.yaml {compose}")]);
    assert!(text.contains("there is no file") && text.contains("runserver"), "{text}");
    let script = format!("echo django >manage.py; touch .env; echo '{compose}' >compose.yaml");
    assert!(drafted(&script, &[]).1.contains("compose ="));
    assert!(!drafted(&script, &["sqlite"]).1.contains("compose ="));
}

#[test]
fn only_a_draft_for_node_has_an_age() {
    let files = [r#"package.json {"scripts": {"start": "node a.js"}}"#, "manage.py django"];
    assert_eq!(files.map(|it| draft_of(&[it]).contains("\nage = ")), [true, false]);
}

#[track_caller]
fn assert_has(text: &str, parts: &[&str]) {
    parts.iter().for_each(|part| assert!(text.contains(part), "{part}: {text}"));
}

#[test]
fn frameworks_need_no_procfile() {
    const THEME: &str = r#"themes/a/package.json {"scripts": {"start": "watch"}}"#;
    const GO: &str = "cmd/shop/main.go \nfunc main() { http.ListenAndServe(\":8080\", nil) }";
    const NEXT: &str = r#"package.json {"dependencies": {"next": "16"}}"#;
    const QUEUE: &str = ".env QUEUE_CONNECTION=database";
    const SCHEDULE: &str = "routes/console.php Schedule::job($a)";
    for (files, nodes, parts) in [
        (
            &["index.php <?php", THEME][..],
            "web",
            &["-S 0.0.0.0:8000 -t .\"", "left out `watch"][..],
        ),
        (&["config.ru ", "Gemfile "], "web", &["bundle exec rackup -o 0.0.0.0 -p 8000"]),
        (&["app.psgi "], "web", &["plackup --listen 0.0.0.0:8000"]),
        (&["artisan ", "public/index.php "], "migrate web", &["-t public", "migrate --force"]),
        (&["artisan ", QUEUE, SCHEDULE], "migrate worker scheduler", &["queue:work"]),
        (
            &["a/config/application.rb ", "a/db/schema.rb ", "a/Gemfile gem 'good_job'"],
            "migrate web worker",
            &["rails server -b 0.0.0.0 -p 8000", "db:prepare", "/project/a\""],
        ),
        (&["config/application.rb ", "Procfile web: puma"], "web", &["run = \"puma\""]),
        (
            &["go.mod ", GO, "cmd/worker/a.go \nfunc main()", "cmd/lint/a.go \nfunc main()"],
            "web worker",
            &["run `go build -o bin/shop ./cmd/shop`", "//web:8080"],
        ),
        (&[NEXT], "web", &["run = \"next start\"", "run `npx next build`", "//web:3000"]),
        (&[NEXT, "a/go.mod ", "a/a.go \nfunc main()"], "web", &["left out `bin/app`"]),
    ] {
        let text = draft_of(files);
        let names = text.lines().filter_map(|it| it.strip_prefix("[nodes.")?.strip_suffix(']'));
        assert_eq!(Vec::from_iter(names).join(" "), nodes, "{text}");
        assert_has(&text, parts);
    }
}

#[test]
fn php_with_the_drivers_of_two_databases_gets_mysql_first() {
    let text = draft_of(&["index.php pg_connect()", "inc/db.php mysqli_connect()"]);
    assert!(
        text.find("inc/db.php has mysqli").unwrap() < text.find("index.php has pgsql").unwrap()
    );
}

#[test]
fn a_local_host_without_a_server_gets_a_note() {
    assert_has(
        &draft_of(&[".env PG_HOST=127.0.0.1"]),
        &["PG_HOST of .env names localhost", "--with"],
    );
}

#[test]
fn variables_lead_from_localhost_to_the_nodes() {
    let text = draft_of(&[
        ".env DB_CONNECTION=pgsql\nDB_HOST=127.0.0.1\nDB_PORT=5433\nDB_PASSWORD=hunter22\nHOST=localhost
        MAIN=postgresql+asyncpg://me:hunter22@localhost/shop\nFAR=postgres://localhost.example/a
        REDIS_HOST=localhost\nSMTP_URL=smtp://me:hunter22@localhost:1025",
        "a.py os.getenv('DB_NAME'), os.getenv('REPORT_DB_HOST')",
    ]);
    assert_has(
        &text,
        &[
            "added postgres, since .env has DB_CONNECTION",
            "\nDB_HOST = \"postgres\"\nDB_NAME = \"postgres\"",
            "DB_PORT = \"5432\"",
            "REPORT_DB_HOST = \"postgres\"",
            "MAIN = \"postgresql+asyncpg://postgres@postgres:5432/postgres\"",
            "SMTP_URL = \"smtp://mail.example.com:1025\"",
        ],
    );
    assert!(!["hunter22", "FAR", "\nHOST", "redis"].iter().any(|it| text.contains(it)), "{text}");
}

#[test]
fn mongodb_gets_a_node_or_a_note() {
    let text = draft_of(&[".env SHOP=mongodb://localhost:27017/shop"]);
    match text.contains("[nodes.mongodb]") {
        true => assert_has(&text, &["SHOP = \"mongodb://mongodb:27017/shop\""]),
        false => assert_has(&text, &["mongodb is not on the PATH", "SHOP of .env names localhost"]),
    }
}

#[test]
fn only_a_web_server_with_shared_data_has_two_instances() {
    const PROCESSES: &str = "Procfile web: a\nworker: b\nclock: c";
    const DRIVER: &str = "requirements.txt psycopg";
    for (files, doubled) in [
        (&[PROCESSES, DRIVER][..], 1),
        (&[PROCESSES], 0),
        (&[PROCESSES, "requirements.txt redis", "a.db SQLite format 3\0"], 0),
        (&["index.php pg_connect()"], 0),
        (&["artisan ", "public/index.php ", DRIVER, ".env SESSION_DRIVER=database"], 1),
    ] {
        assert_eq!(draft_of(files).matches("\ncount = 2").count(), doubled, "{files:?}");
    }
}

#[test]
fn variables_lead_from_localhost_to_the_services_of_a_procfile() {
    let text = draft_of(&[
        "Procfile web: a\nengine: e --port 7233\npay: python pay.py\nworker: w --to localhost:7233
        stock: uvicorn s:app --host 127.0.0.1\nmailer: m",
        "pay.py server.listen('0.0.0.0:50051')",
        ".env QUEUE=localhost:7233,127.0.0.1:7233\nCHARGES=grpc://localhost:50051\nSTOCK_URL=http://localhost:4000/v1
        MAILER_HOST=localhost\nPAY_URL=http://me:hunter22@localhost:50051\nWEB_URL=http://localhost:8000
        WORKER_METRICS=localhost:9100\nENGINE_URL=http://localhost.example:7233",
    ]);
    assert_has(
        &text,
        &[
            "QUEUE = \"engine:7233,engine:7233\"",
            "CHARGES = \"grpc://pay:50051\"",
            "STOCK_URL = \"http://stock:4000/v1\"",
            "MAILER_HOST = \"mailer\"",
            "PAY_URL of .env names localhost, and may have a secret",
            "run = \"uvicorn s:app --host 0.0.0.0 --port 4000\"\nready = { port = 4000 }",
            "run = \"python pay.py\"\nready = { port = 50051 }",
            "localhost:7233\"\ndepends_on = [\"engine\", \"pay\", \"stock\"]\n#",
        ],
    );
    let spared = ["hunter22", "WEB_URL", "WORKER_METRICS", "ENGINE_URL"];
    assert!(!spared.iter().any(|it| text.contains(it)), "{text}");
}

#[test]
fn the_seed_data_of_rails_are_loaded_once() {
    const RAILS: [&str; 2] = ["config/application.rb ", "db/seeds.rb Role.create!"];
    const DRIVER: &str = "Gemfile gem 'pg'";
    const SEED: &str = "[nodes.seed]\nrun = \"bundle exec rails db:seed\"";
    for (further, migration, has_seed_node) in [
        (&[DRIVER][..], "rails db:create db:migrate\"", true),
        (&[DRIVER, "db/schema.rb "], "rails db:create db:schema:load db:migrate\"", true),
        (&[DRIVER, "Procfile release: rake db:migrate"], "rake db:migrate\"", true),
        (&[DRIVER, "Procfile release: rake db:setup"], "rake db:setup\"", false),
        (&[DRIVER, "db/seeds.rb # Nothing yet."], "rails db:prepare\"", false),
        (&[], "rails db:prepare\"", false),
    ] {
        let text = draft_of(&[&RAILS[..], further].concat());
        assert!(text.contains(migration) && text.contains(SEED) == has_seed_node, "{text}");
    }
}
