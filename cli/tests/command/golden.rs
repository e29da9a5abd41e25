//! The exact output of the command, with times and rates masked.

use std::path::Path;

use tempfile::tempdir;

use crate::logs::{changed, drifted, find, small_log};
use crate::{Ran, run, text};

/// Runs a command and compares its output with a golden file.
fn golden(name: &str, folder: &Path, arguments: &[&str]) {
    let Ran { code, out, errors } = run(arguments);
    let shown = |text: &str| text.replace(self::text(folder), "FOLDER");
    let out = if arguments.contains(&"--json") { masked_json(&out) } else { masked(&out) };
    let arguments = arguments.join(" ");
    let output = shown(&format!("$ stormglass {arguments}\n{out}{errors}= {code}\n"));
    golden_text(name, &output);
}

/// Compares a text with a golden file.
fn golden_text(name: &str, output: &str) {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/golden").join(name);
    println!("{output}");
    stormglass_generated::check(path, output);
}

/// Replaces the text after a marker by ~, up to a second marker or the end of the line.
fn mask(line: &str, after: &str, before: &str) -> String {
    let Some((start, rest)) = line.split_once(after) else { return line.to_owned() };
    format!("{start}{after}~{}", rest.find(before).map_or("", |end| &rest[end..]))
}

/// Masks rates and real times.
fn masked(out: &str) -> String {
    let line = |line: &str| match line.contains(" events/s, ") {
        true => mask(&mask(line, " events, ", " events/s, "), " simulated in ", ", "),
        false => mask(line, " runs, ", " s: "),
    };
    out.lines().map(|text| line(text) + "\n").collect()
}

/// Masks rates and real times in the output of `--json`.
pub fn masked_json(out: &str) -> String {
    let mut value: serde_json::Value = serde_json::from_str(out).expect("one JSON object");
    mask_value(&mut value);
    format!("{value:#}\n")
}

fn mask_value(value: &mut serde_json::Value) {
    match value {
        serde_json::Value::Object(fields) => fields.iter_mut().for_each(|(key, value)| {
            if key == "elapsed_s" || key == "events_per_s" {
                assert!(value.is_number(), "{key} is finite: {value}");
                *value = "~".into();
            } else {
                mask_value(value);
            }
        }),
        serde_json::Value::Array(items) => items.iter_mut().for_each(mask_value),
        _ => {}
    }
}

#[test]
fn golden_list_and_run() {
    let folder = tempdir().expect("a folder");
    let golden = |name, arguments: &[&str]| golden(name, folder.path(), arguments);
    golden("version.txt", &["--version"]);
    golden("list.txt", &["list"]);
    golden("list.json.txt", &["list", "--json"]);
    golden("run.txt", &["run", "counter", "--seed", "1"]);
    let planted = ["run", "counter", "--seed", "11", "--planted", "answers-first"];
    golden("run-planted.txt", &planted);
    golden("run-story.txt", &[&planted[..], &["--story"]].concat());
    golden("run.json.txt", &[&planted[..], &["--json"]].concat());
}

#[test]
#[ignore = "slow"]
fn golden_campaigns() {
    let folder = tempdir().expect("a folder");
    let out = text(folder.path());
    let golden = |name, arguments: &[&str]| {
        let seeds = ["--seeds", "0..100", "--out", out];
        golden(name, folder.path(), &[arguments, &seeds[..]].concat());
    };
    golden("campaign.txt", &["campaign", "counter"]);
    golden("campaign.json.txt", &["campaign", "counter", "--json"]);
    let planted = ["campaign", "counter", "--planted", "answers-first"];
    golden("campaign-planted.txt", &planted);
    golden("campaign-planted.json.txt", &[&planted[..], &["--json"]].concat());
    golden("campaign-all-planted.txt", &["campaign", "all", "--planted", "all", "--jobs", "1"]);
    golden("planted.txt", &["planted"]);
    golden("planted.json.txt", &["planted", "counter", "--json"]);
}

