//! The pages of a finding and of its campaign.

use serde_json::{from_value, json};
use stormglass_campaign::internal::Tried;
use stormglass_findings::account::Frame;
use stormglass_findings::{Finding, Harm, Label, output};

use crate::browser::Browser;

const MARKUP: &str =
    "\"></title></pre></table><img src=x onerror=alert(1)><script>alert(2)</script>&lt;";

/// A race in which each text of the application is markup.
fn finding(statement: &str) -> Finding {
    let frame =
        Frame { file: MARKUP.into(), line: 7, text: Some(MARKUP.into()), ..Frame::default() };
    let entries = [(0, "Plain"), (1, "Write"), (0, "Fault")]
        .map(|(lane, role)| json!({ "lane": lane, "text": statement, "role": role }));
    Finding {
        labels: vec![Label { frame, remark: "this is refused".into() }],
        lanes: from_value(json!({ "names": [MARKUP, "its double click"], "entries": entries }))
            .expect("these are lanes"),
        facts: vec![("left".into(), format!("a row in orders: note={MARKUP}"))],
        log: Some("a \"log\" #1.json".into()),
        ..Finding::plain(Harm::WrongAmount, MARKUP, "")
    }
}

fn tried(hazard: &str, failure: Option<&str>) -> Tried {
    let row = json!({ "Effect": { "is_of_first_use": false, "position": 0, "name": MARKUP } });
    let cell = json!({ "flow": MARKUP, "message": [0, MARKUP], "row": row, "hazard": hazard });
    Tried {
        cell: from_value(cell).expect("this is a cell"),
        is_made: true,
        failure: failure.map(str::to_owned),
    }
}

/// Checks that these elements are in view with their whole texts, and that no text has become markup.
fn assert_shows(browser: &mut Browser, all: &[(&str, &str)]) {
    for (selector, text) in all {
        let element = format!("document.querySelector('{selector}')");
        let shown = browser.ask(&format!("{element}.innerText"));
        assert!(shown.as_str().is_some_and(|it| it.contains(text)), "{selector}: {shown}");
        let fits = "it => it.getBoundingClientRect().bottom < innerHeight && it.scrollWidth <= it.clientWidth";
        assert_eq!(browser.ask(&format!("({fits})({element})")), true, "{selector}");
    }
    assert_eq!(browser.ask("document.title"), MARKUP);
    assert_eq!(browser.ask("document.querySelectorAll('img, script').length"), 0);
    assert_eq!(browser.ask("document.documentElement.scrollWidth <= innerWidth"), true);
    assert_eq!(browser.troubles(), [""; 0]);
}

#[test]
#[ignore = "slow"]
fn the_page_of_a_campaign_leads_to_its_finding_and_both_show_markup_as_text() {
    let folder = tempfile::tempdir().expect("there is room for a folder");
    let statement = format!("INSERT {MARKUP}{}", "x".repeat(300));
    let (findings, table) =
        ([finding(&statement)], [tried("Kill", None), tried("Race", Some(MARKUP))]);
    for (name, page) in [
        ("shop.html", output::campaign_page(MARKUP, &findings, &table)),
        ("a \"log\" #1.html", output::page(&findings[0], &[])),
    ] {
        std::fs::write(folder.path().join(name), page).expect("the folder can be written to");
    }
    let browser = &mut Browser::start();
    browser.open(&folder.path().join("shop.html"));
    assert_shows(browser, &["h1", "li", "h2", "th[colspan]", "td"].map(|it| (it, MARKUP)));
    assert_shows(browser, &[("td:nth-child(4)", "survives"), ("td:nth-child(5)", "fails (1)")]);

    let linked = browser.ask("document.querySelector('td a').pathname");
    browser.open(linked.as_str().expect("a text").as_ref());
    assert_shows(browser, &["h1", "pre", "th", "dd"].map(|it| (it, MARKUP)));
    assert_shows(browser, &[(".fault:first-child", &statement), (".write:last-child", &statement)]);
}
