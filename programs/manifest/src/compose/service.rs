//! Turns a service into the table that a manifest has for a group of nodes.

use std::path::Path;
use std::time::Duration;

use super::long_form::{inner_path, pairs};
use super::notes::Notes;
use super::project::{Loader, Project, pass_through};
use super::scalars::timestamp;
use super::variables::Values;
use super::{ContainerNames, declared, keys, words};
use crate::Error;
use crate::tree::{Data, Origin, Tree};

const STARTED: &str = "service_started";
const HEALTHY: &str = "service_healthy";
const COMPLETED: &str = "service_completed_successfully";

pub(super) struct Service<'s, 'l> {
    pub(super) name: &'s str,
    pub(super) keys: &'s Tree,
    /// The services that run, with this one.
    pub(super) running: &'s [(String, Tree)],
    /// The names of the services without a replica.
    pub(super) left_out: &'s [String],
    pub(super) project: &'s Project,
    pub(super) loader: &'s mut Loader<'l>,
    pub(super) notes: &'s mut Notes,
    /// The keys of the manifest so far.
    pub(super) node: Tree,
}

impl Service<'_, '_> {
    pub(super) fn translate(mut self) -> Result<(Tree, ContainerNames), Error> {
        keys::check(self.keys, &mut self.notes.ignored)?;
        self.image()?;
        self.process()?;
        self.restart()?;
        self.dependencies()?;
        self.health()?;
        self.hooks()?;
        self.network()?;
        self.mounts()?;
        let names = self.container_names()?;
        Ok((self.node, names))
    }

    /// The service that builds its image, which may be another one.
    pub(super) fn builder(&self) -> Option<(&str, &Tree)> {
        let image = self.keys.filled("image").and_then(Tree::scalar);
        let all = self
            .project
            .tree
            .entries_of("services")
            .ok()?
            .iter()
            .map(|(name, keys)| (&**name, keys));
        let same = all.filter(|(_, keys)| {
            image.is_some() && keys.get("image").and_then(Tree::scalar) == image
        });
        [(self.name, self.keys)]
            .into_iter()
            .chain(same)
            .find(|(_, keys)| keys.get("build").is_some())
    }

    fn image(&mut self) -> Result<(), Error> {
        let build = self.builder().and_then(|(_, keys)| keys.get("build"));
        let image = match (self.keys.filled("image"), build) {
            (Some(image), _) => image.to_text()?,
            (None, Some(build)) => build.new_text(format!("{}-{}", self.project.name(), self.name.to_lowercase())),
            (None, None) => return Err(self.keys.error("has neither `image` nor `build`; add one. If this file overrides another, list both under `compose` in a stormglass.toml")),
        };
        let pulls = match self.keys.text_of("pull_policy")? {
            Some("never" | "build") => false,
            policy => build.is_none() || policy.is_some() && self.keys.filled("image").is_some(),
        };
        self.node.set("pull", image.new_flag(pulls));
        self.node.set("image", image);
        Ok(())
    }

    fn process(&mut self) -> Result<(), Error> {
        for (key, ours) in [("entrypoint", "entrypoint"), ("command", "run")] {
            let words = self.keys.get(key).map(|command| self.words(command)).transpose()?;
            // An empty command is that of the image.
            if let Some(words) = words.filter(|it| key == "entrypoint" || !it.items().is_empty()) {
                self.node.set(ours, words);
            }
        }
        for (key, files, ours) in
            [("environment", "env_file", "env"), ("labels", "label_file", "labels")]
        {
            let (values, unset) = self.values(self.keys, key, files)?;
            if key == "environment" && !unset.items().is_empty() {
                self.node.set("unset_env", unset);
            }
            self.node.set(ours, values);
        }
        if let Some(signal) = self.keys.filled("stop_signal") {
            self.node.set("stop_signal", signal.to_text()?);
        }
        add_user_and_folder(self.keys, &mut self.node)
    }

