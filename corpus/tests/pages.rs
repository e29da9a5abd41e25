//! The stories of logs as pages, opened in a real browser from disk.

mod browser;
mod findings;

use std::path::Path;

use browser::Browser;
use serde_json::Value;
use stormglass_campaign::{Job, Options};
use stormglass_nightly::{Canary, Ledger, Night};
use stormglass_replay::{Picture, RawLog};

/// Logs of different machines and scenarios: with a clog and a crash, with lost messages, and with a
/// long run.
const LOGS: [&str; 3] = [
    "faction-bootstrap/completion-not-retried.json",
    "replica-partition/renumbers-chunks.json",
    "faction-churn/conclusion-forgotten-on-restart.json",
];

fn picture(log: &str) -> Picture {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(log);
    let log = RawLog::open(&path).expect("it is in the corpus");
    let scenario = stormglass_scenarios::registry().of(&log, false).expect("it is known");
    scenario.picture(&log).expect("it makes sense")
}

/// A browser that shows the page of a log.
fn opened(browser: &mut Browser, folder: &Path, log: &str) {
    let path = folder.join("story.html");
    std::fs::write(&path, picture(log).html()).expect("the folder can be written to");
    browser.open(&path);
}

/// What the page knows of its steps.
const STEPS: &str = "JSON.parse(document.getElementById('steps').textContent)";

/// The number of the chosen step.
fn chosen(browser: &mut Browser) -> u64 {
    let number = browser.ask("Number(document.querySelector('.entry.chosen').dataset.entry)");
    number.as_u64().expect("one is chosen")
}

#[test]
#[ignore = "slow"]
fn stories_open_in_a_browser_and_can_be_walked_through() {
    let mut browser = Browser::start();
    let folder = tempfile::tempdir().expect("there is room for a folder");
    for log in LOGS {
        opened(&mut browser, folder.path(), log);
        assert_eq!(browser.troubles(), [""; 0], "{log}");
        it_opens_at_the_violation_with_a_linked_summary(&mut browser, log);
        every_message_is_an_arrow(&mut browser, log);
        a_click_shows_what_a_step_did(&mut browser, log);
        keys_walk_through_the_run(&mut browser, log);
        the_slider_shows_the_states_of_all_nodes(&mut browser, log);
        lines_are_whole_on_demand(&mut browser, log);
        the_list_is_searched_and_filtered(&mut browser, log);
        a_passing_run_is_beside_the_failing_one(&mut browser, log);
        assert_eq!(browser.troubles(), [""; 0], "{log}");
        let fetched = browser.ask("performance.getEntriesByType('resource').length");
        assert_eq!(fetched, 0, "{log} needs something else");
    }
    what_is_seen_is_light_or_dark(&mut browser);
    pictures_are_whole(&mut browser, folder.path());
}

fn it_opens_at_the_violation_with_a_linked_summary(browser: &mut Browser, log: &str) {
    let is_in_view = |selector| {
        format!(
            "(({{ top }}) => top > 0 && top < innerHeight)\
             (document.querySelector('{selector}').getBoundingClientRect())"
        )
    };
    for selector in [".entry.chosen", "#summary"] {
        assert_eq!(browser.ask(&is_in_view(selector)), true, "{log}: {selector}");
    }
    let linked = browser.ask("Number(document.querySelector('.reasons button').dataset.entry)");
    browser.click(".reasons button");
    assert_eq!(linked, chosen(browser), "{log}");
}

fn lines_are_whole_on_demand(browser: &mut Browser, log: &str) {
    let wrapping = "getComputedStyle(document.querySelector('#rows [data-entry]:not(.chosen) td:last-child')).whiteSpace";
    for (key, expected) in [("l", "nowrap"), ("w", "pre-wrap"), ("w", "nowrap")] {
        browser.press(key);
        assert_eq!(browser.ask(wrapping), expected, "{log}");
    }
}

fn the_list_is_searched_and_filtered(browser: &mut Browser, log: &str) {
    let mut rows = |filter: &str, value: &str| {
        let rows = browser.ask(&format!(
            "(() => {{ const filter = document.getElementById('{filter}'); filter.value = '{value}'; \
             filter.dispatchEvent(new Event('input')); \
             return [...document.querySelectorAll('#rows [data-entry]')].map((row) => row.innerText); }})()"
        ));
        serde_json::from_value::<Vec<String>>(rows).expect("they are texts")
    };
    let (all, found) = (rows("search", ""), rows("search", "STARTS"));
    assert!(found.len() > 1 && found.len() < all.len(), "{log}: {found:?}");
    assert!(found.iter().all(|row| row.contains("starts")), "{log}: {found:?}");
    let of_node = rows("place", "node 1");
    assert!(!of_node.is_empty() && of_node.len() < found.len(), "{log}: {of_node:?}");
    assert_eq!(rows("kind", "message"), [""; 0], "{log}");
}

