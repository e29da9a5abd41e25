//! The processes of an application, from all files that suggest some, and their tables.

use std::collections::BTreeSet;
use std::path::Path;

use serde_json::json;

use super::address::{port_in_code, port_in_go, reachable};
use super::process::{Build, Process, Role};
use super::repository::Repository;
use super::scripts::{self, PROCFILE};
use super::servers::SERVERS;
use super::text::{Draft, commented};
use super::{frameworks, python};

/// Most processes with tables. A manifest has a limited size.
const PROCESSES: usize = 40;

/// Workers and schedulers stay single, as a platform starts them.
const TWO_INSTANCES: &str = "\
# Two instances, as behind a load balancer. If you only ever run one, remove this line.
count = 2
";

pub(super) struct Application<'a> {
    folder: &'a Path,
    /// The nodes that it depends on.
    servers: &'a [&'a str],
    pub(super) processes: Vec<Process>,
    /// The port of its web server.
    pub(super) port: u16,
    /// The folders that its processes share. Each is empty, or begins with a slash.
    shared: BTreeSet<String>,
    /// Its servers are known to keep their data on disks, and to have no jobs of their own.
    pub(super) caches_jobs: bool,
    /// Its data are in a database server, which several instances can share.
    pub(super) can_scale: bool,
}