    fn words(&mut self, command: &Tree) -> Result<Tree, Error> {
        if command.is_list() {
            return Ok(command.new_list(
                command.items().iter().map(Tree::to_text).collect::<Result<Vec<_>, _>>()?,
            ));
        }
        let (words, operator) =
            words::split(command.text()?).map_err(|problem| command.error(problem))?;
        self.notes.others.extend(operator.map(|operator| {
            command.error(format!("as in Compose, the command ends before `{operator}`; write sh -c '…' to run the rest")).to_string()
        }));
        Ok(command.new_list(words.into_iter().map(|word| command.new_text(word))))
    }

    /// The variables or labels of a key, laid over those of its files. Also returns the names without a value.
    fn values(&mut self, owner: &Tree, key: &str, files: &str) -> Result<(Tree, Tree), Error> {
        let mut own = owner.get(key).map_or(Ok(owner.empty_table()), |it| pairs(it, &['=']))?;
        for (_, value) in own.entries_mut() {
            if let Data::Date(text) = &mut value.data {
                *text = timestamp(text).unwrap_or_default();
            }
        }
        let mut variables = self.project.variables.clone();
        if key == "environment" {
            pass_through(&mut own, &variables);
        }
        for (name, value) in own.entries()?.iter().filter(|(_, it)| !it.is_null()) {
            variables.of_files.entry(name.clone()).or_insert(value.text()?.to_owned());
        }
        let mut values = Values::new();
        for (path, file) in owner.entries_of(files)? {
            file.check_keys("path required format")?;
            if file.flag("required")? != Some(false) || Path::new(path).exists() {
                let path = self.loader.file(&file.new_text(path), Path::new("/"))?;
                let format = file.filled("format").map(|it| it.one_of(&["raw"])).transpose()?;
                variables.read(&path, format.is_some(), &mut values)?;
            }
        }
        let origin =
            Origin { has_variable: true, ..owner.get(files).unwrap_or(owner).origin.clone() };
        let of_files =
            values.into_iter().map(|(name, value)| (name, origin.with(Data::Text(value))));
        let all = own.new_table(of_files.chain(own.entries()?.iter().cloned()));
        self.loader.budget.spend_copy(&all, 0, &origin)?;
        let texts =
            all.entries()?.iter().filter_map(|(name, it)| Some((name, it.new_text(it.scalar()?))));
        let unset = all.entries()?.iter().filter(|(_, it)| it.is_null());
        Ok((own.new_table(texts), own.new_list(unset.map(|(name, it)| it.new_text(name)))))
    }

    fn restart(&mut self) -> Result<(), Error> {
        let policy = match (
            self.keys.get("deploy").and_then(|it| it.get("restart_policy")),
            self.keys.filled("restart"),
        ) {
            (Some(policy), _) => {
                policy.get("condition").cloned().unwrap_or_else(|| policy.new_text("any"))
            }
            (None, Some(policy)) => {
                policy.new_text(policy.text()?.split(':').next().unwrap_or_default())
            }
            (None, None) => self.keys.new_text("no"),
        };
        let name =
            policy.one_of(&["no", "always", "on-failure", "unless-stopped", "none", "any"])?;
        self.node.set("restart", policy.new_flag(!matches!(name, "no" | "none")));
        if matches!(name, "no" | "none" | "on-failure") {
            self.node.set("allow_exit", policy.new_number(0));
        }
        Ok(())
    }

    /// The first condition of this kind by which another service waits for this one.
    fn awaited_as(&self, kind: &str) -> Option<Tree> {
        let mut conditions = self
            .running
            .iter()
            .filter_map(|(_, it)| it.get("depends_on")?.get(self.name)?.get("condition"));
        conditions.find(|it| it.scalar() == Some(kind)).cloned()
    }