#[test]
#[ignore = "slow"]
fn golden_logs() {
    let (folder, log) = small_log();
    let large = find(folder.path(), "tells-once", "1");
    let drifted = changed(&log, "drifted.json", |log| {
        log["expected"]["chain"] = "0123456789abcdef".into();
        log["story"][0] = "it was \u{1b}[31mred\nonce".into();
        let more = serde_json::json!({"timer": {"node": 0, "kind": "No", "nth": 1, "late": "1s"}});
        log["deviations"].as_array_mut().expect("a list").push(more);
    });
    let compact = folder.path().join("compact.bin");
    let golden = |name, arguments: &[&str]| golden(name, folder.path(), arguments);
    golden("replay.txt", &["replay", text(&log)]);
    golden("replay.json.txt", &["replay", text(&log), "--json"]);
    golden("replay-story.txt", &["replay", text(&log), "--story"]);
    golden("replay-story.json.txt", &["replay", text(&log), "--story", "--json"]);
    golden("replay-healthy.txt", &["replay", text(&log), "--healthy"]);
    golden("replay-drifted.txt", &["replay", text(&drifted)]);
    let late = crate::repair::too_late(folder.path());
    let repair = ["replay", text(&late), "--repair"];
    golden("repair.txt", &repair);
    golden("repair-story.json.txt", &[&repair[..], &["--story", "--json"]].concat());
    golden("repair-healthy.txt", &[&repair[..], &["--healthy", "--runs", "400"]].concat());
    golden("story.txt", &["story", text(&log)]);
    golden("explain.txt", &["explain", text(&log)]);
    golden("explain.json.txt", &["explain", text(&log), "--json"]);
    golden("story-drifted.txt", &["story", text(&drifted)]);
    golden("story.json.txt", &["story", text(&log), "--json"]);
    let (page, diagram) = (folder.path().join("page.html"), folder.path().join("diagram.svg"));
    let drawn = ["story", text(&log), "--html", text(&page), "--svg", text(&diagram)];
    golden("story-drawn.txt", &drawn);
    golden("story-drawn.json.txt", &["story", text(&drifted), "--svg", text(&diagram), "--json"]);
    let drawn = std::fs::read_to_string(&diagram).expect("it was written");
    golden_text("diagram.svg", &drawn.replace(text(folder.path()), "FOLDER"));
    golden("shrink.txt", &["shrink", text(&large)]);
    golden("shrink.json.txt", &["shrink", text(&large), "--json"]);
    let prove = ["shrink", text(&large), "--prove", "--prove-runs", "5000"];
    golden("shrink-prove.txt", &prove);
    golden("shrink-prove.json.txt", &[&prove[..], &["--json"]].concat());
    let absent = changed(&log, "absent.json", |log| log["planted"] = None::<&str>.into());
    golden("shrink-absent.txt", &["shrink", text(&absent)]);
    golden("convert.txt", &["convert", text(&log), text(&compact)]);
    golden("convert.json.txt", &["convert", text(&log), text(&compact), "--json"]);
}

#[test]
fn golden_corpus() {
    let (folder, log) = small_log();
    let kept = folder.path().join("kept.json");
    std::fs::rename(&log, &kept).expect("the folder is writable");
    let corpus = ["corpus", text(folder.path())];
    let golden = |name, arguments: &[&str]| golden(name, folder.path(), arguments);
    run(&["convert", text(&kept), text(&folder.path().join("below/kept.bin"))]);
    std::fs::write(folder.path().join("readme.txt"), "no log").expect("a file");
    golden("corpus.txt", &corpus);
    std::fs::write(folder.path().join("broken.json"), "{").expect("a file");
    drifted(&kept);
    golden("corpus-broken.txt", &corpus);
    golden("corpus.json.txt", &[&corpus[..], &["--json"]].concat());
}