fn a_passing_run_is_beside_the_failing_one(browser: &mut Browser, log: &str) {
    browser.press("p");
    let head = browser.ask("document.querySelector('#passing th:last-child').innerText");
    assert!(head.as_str().is_some_and(|head| head.contains("It lacks: ")), "{log}: {head}");
    for side in ["failing", "passing", "both"] {
        let rows = browser.ask(&format!("document.querySelectorAll('#passing tr.{side}').length"));
        assert_ne!(rows, 0, "{log}: {side}");
    }
}

fn every_message_is_an_arrow(browser: &mut Browser, log: &str) {
    let steps = browser.ask(STEPS);
    let arrows = browser.ask(
        "[...document.querySelectorAll('.drawing .arrow')].map((arrow) => \
         [Number(arrow.dataset.from), Number(arrow.dataset.to || 0), arrow.classList[1]])",
    );
    let (steps, arrows) = (steps.as_array().expect("a list"), arrows.as_array().expect("a list"));
    let mut taken = 0;
    for step in steps {
        let given = step["given"].as_str().expect("a text");
        if given.contains(" receives from ") {
            let to_it: Vec<_> = arrows.iter().filter(|arrow| arrow[1] == step["number"]).collect();
            assert_eq!(to_it.len(), 1, "{log}: {given}");
            assert_eq!(to_it[0][0], step["cause"][0], "{log}: {given}");
            taken += 1;
        }
    }
    assert!(taken > 0, "{log}: nobody hears anything");
    // What is lost in the story is an arrow, too.
    for (words, class) in [(" is lost", "lost"), (" is cut off", "cutoff")] {
        let told = |step: &&Value| {
            let given = step["given"].as_str().expect("a text");
            given.contains(" from ") && given.ends_with(words)
        };
        let of_class = |arrow: &&Value| arrow[2] == class;
        let (told, drawn) =
            (steps.iter().filter(told).count(), arrows.iter().filter(of_class).count());
        assert_eq!(told, drawn, "{log}:{words}");
    }
}

fn a_click_shows_what_a_step_did(browser: &mut Browser, log: &str) {
    let steps = browser.ask(STEPS);
    let steps = steps.as_array().expect("a list");
    let is_rich = |step: &&Value| {
        let states = [&step["before"][0], &step["after"][0]];
        states[0].is_string() && states[1].is_string() && states[0] != states[1]
    };
    let step = steps.iter().find(is_rich).expect("some node changes its state");
    let number = step["number"].as_u64().expect("a number");
    browser.click(&format!("#e{number} .hit"));
    assert_eq!(chosen(browser), number, "{log}");
    let shown = browser.ask("document.getElementById('step').innerText");
    let shown = shown.as_str().expect("a text");
    for part in [&step["given"], &step["before"][0], &step["after"][0]] {
        let part = part.as_str().expect("a text");
        assert!(shown.contains(part), "{log}: {part:?} is not in {shown:?}");
    }
    for effect in step["effects"].as_array().into_iter().flatten() {
        assert!(shown.contains(effect.as_str().expect("a text")), "{log}: {effect}");
    }
    // The sentence beside it is marked, and a click on another one leads to its step.
    let marked = browser.ask("document.querySelector('.sentences .chosen button').dataset.entry");
    assert_eq!(marked, number.to_string());
    let other = ".sentences li.told:not(.chosen) button";
    let its_step = browser.ask(&format!("Number(document.querySelector('{other}').dataset.entry)"));
    assert_ne!(its_step, number, "{log}");
    browser.click(other);
    assert_eq!(its_step, chosen(browser), "{log}");
}

fn the_slider_shows_the_states_of_all_nodes(browser: &mut Browser, log: &str) {
    let mut slide = |place: usize| {
        browser.ask(&format!(
            "(() => {{ const slider = document.getElementById('time'); slider.value = {place}; \
             slider.dispatchEvent(new Event('input')); return 0; }})()"
        ));
        let title = browser.ask("document.getElementById('when').textContent");
        assert_eq!(title, format!("States after step {}", chosen(browser)), "{log}");
        browser.ask("[...document.querySelectorAll('#states tr')].map((row) => row.innerText)")
    };
    let (first, last) = (slide(0), slide(usize::from(u16::MAX)));
    let rows = |states: &Value| states.as_array().expect("a list").len();
    assert!(rows(&last) > 1 && rows(&first) <= rows(&last), "{log}: {first} {last}");
    assert_ne!(first, last, "{log}");
}

