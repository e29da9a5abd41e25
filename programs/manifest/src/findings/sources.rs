//! Turns the stacks of runtimes into lines of files, and tells the project's own files from those of libraries.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use stormglass_decoders::secrets::masked;
use stormglass_decoders::stacks::Caller;
use stormglass_findings::account::Frame;

use super::node_files::{INSTALLATIONS, NodeFiles};
use super::runtimes::is_standard;
use super::source_maps::{Original, SourceMap};
use crate::manifest::FOLDER;

/// The folders of a module in which the packages of Java and Kotlin begin.
const JAVA_ROOTS: [&str; 4] = ["", "src", "src/main/java", "src/main/kotlin"];
/// A longer line is minified, and tells a reader nothing.
const LONGEST_LINE: usize = 500;

/// The source files of a project and of its nodes.
pub struct Sources<'s> {
    /// The folder of the manifest.
    project: &'s Path,
    /// The source map of each script that has one.
    maps: BTreeMap<String, Option<SourceMap>>,
}

/// The path of a file that another one names.
fn beside(file: &str, name: &str) -> String {
    let mut parts = Vec::from_iter(file.split('/').filter(|_| !name.starts_with('/')));
    parts.pop();
    for part in name.split('/') {
        match part {
            ".." => _ = parts.pop(),
            "." => {}
            _ => parts.push(part),
        }
    }
    parts.join("/")
}

/// The whole path of a file that is relative to one of the folders above another one.
fn above(file: &Path, name: &str, files: &dyn NodeFiles) -> String {
    let mut all = file.ancestors().map(|it| beside(&it.to_string_lossy(), name));
    all.find(|it| files.content(it).is_some()).unwrap_or(name.to_owned())
}

/// The folder of the package in `node_modules` that contains a script.
fn package_of(script: &str) -> Option<&str> {
    let (_, inner) = script.rsplit_once("/node_modules/")?;
    let (end, _) = inner.match_indices('/').nth(usize::from(inner.starts_with('@')))?;
    Some(&script[..script.len() - inner.len() + end])
}

/// Moves a path into the folder of a package. A map is often made in another folder than the one that is published.
fn inside(package: &str, file: &str) -> String {
    let shared = package.split('/').zip(file.split('/')).take_while(|(one, other)| one == other);
    let rest = file.split('/').skip(shared.count()).filter(|it| *it != "..");
    Vec::from_iter([package].into_iter().chain(rest)).join("/")
}

impl<'s> Sources<'s> {
    /// Begins with the folder of the manifest.
    pub fn new(project: &'s Path) -> Self {
        Sources { project, maps: BTreeMap::new() }
    }

    /// The frames of a stack, without those that have no file, or no line that a person could read.
    pub fn frames(&mut self, callers: &[Caller], files: &dyn NodeFiles) -> Vec<Frame> {
        let has_file =
            |it: &&Caller| !it.file.starts_with(['<', '[']) && !it.file.starts_with("node:");
        callers.iter().filter(has_file).filter_map(|it| self.frame(it, callers, files)).collect()
    }

    /// The frames of the first stack that reaches the project, or else a package.
    pub(super) fn likeliest(
        &mut self,
        stacks: &[Vec<Caller>],
        files: &dyn NodeFiles,
    ) -> Vec<Frame> {
        let distance = |frame: &Frame| match frame.package.as_deref() {
            None => 0,
            Some(Frame::STANDARD_LIBRARY) => 2,
            Some(_) => 1,
        };
        let all = stacks.iter().map(|it| self.frames(it, files)).filter(|it| !it.is_empty());
        all.min_by_key(|it| it.iter().map(distance).min()).unwrap_or_default()
    }

    /// Adds the frames of the first printed error of JavaScript that reaches the project, if a stack does not.
    pub(super) fn add_printed(
        &mut self,
        stack: &mut Vec<Frame>,
        printed: &[String],
        files: &dyn NodeFiles,
    ) {
        let is_own = |it: &Frame| it.package.is_none();
        // A printed path may be relative to the application's folder, which lies above its driver.
        let driver = Path::new(FOLDER).join(stack.first().map_or("", |it| &it.file));
        let whole = |caller: Caller| Caller { file: above(&driver, &caller.file, files), ..caller };
        for error in printed.split(|it| !it.trim_start().starts_with("at ")) {
            let callers =
                error.iter().filter_map(|it| Caller::read(it)).filter(|it| it.column.is_some());
            let frames = self.frames(&Vec::from_iter(callers.map(whole)), files);
            if !stack.iter().any(is_own) && frames.iter().any(is_own) {
                stack.extend(frames);
            }
        }
    }