impl<'a> Application<'a> {
    /// `recorded_port` is the port at which its flows were recorded.
    pub(super) fn of(
        repository: &Repository<'a>,
        servers: &'a [&'a str],
        recorded_port: Option<u16>,
    ) -> Application<'a> {
        let mut application = Application {
            folder: repository.folder,
            servers,
            processes: Vec::new(),
            port: 8000,
            shared: BTreeSet::new(),
            caches_jobs: false,
            can_scale: false,
        };
        application.add(scripts::of_procfile(repository));
        application.add(python::processes(repository));
        // The `package.json` of a project in another language usually belongs to its front end, so it comes last.
        let has_sql_server =
            SERVERS.iter().any(|it| it.is_sql() && servers.contains(&it.ready_made.name));
        let mut further =
            [frameworks::processes(repository, has_sql_server), scripts::of_packages(repository)];
        if scripts::has_top_server(repository) && further[0].iter().all(|it| !it.folder.is_empty())
        {
            further.reverse();
        }
        further.into_iter().for_each(|found| application.add(found));
        application.processes.sort_by_key(|it| (!it.is_active, it.role));
        application.set_addresses(repository, recorded_port);
        application
    }

    /// Adds the processes of one source. One that may repeat an earlier process is not active.
    fn add(&mut self, found: Vec<Process>) {
        let earlier = self.processes.len();
        for mut new in found.into_iter().filter(|it| !self.servers.contains(&&*it.name)) {
            let is_single = matches!(new.role, Role::Migration | Role::Seed | Role::Web);
            let peers = || self.processes[..earlier].iter().filter(|it| it.role == new.role);
            let is_declared = peers().any(|it| {
                it.source.ends_with(PROCFILE)
                    && (is_single || it.line.contains(&new.mark) || it.line.contains(&new.source))
            });
            if is_declared
                || self.processes.iter().any(|it| {
                    !new.source.ends_with(PROCFILE)
                        && (&it.line, &it.folder) == (&new.line, &new.folder)
                })
            {
                continue;
            }
            let name = self.free_name(&new.name);
            new.is_active = peers().next().is_none() && name == new.name;
            self.processes.push(Process { name, ..new });
        }
    }

    /// Lets its processes share the folders of these files, as they do on one computer.
    pub(super) fn share(&mut self, files: &[&str]) {
        let folder =
            |file: &&str| file.rsplit_once('/').map(|it| format!("/{}", it.0)).unwrap_or_default();
        if self.processes.len() > 1 {
            self.shared = files.iter().map(folder).collect();
        }
    }

    fn free_name(&self, name: &str) -> String {
        let is_free = |name: &String| {
            !self.servers.contains(&&**name) && self.processes.iter().all(|it| it.name != *name)
        };
        // With a hyphen, it would be the name of a host.
        let numbered = (2..).map(|number| format!("{name}{number}"));
        [name.to_owned()].into_iter().chain(numbered).find(is_free).unwrap_or_default()
    }

    fn set_addresses(&mut self, repository: &Repository, recorded_port: Option<u16>) {
        for web in self.processes.iter_mut().filter(|it| it.role == Role::Web) {
            let (line, port) = reachable(&web.line);
            if web.is_active {
                let mut files =
                    line.split(' ').map(|word| repository.read(&format!("{}{word}", web.folder)));
                let port = port.or_else(|| files.find_map(|code| port_in_code(&code)));
                let is_go = web.source.ends_with(".go");
                let port =
                    port.or_else(|| port_in_go(&repository.read(&web.source)).filter(|_| is_go));
                // A program that is told no port probably has the recorded one in its settings.
                let may_choose = is_go || web.source.ends_with(PROCFILE) && !line.contains("PORT");
                let port = port.or(recorded_port.filter(|_| may_choose));
                self.port = port.unwrap_or(if web.is_of_node() { 3000 } else { self.port });
            }
            if line != web.line {
                (web.line, web.starter) = (line, None);
            }
        }
        for Process { line, .. } in &mut self.processes {
            *line = format!("{line} ")
                .replace("$PORT ", "${PORT} ")
                .replace("${PORT}", &self.port.to_string());
            line.pop();
        }
    }

    fn active(&self, role: Role) -> Option<&Process> {
        self.processes.iter().find(|it| it.is_active && it.role == role)
    }

    /// The host and the port of its web server.
    pub(super) fn address(&self) -> Option<String> {
        self.active(Role::Web).map(|web| format!("{}:{}", web.name, self.port))
    }

    /// Adds a table and a note for each process.
    pub(super) fn write(&self, draft: &mut Draft) {
        for process in self.processes.iter().take(PROCESSES) {
            let Process { name, source, line, .. } = process;
            if process.is_active {
                draft.text += &format!("\n# From {source}.\n{}", self.table(process));
                draft.notes.push(format!("found {name} in {source}: {line}"));
                self.ask_for_build(process, draft);
            } else {
                let table = commented(&self.table(process));
                draft.text += &format!(
                    "\n# From {source}. Uncomment it if your application needs it.\n{table}"
                );
                draft.notes.push(format!(
                    "left out `{line}` of {source}; if you need it, uncomment [nodes.{name}]"
                ));
            }
        }
        if self.processes.len() > PROCESSES {
            draft.notes.push(format!("left out all but {PROCESSES} processes; run the command in the folder of one application"));
        }
        if let Some(Process { name, .. }) = self.active(Role::Web) {
            draft.notes.push(format!("{name} must listen at 0.0.0.0:{}", self.port));
        }
    }

    /// Adds a note if a process is not built yet. A trial would then fail.
    fn ask_for_build(&self, Process { name, folder, build, .. }: &Process, draft: &mut Draft) {
        if let Some(Build { product, command }) = build
            && !self.folder.join(folder).join(product).is_file()
        {
            let place = if folder.is_empty() { "" } else { " in " };
            draft.notes.push(format!("{name} is not built yet; run `{command}`{place}{folder}"));
            draft.can_be_tried = false;
        }
    }

    /// Adds a table as a comment, and a note, for a missing web server and for a missing worker.
    pub(super) fn write_missing(&self, draft: &mut Draft) {
        for (role, noun) in [(Role::Web, "web server"), (Role::Worker, "worker")] {
            let mut process = Process::new(role, "YOUR COMMAND", "");
            if self.active(role).is_some() || self.servers.contains(&&*process.name) {
                continue;
            }
            process.name = self.free_name(&process.name);
            let table = commented(&self.table(&process));
            draft.text += &format!(
                "\n# No {noun} was found. If you have one, uncomment this table and fill it in.\n{table}"
            );
            draft.notes.push(format!(
                "found no {noun}; if you have one, uncomment and fill in [nodes.{}]",
                process.name
            ));
        }
    }

    fn table(&self, process: &Process) -> String {
        let Process { name, role, folder, variables, .. } = process;
        let mut text = format!("[nodes.{name}]\nrun = {}\n", json!(process.command(self.folder)));
        if let Some(Build { command, .. }) = &process.build {
            text.insert_str(0, &format!("# Run `{command}` after each change of the code.\n"));
        }
        if *role == Role::Web && self.can_scale && !process.has_local_sessions {
            text += TWO_INSTANCES;
        }
        if let Some(folder) = folder.strip_suffix('/') {
            text += &format!("working_folder = \"/project/{folder}\"\n");
        }
        text.extend(variables.iter().map(|(name, value)| format!("env.{name} = \"{value}\"\n")));
        for folder in &self.shared {
            text += &format!("volumes.\"/project{folder}\" = {{ bind = \".{folder}\" }}\n");
        }
        if !self.shared.is_empty() {
            text += "recreate = false\n";
        }
        let setup = [Role::Seed, Role::Migration].into_iter().filter(|it| it < role);
        let mut earlier = match { setup }.find_map(|it| self.active(it)) {
            Some(setup) => vec![&*setup.name],
            None => self.servers.to_vec(),
        };
        if *role >= Role::Web && process.service_port.is_none() {
            let services = self.processes.iter().filter(|it| it.service_port.is_some());
            earlier.extend(services.map(|it| &*it.name));
        }
        if !earlier.is_empty() {
            text += &format!("depends_on = {earlier:?}\n");
        }
        if let Some(port) = process.service_port {
            text += &format!("ready = {{ port = {port} }}\n");
        } else if *role == Role::Web {
            text += &format!(
                "ready = {{ port = {} }}\n",
                reachable(&process.line).1.unwrap_or(self.port)
            );
        }
        text + match role {
            Role::Migration | Role::Seed if self.caches_jobs => "once = true\ncache = true\n",
            Role::Migration | Role::Seed => "once = true\n",
            _ => {
                "# As under a supervisor. Without this line, an exit fails the test.\nrestart = true\n"
            }
        }
    }
}
