//! Counts, spans and paths as people read them, and the commands that they paste.

use std::collections::BTreeMap;
use std::path::Path;

use stormglass_replay::shown;

/// A count with its noun: "1 run", "2 runs".
pub fn counted(count: u64, what: &str) -> String {
    let plural = if count == 1 { "" } else { "s" };
    format!("{count} {what}{plural}")
}

/// Cuts off a text after so many characters.
pub fn cut(text: &str, length: usize) -> String {
    match text.char_indices().nth(length) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.to_owned(),
    }
}

/// A scenario with its planted bug, on one line.
pub fn title(scenario: &str, planted: Option<&str>) -> String {
    match planted {
        Some(bug) => shown(&format!("{scenario} with {bug} planted")),
        None => shown(scenario),
    }
}

/// A path, quoted for a shell if it needs that.
pub fn quoted(path: &Path) -> String {
    let path = path.display().to_string();
    let plain = |letter: char| letter.is_alphanumeric() || "/._-+=:@%,".contains(letter);
    let is_plain = !path.is_empty() && path.chars().all(plain);
    if is_plain { path } else { format!("'{}'", path.replace('\'', r"'\''")) }
}

/// A path as the argument of a command: [`quoted`], and never with the leading dash of an option.
pub fn path_argument(path: &Path) -> String {
    match path.as_os_str().as_encoded_bytes().starts_with(b"-") {
        true => quoted(&Path::new(".").join(path)),
        false => quoted(path),
    }
}

/// Writes the commands that take a replay log.
#[derive(Clone, Debug, Default)]
pub struct LogCommands {
    program: String,
    /// The further arguments that the logs of a scenario need, such as its manifest.
    options: BTreeMap<String, String>,
}

impl LogCommands {
    /// The commands of a program, whose name is already quoted.
    pub fn of(program: &str) -> LogCommands {
        LogCommands { program: program.to_owned(), options: BTreeMap::new() }
    }

    /// Adds the quoted arguments for the logs of a scenario. Each begins with a space.
    pub fn add_options(&mut self, scenario: &str, options: String) {
        self.options.insert(scenario.to_owned(), options);
    }

    /// The line that runs a subcommand, such as `replay`, on a log of this scenario.
    pub fn line(&self, subcommand: &str, scenario: &str, log: &Path) -> String {
        let options = self.options.get(scenario).map_or("", String::as_str);
        format!("{} {subcommand} {}{options}", self.program, path_argument(log))
    }
}

/// A span of seconds with up to three digits, in a fitting unit.
pub(crate) fn rounded(seconds: f64) -> String {
    match seconds {
        s if s < 1.0 => format!("{:.0}ms", s * 1_000.0),
        s if s < 120.0 => format!("{s:.1}s"),
        s if s < 7_200.0 => format!("{:.1}min", s / 60.0),
        s if s < 172_800.0 => format!("{:.1}h", s / 3_600.0),
        s => format!("{:.1} days", s / 86_400.0),
    }
}

/// The longest name of a log before its seed, in bytes; file systems take 255.
const LONGEST_NAME: usize = 160;

/// A file name without extension, of lower-case words in any script: the scenario, its planted bug and more.
/// It never begins with a dash, which commands would take for an option.
pub(crate) fn file_name(scenario: &str, planted: Option<&str>, more: &str) -> String {
    let planted = planted.map(|bug| format!("{bug}-")).unwrap_or_default();
    let text = format!("{scenario}-{planted}{more}");
    let words =
        text.split(|letter: char| !letter.is_alphanumeric()).filter(|word| !word.is_empty());
    let name = words.collect::<Vec<_>>().join("-").to_lowercase();
    match name[..name.floor_char_boundary(LONGEST_NAME)].trim_end_matches('-') {
        "" => "scenario".to_owned(),
        name => name.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_is_quoted_only_if_a_shell_would_take_it_apart() {
        let quoted = |path: &str| quoted(Path::new(path));
        assert_eq!(quoted("logs/counter-7.json"), "logs/counter-7.json");
        assert_eq!(quoted("my logs/a.json"), "'my logs/a.json'");
        assert_eq!(quoted("it's/$HOME"), r"'it'\''s/$HOME'");
    }
}