    fn frame(&mut self, caller: &Caller, stack: &[Caller], files: &dyn NodeFiles) -> Option<Frame> {
        let in_project =
            Some(format!("{FOLDER}/{}", caller.file)).filter(|it| files.content(it).is_some());
        let file =
            in_project.filter(|_| !caller.file.starts_with('/')).unwrap_or(caller.file.clone());
        let file = if file.starts_with('/') { beside("", &file) } else { file };
        let Original { file, line, text } = self
            .original(caller, &file, files)
            .unwrap_or(Original { file, line: caller.line, text: None });
        let content = files.content(&file);
        let own = self.in_project(&file, content.as_deref());
        let content = content.or_else(|| fs::read(self.project.join(own.as_ref()?)).ok());
        let text = text.or_else(|| {
            Some(
                String::from_utf8_lossy(&content?)
                    .lines()
                    .nth(line.checked_sub(1)? as usize)?
                    .to_owned(),
            )
        });
        if text.as_ref().is_some_and(|it| it.len() > LONGEST_LINE) {
            return None;
        }
        let package = match is_standard(caller, &file, stack, files) {
            true => Some(Frame::STANDARD_LIBRARY.to_owned()),
            false => self.package(own.as_ref().unwrap_or(&file), own.is_some()),
        };
        Some(Frame {
            function: caller.function.clone(),
            file: own.unwrap_or(file),
            line,
            text: text.map(|it| masked(&it)),
            package,
        })
    }

    fn original(
        &mut self,
        caller: &Caller,
        script: &str,
        files: &dyn NodeFiles,
    ) -> Option<Original> {
        let place = (caller.line.checked_sub(1)?, caller.column?.checked_sub(1)?);
        let map = self.maps.entry(script.to_owned()).or_insert_with(|| {
            let text = String::from_utf8(files.content(script)?).ok()?;
            SourceMap::of_script(&text, |name| files.content(&beside(script, name)))
        });
        let original = map.as_ref()?.look_up(place)?;
        let file = match original.file.split_once("://") {
            None => beside(script, &original.file),
            Some(("file", path)) => path.to_owned(),
            // A bundler names a file after a root of its own, which is one of the folders above the bundle.
            Some((_, path)) => {
                let (_, path) = path.trim_start_matches('/').split_once('/')?;
                above(Path::new(script), path, files)
            }
        };
        let package = package_of(script);
        let file = package.map(|it| inside(it, &file)).unwrap_or(file);
        // Few packages contain their sources. A reader can open their scripts, unless those are minified.
        let is_readable = || {
            let script = files.content(script).unwrap_or_default();
            let line = script.split(|it| *it == b'\n').nth(place.0 as usize);
            line.is_some_and(|it| it.len() <= LONGEST_LINE)
        };
        let prefers_map = original.text.is_some() && !(package.is_some() && is_readable());
        (prefers_map || files.content(&file).is_some()).then_some(Original { file, ..original })
    }

    /// The path of a file in the project. `content` is that of the node's file, if the node has one.
    fn in_project(&self, file: &str, content: Option<&[u8]>) -> Option<String> {
        let (path, project) = (Path::new(file), self.project.canonicalize().ok()?);
        let text = |it: &Path| it.to_str().map(str::to_owned);
        if let Ok(relative) = path.strip_prefix(FOLDER).or(path.strip_prefix(&project)) {
            return text(relative);
        }
        // An image has its copy of the project in another folder.
        if let Some(content) = content {
            let mut ends = file
                .match_indices('/')
                .map(|(at, _)| &file[at + 1..])
                .filter(|it| !it.starts_with('/'));
            return ends
                .find(|it| fs::read(project.join(it)).is_ok_and(|it| it == content))
                .map(str::to_owned);
        }
        let go_mod = fs::read_to_string(project.join("go.mod")).unwrap_or_default();
        let of_go = go_mod
            .lines()
            .find_map(|it| path.strip_prefix(it.strip_prefix("module ")?.trim()).ok());
        let modules = project.read_dir().ok()?.flatten().map(|it| PathBuf::from(it.file_name()));
        let of_java = modules
            .chain([PathBuf::new()])
            .flat_map(|it| JAVA_ROOTS.map(|root| it.join(root).join(path)));
        let of_java = of_java.filter(|_| file.ends_with(".java") || file.ends_with(".kt"));
        let mut all = Vec::from_iter(of_java.chain(of_go.map(Path::to_owned)));
        all.retain(|it| it.is_relative() && !file.contains("..") && project.join(it).is_file());
        all.dedup();
        if let [only] = &all[..] { text(only) } else { None }
    }

    /// The package of a file, unless it is the project's own.
    fn package(&self, file: &str, is_in_project: bool) -> Option<String> {
        let parts = Vec::from_iter(file.split('/'));
        // `pip install --target` can fill any folder.
        let has_wheels = |nth: usize| {
            let entries = self
                .project
                .join(parts[..=nth].join("/"))
                .read_dir()
                .into_iter()
                .flatten()
                .flatten();
            is_in_project
                && entries
                    .into_iter()
                    .any(|it| it.path().extension().is_some_and(|it| it == "dist-info"))
        };
        let folder =
            (0..parts.len() - 1).rfind(|it| INSTALLATIONS.contains(&parts[*it]) || has_wheels(*it));
        let end = match folder {
            Some(nth) => {
                nth + 2 + usize::from(parts[nth + 1].starts_with('@') || parts[nth] == "vendor")
            }
            None if is_in_project => return None,
            None => {
                parts.iter().position(|it| it.contains('@')).map_or(parts.len() - 1, |it| it + 1)
            }
        };
        Some(parts[..end.min(parts.len())].join("/"))
    }
}
