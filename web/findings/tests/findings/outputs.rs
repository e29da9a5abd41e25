//! Findings as text, pages, annotations and SARIF.

use stormglass_findings::output::{self, Located};
use stormglass_findings::{Finding, Harm};
use stormglass_searchers::{Cell, Hazard, Row, Tried};

use crate::{explain, interrupted};

#[test]
fn the_texts_of_an_application_stay_text_in_each_form() {
    const HOSTILE: &str = "<script>```[a](b)\n::error::\x1b[2J{0}%0A";
    let [mut run, mut control] = interrupted("views.py:buy:20", "views.py:buy:24");
    for act in run.acts.iter_mut().chain(&mut control.acts) {
        act.text = HOSTILE.into();
        act.stack.iter_mut().for_each(|it| it.text = Some(HOSTILE.into()));
    }
    let finding = &Finding { title: HOSTILE.into(), ..explain(&Harm::HalfDone, [&run, &control]) };
    let located = Located { finding, file: "a b,c:[d].py".into(), line: 1 };
    let [text, markdown] = [output::text(finding, &[], 200), output::markdown(finding)];
    assert!(
        [&text, &markdown].iter().all(|it| !it.contains('\x1b') && !it.contains("\n::")),
        "{text}"
    );
    assert!(
        markdown.starts_with("# ```` <script>") && markdown.contains("\n````text\n"),
        "{markdown}"
    );
    for page in [
        output::page(finding, &[]),
        output::campaign_page(HOSTILE, std::slice::from_ref(finding), &[]),
    ] {
        assert!(page.contains("&lt;script&gt;") && !page.contains("<script"), "{page}");
    }
    let annotation = output::annotation(&located);
    assert!(annotation.starts_with("::error file=a b%2Cc%3A[d].py,line=1,title="), "{annotation}");
    assert!(!annotation.contains('\n') && annotation.contains("%250A"), "{annotation}");
    let notice = output::Notice { kind: "workload", is_error: false, text: "[a](b)".to_owned() };
    let invocation = output::Invocation { is_complete: true, notices: vec![notice] };
    let sarif = output::sarif(&[located], &invocation);
    let sarif: serde_json::Value = serde_json::from_str(&sarif).unwrap();
    let notices = &sarif["runs"][0]["invocations"][0]["toolExecutionNotifications"];
    assert_eq!(notices[0]["message"]["text"], r"\[a\](b)");
    let result = &sarif["runs"][0]["results"][0];
    assert_eq!(
        result["locations"][0]["physicalLocation"]["artifactLocation"]["uri"],
        "a%20b%2Cc%3A%5Bd%5D.py"
    );
    assert!(
        result["message"]["text"]
            .as_str()
            .is_some_and(|it| it.contains(r"\[a\](b)") && it.contains("{{0}}"))
    );
}

#[test]
fn the_page_of_a_campaign_folds_the_rows_of_a_request_that_have_equal_names_and_results() {
    let runs = [
        (0, "commit to job", None),
        (0, "commit to page", None),
        (0, "commit to job", Some("half done")),
        (0, "commit to job", None),
        (0, "commit to job", None),
        (1, "commit to job", None),
    ];
    let tried = |(position, (message, name, failure)): (usize, (u32, &str, Option<&str>))| {
        let row = Row::Effect { is_of_first_use: false, position, name: name.to_owned() };
        let message = Some((message, format!("POST /{message}")));
        let cell = Cell { flow: "edit".to_owned(), message, row, hazard: Hazard::Error };
        Tried { cell, is_made: true, failure: failure.map(str::to_owned) }
    };
    let table = Vec::from_iter(runs.into_iter().enumerate().map(tried));
    let page = output::campaign_page("FAILED", &[], &table);
    let rows = page.lines().filter_map(|line| line.strip_prefix("<tr><td>")?.split("<td>").next());
    assert_eq!(
        Vec::from_iter(rows),
        [
            r#"commit to job <small>3 times</small><td class="survives">survives"#,
            r#"commit to page<td class="survives">survives"#,
            r#"commit to job<td class="error" title="half done">fails"#,
            r#"commit to job<td class="survives">survives"#,
        ]
    );
}