    fn dependencies(&mut self) -> Result<(), Error> {
        let mut all = Vec::new();
        for item in ["links", "volumes_from"].iter().flat_map(|key| self.keys.items_of(key)) {
            all.push((item.text()?.split(':').next().unwrap_or_default(), item));
        }
        for (name, dependency) in self.keys.entries_of("depends_on")? {
            dependency.check_keys("condition required restart")?;
            all.push((name, dependency));
        }
        let mut table = self.keys.empty_table();
        for (name, dependency) in all {
            let condition = dependency
                .get("condition")
                .map_or(Ok(STARTED), |it| it.one_of(&[STARTED, HEALTHY, COMPLETED]))?;
            if self.running.iter().any(|(other, _)| other == name) {
                table.set(
                    name,
                    dependency.new_text(if condition == STARTED { "started" } else { "ready" }),
                );
            } else if dependency.flag("required")? != Some(false)
                && !self.left_out.iter().any(|it| it == name)
            {
                declared(self.project.tree.entries_of("services")?, "service", name, dependency)?;
                return Err(dependency.error(format!("no profile of `{name}` is active; add one to `profiles` in `x-stormglass`, or to COMPOSE_PROFILES")));
            }
        }
        self.node.set("depends_on", table);
        if let Some(condition) = self.awaited_as(COMPLETED) {
            self.node.set("once", condition.new_flag(true));
        }
        Ok(())
    }

    fn health(&mut self) -> Result<(), Error> {
        let Some(check) = self.keys.get("healthcheck") else {
            // This demands the check of the image.
            self.awaited_as(HEALTHY)
                .into_iter()
                .for_each(|it| self.node.set("health", it.new_flag(true)));
            return Ok(());
        };
        check.check_keys("test disable interval timeout retries start_period start_interval")?;
        let (kind, words) = match check.items_of("test") {
            [kind, words @ ..] if check.get("test").is_some_and(Tree::is_list) => {
                (kind.one_of(&["CMD", "CMD-SHELL", "NONE"])?, words)
            }
            script => ("CMD-SHELL", script),
        };
        if kind == "NONE" || check.flag("disable")? == Some(true) {
            if let Some(condition) = self.awaited_as(HEALTHY) {
                return Err(condition.error(format!(
                    "the health check of `{}` is disabled; write {STARTED}",
                    self.name
                )));
            }
            self.node.set("health", check.new_flag(false));
            return Ok(());
        }
        let mut health = check.empty_table();
        if let Some(first) = words.first() {
            let shell = ["/bin/sh", "-c"]
                .into_iter()
                .filter(|_| kind == "CMD-SHELL")
                .map(|it| first.new_text(it));
            health.set("command", self.words(&first.new_list(shell.chain(words.iter().cloned())))?);
        }
        // Zero stands for the default.
        for key in ["interval", "timeout", "start_period"] {
            if let Some(time) = check.filled(key)
                && let millis @ 1.. = duration(time)?.as_millis()
            {
                health.set(key, time.new_text(format!("{millis}ms")));
            }
        }
        if let Some(retries) = check.filled("retries")
            && let count @ 1.. = retries.count()?
        {
            health.set("retries", retries.new_number(count));
        }
        self.node.set("health", health);
        Ok(())
    }

    fn hooks(&mut self) -> Result<(), Error> {
        let Some(list) = self.keys.get("post_start") else { return Ok(()) };
        let mut hooks = Vec::new();
        for hook in list.items() {
            hook.check_keys("command user privileged working_dir environment")?;
            let (run, env) = (
                self.words(hook.require("command")?)?,
                self.values(hook, "environment", "env_file")?.0,
            );
            let mut table = hook.new_table([("run", run), ("env", env)]);
            add_user_and_folder(hook, &mut table)?;
            hooks.push(table);
        }
        self.node.set("post_start", list.new_list(hooks));
        // Hooks run only after the first start, so a new container would lack their work.
        self.node.set("recreate", list.new_flag(false));
        Ok(())
    }
}

fn add_user_and_folder(keys: &Tree, table: &mut Tree) -> Result<(), Error> {
    if let Some(user) = keys.filled("user") {
        // `${UID}:${GID}` is common, although shells export neither.
        let (name, group) = user.text()?.split_once(':').unwrap_or((user.text()?, ""));
        let whole = format!("{}:{group}", if name.is_empty() { "0" } else { name });
        table.set("user", user.new_text(whole.trim_end_matches(':')));
    }
    if let Some(folder) = keys.filled("working_dir") {
        table.set("working_folder", folder.new_text(inner_path("/", folder.text()?)));
    }
    Ok(())
}

fn duration(value: &Tree) -> Result<Duration, Error> {
    let time = humantime::parse_duration(value.text()?)
        .map_err(|_| value.error("write a time such as 10s or 1m30s"))?;
    Ok(time.min(Duration::from_hours(1)))
}
