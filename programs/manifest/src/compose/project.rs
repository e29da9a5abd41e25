//! Loads the files of a project into one tree: `.env`, override files, `include` and `extends`.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::rc::Rc;

use super::long_form::{self, real_path, with_key};
use super::variables::{Values, Variables};
use super::yaml::{self, Budget};
use super::{LARGEST, TOO_LARGE};
use crate::Error;
use crate::read::env_file::text_of;
use crate::tree::{Data, Origin, Syntax, Tree};

const RESOURCES: [&str; 5] = ["services", "networks", "volumes", "secrets", "configs"];
const PROJECT_NAME: &str = "COMPOSE_PROJECT_NAME";

/// Longest chain of `include` or `extends`.
const DEEPEST: usize = 16;
/// Most entries of each kind of resources in a file.
const MOST_RESOURCES: usize = 1000;

pub(super) struct Loader<'l> {
    /// The absolute folder of the file that the user has named, and its path in errors.
    folder: (&'l Path, &'l Path),
    /// The Compose files so far, by their absolute paths.
    pub(super) texts: BTreeMap<PathBuf, String>,
    /// The services of the files that `extends` has named in the present project.
    bases: BTreeMap<PathBuf, Rc<Tree>>,
    pub(super) budget: Budget,
}

pub(super) struct Project {
    /// All files in their long forms, with their variables filled in.
    pub(super) tree: Tree,
    pub(super) variables: Variables,
}

impl Project {
    /// The name that Compose gives it, which may be that of its folder.
    pub(super) fn name(&self) -> String {
        let name = self.variables.get(PROJECT_NAME).unwrap_or_default();
        project_name(&name)
    }

    /// The name that Docker has for the network or the volume with this key.
    pub(super) fn real_name(&self, kind: &str, key: &str) -> String {
        self.real_name_of(key, self.tree.get(kind).and_then(|all| all.get(key)))
    }

    fn real_name_of(&self, key: &str, resource: Option<&Tree>) -> String {
        let written =
            resource.and_then(|it| it.filled("name").or(it.at("external.name"))?.scalar());
        let is_external = resource.is_some_and(|it| matches!(it.flag("external"), Ok(Some(true))));
        written
            .or(is_external.then_some(key))
            .map_or_else(|| format!("{}_{key}", self.name()), str::to_owned)
    }

    /// The first key of the same network or volume. Unlike the real name, it is the same in each checkout.
    pub(super) fn first_key<'p>(&'p self, kind: &str, key: &'p str) -> &'p str {
        let (all, name) =
            (self.tree.entries_of(kind).unwrap_or_default(), self.real_name(kind, key));
        let first = all.iter().find(|(key, it)| self.real_name_of(key, Some(it)) == name);
        first.map_or(key, |(first, _)| first)
    }
}

fn project_name(text: &str) -> String {
    let name = text
        .to_lowercase()
        .replace(|it: char| !it.is_ascii_alphanumeric() && !"_-".contains(it), "");
    name.trim_start_matches(['_', '-']).to_owned()
}

impl<'l> Loader<'l> {
    pub(super) fn new(file: &'l Path, folder: &'l Path) -> Self {
        let (texts, bases, budget) = Default::default();
        Loader { folder: (folder, file.parent().unwrap_or(folder)), texts, bases, budget }
    }

    /// The path of a file in messages.
    pub(super) fn shown(&self, file: &Path) -> PathBuf {
        file.strip_prefix(self.folder.0).map_or(file.to_owned(), |rest| self.folder.1.join(rest))
    }

    /// The existing file that a value names.
    pub(super) fn file(&self, value: &Tree, folder: &Path) -> Result<PathBuf, Error> {
        match real_path(value, folder)? {
            file if file.is_file() => Ok(file),
            file => Err(value.error(format!(
                "there is no file {}; create it, or correct its path",
                self.shown(&file).display()
            ))),
        }
    }

    /// The same for a list, which must not be empty.
    pub(super) fn files(&self, list: &Tree, folder: &Path) -> Result<Vec<PathBuf>, Error> {
        match list.items() {
            [] => Err(list.error("is empty; name a file")),
            items => items.iter().map(|item| self.file(item, folder)).collect(),
        }
    }

