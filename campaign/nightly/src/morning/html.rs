//! The morning report as a page without scripts. It links to files in its own folder.

use std::fmt::Write as _;
use std::path::Path;

use stormglass_campaign::internal::LogCommands;
use stormglass_replay::escaped;

use super::outline::{Entry, Section};
use super::{Morning, Overview};

impl Morning {
    /// The report as a page for the folder of its logs. Command lines in it begin with this program.
    pub fn html(&self, program: &str) -> String {
        self.page(&LogCommands::of(program), None)
    }

    /// The same page with the duration, a table of the scenarios, and the trend of the last nights.
    pub fn html_with(&self, program: &str, overview: &Overview) -> String {
        self.page(&LogCommands::of(program), Some(overview))
    }

    /// Either page, with commands that may name a manifest.
    #[doc(hidden)]
    pub fn page(&self, commands: &LogCommands, overview: Option<&Overview>) -> String {
        let (sentence, style) = (escaped(&self.sentence()), include_str!("page.css"));
        let commit = self.commit.as_ref().map(|commit| format!(", commit {commit:.12}"));
        let duration = overview.map(|overview| format!(", {} of search", overview.duration()));
        let [commit, duration] = [commit, duration].map(Option::unwrap_or_default);
        let about = escaped(&format!("Morning report of {}{commit}{duration}", self.date));
        let mut page = format!(
            "<!DOCTYPE html>\n<html lang=\"en\">\n<meta charset=\"utf-8\">\n\
             <meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n\
             <title>{sentence}</title>\n<style>\n{style}</style>\n<main>\n"
        );
        page.extend(
            self.invalidity().map(|line| format!("<p role=\"alert\">{}</p>\n", escaped(&line))),
        );
        let _ = writeln!(page, "<p class=\"about\">{about}</p>\n<h1>{sentence}</h1>");
        page.extend(self.costs().map(|line| format!("<p>{}</p>\n", escaped(&line))));
        page.extend(overview.map(Overview::scenarios));
        for Section { heading, entries } in self.sections(commands) {
            let entries: String = entries.iter().map(article).collect();
            let _ = writeln!(page, "<section>\n<h2>{heading}</h2>\n{entries}</section>");
        }
        page.extend(overview.map(Overview::trend));
        page + "</main>\n</html>\n"
    }
}

fn article(entry: &Entry<'_>) -> String {
    let class = if entry.is_worse { " class=\"worse\"" } else { "" };
    let tag = if entry.facts.is_empty() { "p" } else { "h3" };
    let links = link(entry.page, "diagram") + &link(entry.log, "log");
    let mut html = format!("<article{class}>\n<{tag}>{}{links}</{tag}>\n", escaped(&entry.title));
    for (fact, log) in &entry.facts {
        let _ = writeln!(html, "<p>{}{}</p>", escaped(fact), link(*log, "log"));
    }
    if !entry.summary.is_empty() {
        let lines: Vec<_> = entry.summary.iter().map(|line| escaped(line)).collect();
        let _ = writeln!(html, "<pre>{}</pre>", lines.join("\n"));
    }
    html.extend(
        entry
            .command
            .iter()
            .map(|line| format!("<pre class=\"command\">{}</pre>\n", escaped(line))),
    );
    html + "</article>\n"
}

fn link(file: Option<&Path>, text: &str) -> String {
    let Some(name) = file.and_then(Path::file_name) else { return String::new() };
    let encoded = |byte: &u8| match byte.is_ascii_alphanumeric() || b"-._".contains(byte) {
        true => char::from(*byte).to_string(),
        false => format!("%{byte:02X}"),
    };
    let address: String = name.as_encoded_bytes().iter().map(encoded).collect();
    format!(" <a href=\"{address}\">{text}</a>")
}