fn keys_walk_through_the_run(browser: &mut Browser, log: &str) {
    let steps = browser.ask(STEPS);
    let steps = steps.as_array().expect("a list");
    let number = |position: usize| steps[position]["number"].as_u64().expect("a number");
    browser.press("Home");
    assert_eq!(chosen(browser), number(0), "{log}");
    browser.press("ArrowDown");
    assert_eq!(chosen(browser), number(1), "{log}");
    browser.press("ArrowUp");
    assert_eq!(chosen(browser), number(0), "{log}");
    browser.press("End");
    assert_eq!(chosen(browser), number(steps.len() - 1), "{log}");
    // Back along causality, and forth again.
    let cause = steps.last().expect("there are some")["cause"][0].as_u64();
    let cause = cause.expect("the last step has a cause");
    browser.press("ArrowLeft");
    assert_eq!(chosen(browser), cause, "{log}");
    browser.press("ArrowRight");
    let next = chosen(browser);
    let by = steps.iter().find(|step| step["number"] == next).expect("it is drawn");
    assert_eq!(by["cause"][0], cause, "{log}");
    browser.press("Enter");
    assert_eq!(browser.ask("document.activeElement.id"), "step", "{log}");
    browser.press("Escape");
    assert_eq!(browser.ask("document.activeElement.id"), format!("e{next}"), "{log}");
    browser.press("c");
    assert_eq!(browser.ask("document.body.className"), "only-chain", "{log}");
    browser.press("c");
    assert_eq!(browser.ask("document.body.className"), "", "{log}");
}

fn what_is_seen_is_light_or_dark(browser: &mut Browser) {
    let mut paper = |scheme: &str| {
        let feature = serde_json::json!([{ "name": "prefers-color-scheme", "value": scheme }]);
        let media = serde_json::json!({ "features": feature });
        browser.call("Emulation.setEmulatedMedia", media);
        browser.ask("getComputedStyle(document.body).backgroundColor")
    };
    assert_eq!(paper("light"), "rgb(255, 255, 255)");
    assert_eq!(paper("dark"), "rgb(20, 24, 29)");
}

fn pictures_are_whole(browser: &mut Browser, folder: &Path) {
    for log in LOGS {
        let path = folder.join("story.svg");
        std::fs::write(&path, picture(log).svg()).expect("the folder can be written to");
        browser.open(&path);
        assert_eq!(browser.ask("document.documentElement.tagName"), "svg", "{log}");
        assert_eq!(browser.ask("document.querySelectorAll('parsererror').length"), 0, "{log}");
        assert_eq!(browser.troubles(), [""; 0], "{log}");
    }
}

#[test]
#[ignore = "slow"]
fn the_morning_report_warns_first_and_leads_to_the_page_of_a_failure() {
    let folder = tempfile::tempdir().expect("there is room for a folder");
    let (registry, path) = (stormglass_scenarios::registry(), folder.path().join("report.html"));
    let options = Options { out: folder.path().to_owned(), ..Options::new(0..200) };
    let mut jobs = [Job::new("faction-bootstrap", Some("completion-not-retried"), &options)];
    let ledger = Ledger::open(&folder.path().join("ledger")).expect("it is new");
    let night = Night::begin(ledger, &registry, &mut jobs, &options);
    let report = jobs[0].build(&registry).expect("it is known").campaign(&options);
    let (mut morning, _) = night.end(&[report], None);
    let markup = "</p><img src=x onerror=alert(1)>";
    morning.failures[0].issue = Some(markup.to_owned());
    morning.canary = Some(Canary { subject: (&jobs[0]).into(), found: false });
    std::fs::write(&path, morning.html("stormglass")).expect("the folder can be written to");

    let mut browser = Browser::start();
    browser.open(&path);
    let text = browser.ask("document.body.innerText");
    let text = text.as_str().expect("a text");
    assert!(text.starts_with("NOT VALID") && text.contains(markup), "{text}");
    assert_eq!(browser.ask("document.querySelector('h1').innerText"), morning.sentence());
    let colour =
        browser.ask("getComputedStyle(document.querySelector('[role=alert]')).backgroundColor");
    assert_eq!(colour, "rgb(185, 20, 43)");
    assert_eq!(browser.ask("document.documentElement.scrollWidth <= innerWidth"), true);
    browser.click(".command");
    let selected = browser.ask("getSelection().toString().trim()");
    let log = morning.failures[0].log.as_ref().expect("it has a log");
    assert_eq!(selected, format!("stormglass replay {}", log.display()));
    let linked = browser.ask("decodeURI(document.querySelector('h3 a').pathname)");
    browser.open(Path::new(linked.as_str().expect("a text")));
    every_message_is_an_arrow(&mut browser, "the linked page");
    assert_eq!(browser.troubles(), [""; 0]);
}