    /// Loads a file with those that override it.
    pub(super) fn project(&mut self, files: &[PathBuf]) -> Result<Project, Error> {
        let folder = folder_of(&files[0]);
        let real = Variables::default();
        let mut variables = with_files(&real, self.env_files(&real, &files[0])?, folder)?;
        let documents = self.documents(files)?;
        let mut name = folder.file_name().unwrap_or_default().display().to_string();
        if let Some(mut written) = documents.iter().rev().find_map(|it| it.filled("name")).cloned()
        {
            variables.interpolate(&mut written, &mut self.budget)?;
            written.text()?.clone_into(&mut name);
        }
        variables.of_files.entry(PROJECT_NAME.to_owned()).or_insert(project_name(&name));
        Ok(Project { tree: self.merged(documents, folder, &variables, 0)?, variables })
    }

    /// The files of variables that the real environment puts in place of `.env`, if it does.
    fn env_files(&self, real: &Variables, project: &Path) -> Result<Option<Vec<PathBuf>>, Error> {
        let error = |problem: String| Error::new(&self.shown(project), None, problem);
        let is_disabled = match real.get("COMPOSE_DISABLE_ENV_FILE").as_deref() {
            Some("1" | "t" | "T" | "true" | "True" | "TRUE") => true,
            None | Some("0" | "f" | "F" | "false" | "False" | "FALSE") => false,
            Some(_) => {
                return Err(error("set COMPOSE_DISABLE_ENV_FILE to true or false".to_owned()));
            }
        };
        let names = real.get("COMPOSE_ENV_FILES").unwrap_or_default();
        let files = Vec::from_iter(names.split(',').filter(|it| !it.is_empty()).map(PathBuf::from));
        match files.iter().find(|file| !file.is_file()) {
            Some(file) => Err(error(format!(
                "COMPOSE_ENV_FILES names {}, which is no file; write its path from your working folder",
                file.display()
            ))),
            None => Ok((is_disabled || !files.is_empty()).then_some(files)),
        }
    }

    /// Each file has at least one.
    fn documents(&mut self, files: &[PathBuf]) -> Result<Vec<Tree>, Error> {
        let mut documents = Vec::new();
        for file in files {
            if !self.texts.contains_key(file) {
                self.texts.insert(file.clone(), text_of(file, LARGEST, TOO_LARGE)?);
            }
            let (origin, text) =
                (Origin::of_file(&self.shown(file), Syntax::Compose), &self.texts[file]);
            self.budget.spend(text.len(), &origin)?;
            documents.push(origin.with(Data::Table(Vec::new())));
            documents.extend(yaml::parse(&origin.file, text, &mut self.budget)?);
        }
        Ok(documents)
    }

    /// Fills in the variables of a document, and gives it its long form.
    fn expand(
        &mut self,
        document: &mut Tree,
        folder: &Path,
        variables: &Variables,
    ) -> Result<(), Error> {
        document.check_keys(&format!("{} name include models version", RESOURCES.join(" ")))?;
        for kind in RESOURCES {
            if let Some((_, excess)) = document.entries_of(kind)?.get(MOST_RESOURCES) {
                return Err(excess.error(format!("a file has at most 1,000 {kind}; remove some")));
            }
        }
        variables.interpolate(document, &mut self.budget)?;
        long_form::resources(document, folder)?;
        services_of(document).iter_mut().try_for_each(|(_, it)| long_form::service(it, folder))
    }

    fn merged(
        &mut self,
        documents: Vec<Tree>,
        folder: &Path,
        variables: &Variables,
        depth: usize,
    ) -> Result<Tree, Error> {
        let mut all = documents[0].empty_table();
        for mut document in documents {
            self.expand(&mut document, folder, variables)?;
            let mut siblings = document.empty_table();
            for item in document.take("include").iter().flat_map(Tree::items) {
                let included =
                    self.included(&with_key(item, "path"), folder, variables, depth + 1)?;
                included.get("services").into_iter().for_each(|it| siblings.extend(it.clone()));
                all.extend(included);
            }
            self.bases.clear();
            document.get("services").into_iter().for_each(|it| siblings.extend(it.clone()));
            for (_, service) in services_of(&mut document) {
                self.inherit(service, (&siblings, folder), variables, 0)?;
            }
            all.extend(document);
        }
        all.prune()?;
        Ok(all)
    }

