//! The code and the output in the documents are those of the repository.

use std::path::{Path, PathBuf};

use stormglass::campaigns::{Options, campaign};
use stormglass::{Env, Input, Machine, NodeId, Plain, ensure};

fn path(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(name)
}

fn read(name: &str) -> String {
    let path = path(name);
    std::fs::read_to_string(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

/// A file as documents show it: without its first comment and the attributes for the formatter.
fn shown(file: &str) -> String {
    let text = read(file);
    let (_, text) = text.split_once("\n\n").expect("it begins with a comment");
    let lines = text.lines().filter(|line| *line != "#[rustfmt::skip]");
    lines.collect::<Vec<_>>().join("\n")
}

#[track_caller]
fn assert_shows(document: &str, code: &str) {
    assert!(read(document).contains(&format!("```rust\n{code}\n```")), "{document} lacks\n{code}");
}

#[test]
fn the_first_pages_show_whole_files_that_compile() {
    assert_shows("docs/guide/first-test.md", &shown("tests/rumours.rs"));
    assert_shows("docs/guide/campaigns.md", &shown("examples/rumours.rs"));
    assert!(shown("tests/rumours.rs").lines().count() <= 50, "the first test is long");
}

#[test]
fn the_page_on_linearizability_shows_a_whole_file_that_compiles() {
    assert_shows("docs/guide/histories.md", &shown("tests/clients.rs"));
}

#[test]
fn the_page_on_continuous_integration_shows_the_workflow_of_new_projects() {
    let workflow = read("cli/src/commands/new/template/test.yml");
    assert!(read("docs/guide/ci.md").contains(&format!("```yaml\n{workflow}```")));
}

#[test]
fn the_short_script_consists_of_lines_of_a_test_in_their_order() {
    let (page, test) = (read("docs/guide/scripts.md"), read("campaign/tests/scripted.rs"));
    let (_, rest) = page.split_once("```text\n").expect("the page shows a script");
    let (script, _) = rest.split_once("```").expect("it ends");
    assert!(script.lines().count() > 5, "{script}");
    script.lines().fold(test.as_str(), |rest, line| {
        let (_, after) = rest.split_once(line).unwrap_or_else(|| panic!("{line:?} is missing"));
        after
    });
}

/// The page itself is compiled and run as a test of the documentation.
#[test]
fn the_workflow_of_the_page_has_fewer_than_120_lines() {
    let page = read("docs/machines/workflow.md");
    let (_, rest) = page.split_once("```rust\n").expect("it shows a workflow");
    let (workflow, _) = rest.split_once("```").expect("which ends");
    let lines = workflow.lines().count();
    assert!((60..120).contains(&lines), "{lines} lines");
}

#[test]
fn the_table_of_parts_has_each_member_of_the_workspace() {
    let (architecture, manifest) = (read("ARCHITECTURE.md"), read("Cargo.toml"));
    let (_, members) = manifest.split_once("members = [").expect("there are members");
    let (members, _) = members.split_once(']').expect("the list ends");
    let members = members.split(',').map(|member| member.trim().trim_matches('"'));
    for member in members.filter(|member| !member.is_empty()) {
        // The packages with the scenarios of one machine have a row together.
        let row = if member.starts_with("scenarios/") { "scenarios" } else { member };
        assert!(architecture.contains(&format!("| `{row}` |")), "{member} is missing");
    }
}

/// The machine of the first test with a bug: it sends each number only once.
struct Hasty {
    largest: u64,
}

impl Machine for Hasty {
    type Message = u64;
    type Request = u64;
    type Response = ();
    type Timer = ();
    type Record = u64;

    fn restore(&mut self, record: u64) {
        self.largest = record;
    }

    fn state(&self) -> &'static str {
        "Gossiping"
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<Self>) {
        if let Input::Message { message: number, .. } | Input::Request { request: number, .. } =
            input
            && number > self.largest
        {
            self.largest = number;
            env.persist(number);
            env.send(NodeId((env.node().0 + 1) % 3), number);
        }
    }
}

#[test]
fn the_first_test_shows_a_real_failure() {
    let rumours = Plain::new("rumours", 3, |_| Hasty { largest: 0 })
        .ask(5, |rng| 1 + rng.below(100))
        .describe(|node| format!("knows {}", node.largest))
        .finally("all nodes agree", |world| {
            let known: Vec<_> = world.live().map(|(_, node)| node.largest).collect();
            ensure(known.iter().all(|number| *number == known[0]), || format!("{known:?}"))
        });
    let out = tempfile::tempdir().expect("there is room for a folder");
    let options = Options { out: out.path().to_owned(), ..Options::new(0..500) };
    let report = campaign(&rumours, &options);
    let found = &report.failures[0];
    let size = found.shrunk.expect("it was shrunk");
    assert_eq!((found.seed, size.after.deviations), (0, 2), "the text around it says so");
    let summary = found.summary.as_ref().expect("it was shrunk");
    let summary = format!("```text\n{summary}\n```\n");
    stormglass_generated::check_section(path("docs/guide/first-test.md"), "summary", &summary);
}

#[test]
fn the_readme_has_at_most_900_words() {
    assert!(read("README.md").split_whitespace().count() <= 900);
}
