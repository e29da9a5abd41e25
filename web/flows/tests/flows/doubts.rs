//! The answers that a step accepts although they are unlike the recorded ones, and their mends.

use std::time::Duration;

use stormglass_flows::{Evidence, Flow, Progress};

use crate::mends::{evidence, mended};
use crate::{User, recorded};

/// The evidence of one replay, with its first doubt.
fn doubted(flow: &Flow, answers: &[&str]) -> Evidence {
    let evidence = evidence(flow, &[answers]);
    assert_eq!(evidence.failure, None);
    let (replay, answers) = &evidence.replays[0];
    Evidence { doubt: replay.doubts(answers).into_iter().next(), ..evidence }
}

fn doubt(flow: &Flow, answers: &[&str]) -> Option<String> {
    doubted(flow, answers).doubt.map(|it| format!("{}: {it}", it.step + 1))
}

#[test]
fn a_refusal_with_the_usual_status_is_doubted() {
    for (old, new, expected) in [
        (r#"{"id": 1}"#, "no way", "its answer is plain text"),
        (r#"{"id": 1}"#, r#"{"errors": ["no"]}"#, "its answer has `errors`"),
        (r#"{"id": 1}"#, r#"{"message": "no"}"#, "its answer lacks `id`"),
        (r#"{"ok": true}"#, r#"{"ok": false}"#, r#"its answer says "ok: false""#),
        (r#"{"errno": 0}"#, r#"{"errno": 9}"#, r#"its answer says "errno: 9""#),
        (r#"{"code": 200}"#, r#"{"code": 401}"#, r#"its answer says "code: 401""#),
        ("1", "-1", r#"its answer says "-1""#),
        ("saved", "refused", r#"its answer says "refused""#),
        ("<p>a</p>", "<p class=form-error>a</p>", "its page has the class `form-error`"),
        (
            "<title>Bug 1 saved</title>",
            "<title>Collision</title>",
            r#"its answer says "Collision""#,
        ),
    ] {
        let flow = recorded(&[("POST /a", &format!("200 || {old}"))]);
        assert_eq!(doubt(&flow, &[&format!("200 || {new}")]), Some(format!("1: {expected}")));
    }
    let flow = recorded(&[("POST /a", "302 | Location: /?page=list")]);
    let expected = r#"1: its answer says "login""#;
    assert_eq!(doubt(&flow, &["302 | Location: /?page=login"]).unwrap(), expected);
}

#[test]
fn other_ids_counts_and_fresh_values_are_not_doubted() {
    for (old, new) in [
        (r#"{"id": 1, "more": false, "next": null}"#, r#"{"id": 20, "more": true, "next": "/2"}"#),
        (r#"{"code": "a1b2c3", "error": false}"#, r#"{"code": "x9y8z7", "error": false}"#),
        ("<title>Bug 1: Printer jams</title>", "<title>Bug 20: <0></title><a class=next></a>"),
        ("", "<title>The browser has left this page out</title>"),
        ("7", "20"),
        ("TAGS", "TAGS garden,roses"),
        (
            r#"{"result": 7, "rows": [1], "next": "/2"}"#,
            r#"{"result": 20, "rows": [], "next": null}"#,
        ),
        ("<ul></ul>", "<ul><a class=btn-danger></a></ul>"),
    ] {
        let flow = recorded(&[("POST /a || title=Printer+jams", &format!("200 || {old}"))]);
        assert_eq!(doubt(&flow, &[&format!("200 || {new}")]), None, "{new}");
    }
}

#[test]
fn a_page_must_gain_and_lose_the_texts_of_its_replay() {
    let (with, without) = ("200 || <p>The roller is dirty.</p>", "200 || <p></p>");
    let flow = recorded(&[
        ("POST /notes || text=Hello%21+The+roller+is+dirty.", "200"),
        ("GET /notes", with),
        ("POST /clear", "200"),
        ("GET /notes", without),
    ]);
    let own = "200 || <p><0>.</p>";
    User::of(&flow).sends(&["text=Hello%21%20The%20rolle"], "200");
    assert_eq!(doubt(&flow, &["200", own, "200", without]), None);
    let text = r#"the replay's text for "The roller is dirty""#;
    assert_eq!(doubt(&flow, &["200", without]).unwrap(), format!("2: its answer lacks {text}"));
    let kept = doubt(&flow, &["200", own, "200", own]).unwrap();
    assert_eq!(kept, format!("4: its answer still has {text}"));
}

#[test]
fn a_text_is_fresh_only_if_the_user_has_brought_it() {
    let (page, echo) =
        ("200 || <p>Save my work</p>", "200 || <p>Save my work, very high, in the queue</p>");
    let flow = recorded(&[
        ("GET /", page),
        (
            "POST /a || go=Save+my+work&rank=very+high&status=in+the+queue&note=no+page+shows+this",
            echo,
        ),
    ]);
    assert_eq!(User::of(&flow).0.fresh_values(), [""; 0]);
}

#[test]
fn a_doubt_leads_to_the_id_of_the_replay_s_own_item() {
    let item = |id: u8, text: &str| format!(r#"200 || {{"seq": {id}, "text": "{text}"}}"#);
    let old = item(1, "I like this page");
    let flow =
        recorded(&[("POST /notes || text=I+like+this+page", &old), ("POST /like || note=1", &old)]);
    let evidence = doubted(&flow, &[&item(2, "<0>"), &item(1, "I like that one")]);
    mended(&flow, &evidence, 1).sends(&[], &item(5, "<0>")).sends(&["note=5"], "200");
    for reading in flow.mended(&evidence) {
        assert!(!User::of(&flow.read_as(&reading)).request().contains("this+page"));
    }
}

#[test]
fn a_doubt_about_a_later_replay_makes_values_unique() {
    let flow = recorded(&[("POST /a || word=spring&host=garden", r#"200 || {"status": "done"}"#)]);
    let refused = doubted(&flow, &[r#"200 || {"status": "taken"}"#]);
    let request = mended(&flow, &Evidence { has_passed: true, ..refused }, 0).request();
    assert!(!request.contains("spring") && !request.contains("garden"), "{request}");
}

#[test]
fn a_write_may_need_a_later_second_than_the_one_before() {
    let page = |text: &str| format!("200 || <p>{text}</p>");
    let flow = recorded(&[
        ("POST /new", "200"),
        ("POST /edit || text=Water+the+roses", &page("Water the roses")),
    ]);
    let flow = flow.read_as(&flow.mended(&doubted(&flow, &["200", &page("")]))[0]);
    let converted = flow.converted(&[]).unwrap();
    assert!(converted.to_string().contains("wait = \"1100ms\""), "{converted}");
    for flow in [flow, Flow::written("test", converted.steps).unwrap()] {
        let mut user = User::of(&flow);
        let prepare = |user: &mut User| user.0.prepare(&mut || 0, &[], &[].into());
        assert_eq!(prepare(&mut user), Progress::Next);
        assert_eq!(prepare(user.sends(&[], "200")), Progress::Again(Duration::from_millis(1100)));
        assert_eq!(prepare(&mut user), Progress::Next);
    }
}