    /// The resources of another project, which has its own folder and variables.
    fn included(
        &mut self,
        item: &Tree,
        folder: &Path,
        outer: &Variables,
        depth: usize,
    ) -> Result<Tree, Error> {
        item.check_keys("path env_file project_directory")?;
        if depth > DEEPEST {
            return Err(
                item.error("files include each other, or more than 16 in a chain; remove this one")
            );
        }
        let files = self.files(item.require("path")?, folder)?;
        let own = item.filled("project_directory").map(|it| real_path(it, folder)).transpose()?;
        let own = own.as_deref().unwrap_or(folder_of(&files[0]));
        let env_files = item.get("env_file").map(|it| self.files(it, folder)).transpose()?;
        let (variables, documents) = (with_files(outer, env_files, own)?, self.documents(&files)?);
        let mut tree = self.merged(documents, own, &variables, depth)?;
        for (_, service) in services_of(&mut tree) {
            service.get_mut("environment").into_iter().for_each(|it| pass_through(it, &variables));
        }
        Ok(item.new_table(RESOURCES.into_iter().filter_map(|kind| Some((kind, tree.take(kind)?)))))
    }

    /// Lays a service over the one that it extends. `siblings` are the services of its file, with the included ones.
    fn inherit(
        &mut self,
        service: &mut Tree,
        (siblings, folder): (&Tree, &Path),
        variables: &Variables,
        depth: usize,
    ) -> Result<(), Error> {
        let Some(extends) = service.take("extends").map(|it| with_key(&it, "service")) else {
            return Ok(());
        };
        extends.check_keys("service file")?;
        if depth >= DEEPEST {
            return Err(extends
                .error("services extend each other, or more than 16 in a chain; remove this key"));
        }
        let file = extends.filled("file").map(|it| self.file(it, folder)).transpose()?;
        let others = file.as_ref().map(|file| self.bases_in(file, variables)).transpose()?;
        let (siblings, folder) =
            (others.as_deref().unwrap_or(siblings), file.as_deref().map_or(folder, folder_of));
        let name = extends.require("service")?;
        let base = super::declared(siblings.entries()?, "service", name.text()?, name)?;
        self.budget.spend_copy(base, 0, &extends.origin)?;
        let mut base = base.clone();
        self.inherit(&mut base, (siblings, folder), variables, depth + 1)?;
        base.extend(service.origin.with(service.data.clone()));
        service.data = base.data;
        Ok(())
    }

    fn bases_in(&mut self, file: &PathBuf, variables: &Variables) -> Result<Rc<Tree>, Error> {
        if !self.bases.contains_key(file) {
            let documents = self.documents(std::slice::from_ref(file))?;
            let mut services = documents[0].empty_table();
            for mut document in documents {
                self.expand(&mut document, folder_of(file), variables)?;
                document.take("services").into_iter().for_each(|more| services.extend(more));
            }
            self.bases.insert(file.clone(), services.into());
        }
        Ok(self.bases[file].clone())
    }
}

/// Gives each variable without a value the one that the project has for it.
pub(super) fn pass_through(environment: &mut Tree, variables: &Variables) {
    for (name, value) in environment.entries_mut().iter_mut().filter(|(_, it)| it.is_null()) {
        value.data = variables.get(name).map_or(Data::Null, Data::Text);
        value.origin.has_variable = true;
    }
}

fn folder_of(file: &Path) -> &Path {
    file.parent().unwrap_or(file)
}

fn services_of(document: &mut Tree) -> &mut [(String, Tree)] {
    document.get_mut("services").map(Tree::entries_mut).unwrap_or_default()
}

/// Adds the variables of some files, or else of the `.env` in a folder. The outer ones override them.
fn with_files(
    outer: &Variables,
    files: Option<Vec<PathBuf>>,
    folder: &Path,
) -> Result<Variables, Error> {
    let mut of_files = Values::new();
    for file in files.unwrap_or_else(|| vec![folder.join(".env")]).iter().filter(|it| it.is_file())
    {
        outer.read(file, false, &mut of_files)?;
    }
    of_files.extend(outer.of_files.clone());
    Ok(Variables { of_files, used: outer.used.clone() })
}
