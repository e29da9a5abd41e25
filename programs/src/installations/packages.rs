//! The places in which Python, Node.js and Ruby keep the packages of a project.

use std::env;
use std::fs;
use std::path::{Path, PathBuf};

use super::python::base_of_venv;
use super::shims::entries;
use super::{Installations, links_in};

const NODE_MODULES: &str = "node_modules";

/// The folders in the user's home for `pip install --user` and `gem install --user-install`.
const IN_HOME: [&str; 3] = [".local/lib", ".gem", ".local/share/gem"];

/// The variables from which Bundler finds its gems.
const OF_BUNDLER: [&str; 4] = ["BUNDLE_APP_CONFIG", "BUNDLE_PATH", "GEM_HOME", "GEM_PATH"];

impl Installations {
    /// Adds a venv or an environment of conda, with the sources of its editable packages. Ignores other folders.
    pub(super) fn add_environment(&mut self, folder: &Path) {
        if base_of_venv(folder).is_some() {
            self.add_folder(folder);
        } else if !folder.join("conda-meta").is_dir() {
            return;
        }
        let Ok(folder) = fs::canonicalize(folder) else { return };
        self.link(&folder, self.places.in_node(&folder));
        self.add_bin(&folder.join("bin"));
        let versions = entries(&folder.join("lib"));
        let files =
            Vec::from_iter(versions.iter().flat_map(|it| entries(&it.join("site-packages"))));
        let projects = files.iter().filter_map(|it| editable_project(it));
        for source in projects.chain(files.iter().flat_map(|it| search_folders(it))) {
            self.add_folder(&source);
        }
    }

    /// Adds the packages of a workspace around the project, and those that are links to other folders.
    pub(super) fn add_node_modules(&mut self, project: &Path) {
        let mut above = project.ancestors().skip(1).map(|folder| folder.join(NODE_MODULES));
        if let Some(modules) = above.find_map(|it| fs::canonicalize(it).ok()) {
            // Node.js searches each folder above a module.
            self.move_to(&modules, Path::new("/").join(NODE_MODULES));
            self.add_linked_packages(&modules);
        }
        self.add_linked_packages(&project.join(NODE_MODULES));
    }

    fn add_linked_packages(&mut self, modules: &Path) {
        if let Some(real) = fs::canonicalize(modules).ok().filter(|it| !self.is_shown(it)) {
            // Its packages find each other only in a folder of this name.
            self.move_to(&real, self.next_path().join(NODE_MODULES));
        }
        let is_scope =
            |it: &PathBuf| it.file_name().is_some_and(|it| it.as_encoded_bytes()[0] == b'@');
        let folders = entries(modules).into_iter().filter(is_scope).chain([modules.to_owned()]);
        for package in folders.flat_map(|it| links_in(&it)).flat_map(fs::canonicalize) {
            if self.add_folder(&package) {
                self.add_linked_packages(&package.join(NODE_MODULES));
            }
        }
    }

    /// Adds the packages that are installed for the user. `home` is the home folder in the node.
    pub(super) fn add_user_packages(&mut self, project: &Path, home: &Path) {
        for folder in IN_HOME {
            if let Some(real) = env::home_dir().map(|it| it.join(folder)).filter(|it| it.is_dir()) {
                self.show(&real);
                self.link(&home.join(folder), self.places.in_node(&real));
            }
        }
        for name in OF_BUNDLER.into_iter().filter(|_| project.join("Gemfile").exists()) {
            let Some(value) = env::var_os(name) else { continue };
            env::split_paths(&value).filter(|it| it.is_absolute()).for_each(|it| self.show(&it));
            let in_node = env::split_paths(&value).map(|it| self.places.in_node(&it));
            self.variables.extend(env::join_paths(in_node).map(|value| (name.into(), value)));
        }
    }
}

/// The folder from which a package was installed as editable, as in PEP 610.
fn editable_project(dist_info: &Path) -> Option<PathBuf> {
    let text = fs::read(dist_info.join("direct_url.json")).ok()?;
    let origin: serde_json::Value = serde_json::from_slice(&text).ok()?;
    let url = origin["url"].as_str().filter(|_| origin["dir_info"]["editable"] == true)?;
    let mut parts = url.strip_prefix("file://")?.split('%');
    let mut path = Vec::from(parts.next()?);
    for part in parts {
        let (digits, rest) = part.split_at_checked(2)?;
        path.push(u8::from_str_radix(digits, 16).ok()?);
        path.extend(rest.bytes());
    }
    Some(String::from_utf8(path).ok()?.into())
}

/// The absolute folders that a `.pth` file adds to Python's search path.
fn search_folders(file: &Path) -> Vec<PathBuf> {
    let text =
        file.extension().filter(|it| *it == "pth").and_then(|_| fs::read_to_string(file).ok());
    text.unwrap_or_default().lines().filter(|it| it.starts_with('/')).map(PathBuf::from).collect()
}
