//! How answers are compared.

use std::time::Duration;

use stormglass_flows::{Form, FreshValues, Marks, Progress, shows};

use crate::{User, parts, recorded};

#[test]
fn a_difference_is_named_and_changes_nothing() {
    let flow = recorded(&[
        ("POST /orders", r#"303 | Location: /orders/7?a=1 || {"key": "abcdef123456"}"#),
        ("GET /pay/abcdef123456", "304"),
    ]);
    let mut user = User::of(&flow);
    assert_eq!(user.difference("403 | Set-Cookie: a=b"), "status 403 instead of 303");
    assert_eq!(
        user.difference("303 | Location: /orders/new"),
        "a redirect to /orders/new instead of /orders/{id}"
    );
    let answer = r#"303 | Location: /orders/12 | Set-Cookie: a=b || {"key": null}"#;
    assert_eq!(user.difference(answer), "the answer lacks `key`, which step 2 needs");
    user.sends(&[], &answer.replace("null", r#""a\r\nb c""#)).sends(&["/pay/a%0D%0Ab%20c "], "200");
}

#[test]
fn only_a_retry_may_find_its_object_created() {
    let mut user = User::of(&recorded(&[("PUT /a", "201")]));
    assert_eq!(user.difference("200"), "status 200 instead of 201");
    assert_eq!(user.0.answer_to_retry(200, &[], b""), Progress::Next);
}

#[test]
fn a_poll_is_one_step_that_waits_for_a_limited_time() {
    let flow = recorded(&[
        ("GET /job?_=1", r#"200 || {"state": "open", "seconds": 1}"#),
        ("GET /job?_=2", "304"),
        ("GET /job?_=3", r#"200 || {"state": "done", "seconds": 3}"#),
    ]);
    assert_eq!(flow.steps().len(), 1);
    let (mut user, mut waited) = (User::of(&flow), Duration::ZERO);
    assert_eq!(user.difference("500"), "status 500 instead of 200");
    while let Progress::Again(pause) = user.gets(r#"200 || {"state": "open"}"#) {
        waited += pause;
    }
    assert!((120..=130).contains(&waited.as_secs()));
    assert_eq!(user.difference(r#"200 || {"state": "lost"}"#), "`state` is lost instead of done");
    user.sends(&[], r#"200 || {"state": "done", "seconds": 9}"#);
}

#[test]
fn a_poll_may_have_a_long_answer() {
    let answer =
        |state| format!(r#"200 || {{"items": {:?}, "state": "{state}"}}"#, vec!["a"; 30_000]);
    let flow = recorded(&[("GET /job", &answer("open")), ("GET /job", &answer("done"))]);
    let mut user = User::of(&flow);
    assert!(matches!(user.gets(&answer("open")), Progress::Again(_)));
    assert_eq!(user.gets(&answer("done")), Progress::Next);
}

#[test]
fn a_state_that_was_read_once_is_awaited_only_while_work_goes_on() {
    for (old, new, waits) in
        [("paid", "pending", true), ("paid", "shipped", false), ("queued", "running", false)]
    {
        let [old, new] = [old, new].map(|state| format!(r#"200 || {{"status": "{state}"}}"#));
        let progress = User::of(&recorded(&[("GET /order", &old)])).gets(&new);
        assert_eq!(
            progress,
            if waits { Progress::Again(Duration::from_millis(250)) } else { Progress::Next }
        );
    }
}

#[test]
fn a_form_ignores_values_but_not_keys_and_types() {
    let form = |answer: &str| {
        let (status, headers, body) = parts(answer);
        Form::of(status.parse().expect("it is a status"), &headers, body.as_bytes())
    };
    const ORDER: &str =
        r#"200 || {"id": 1, "note": null, "by": {"12": 1}, "lines": [{"sku": "a"}]}"#;
    for (fault_free, given, lacks) in [
        (ORDER, r#"200 || {"id": null, "by": {}, "lines": [], "more": 1}"#, ""),
        (ORDER, r#"200 || {"id": 2, "by": {}, "lines": [{"gift": true}, {"sku": "b"}]}"#, ""),
        (ORDER, r#"200 || {"id": 2, "by": {}, "lines": [{}]}"#, "JSON without `lines.*.sku`"),
        (ORDER, r#"200 || {"id": "2", "by": {}}"#, "a string instead of a number at `id`"),
        (ORDER, "200 || {}", "JSON without `by`"),
        (ORDER, "200 || []", "a list instead of an object"),
        (ORDER, r#"200 || {"id": 1, "no"#, "a body that is not valid JSON"),
        (ORDER, "204", "status 204 instead of 200"),
        (
            "200 | Content-Type: text/html; charset=utf-8 || a",
            "200",
            "an empty body instead of text/html",
        ),
        ("302 | Location: /posts/7/abc", "302 | Location: http://a/posts/1234/xyz?b", ""),
        (
            "302 | Location: /posts/7",
            "302 | Location: /posts/error",
            "a redirect to /posts/error instead of /posts/{id}",
        ),
    ] {
        assert_eq!(form(given).lacks(&form(fault_free)).unwrap_or_default(), lacks, "{given}");
    }
}

#[test]
fn an_error_under_a_status_of_success_has_a_new_mark() {
    let marks = |answer: &str| Marks::of(&parts(answer).1, parts(answer).2.as_bytes());
    let action = |result| {
        format!("200 | Content-Type: text/x-component || 0:{{\"a\":\"$@1\"}}\n1:{result}\n")
    };
    for (usual, given, is_new) in [
        ("200", "200 || no space left", true),
        ("200 || <p class='note green'>", "200 || <p class='note red'>", true),
        ("200 || <p class='a row-1'>one", "200 || <p class=row-22>two", false),
        ("200 || <p class=level>", "200 || <p class=level2>", true),
        ("302 | Location: /a", "302 | Location: /a?failed", true),
        ("302 | Location: /a?id=1", "302 | Location: /a?id=2", false),
        (r#"200 || {"ok": true}"#, r#"200 || {"ok": false}"#, true),
        (r#"200 || {"errors": []}"#, r#"200 || {"errors": [1]}"#, true),
        (r#"200 || {"id": "a"}"#, r#"200 || {"id": "b", "note": null}"#, false),
        (&action(r#"{"ok":true}"#), &action(r#"{"error":"not saved"}"#), true),
        (&action(r#"{"id":1}"#), &action(r#"{"id":2}"#), false),
        ("201 || Created", "200 || OK", false),
    ] {
        assert_eq!(marks(given).exceed(&marks(usual)), is_new, "{given}");
    }
}

#[test]
fn the_new_texts_of_a_page_are_named() {
    let flow = recorded(&[("GET /login", "200 || <h1>Log in</h1>")]);
    let page = "<h1>Log in</h1><script>a<b && c>d</script><p class=a> No such\n user &amp; key</p>";
    assert_eq!(flow.unrecorded_texts(page), ["No such user & key"]);
    assert_eq!(
        flow.unrecorded_texts("<p>Annie</p><p class=errorbox>Too quick</p>"),
        ["Too quick", "Annie"]
    );
}

#[test]
fn a_page_shows_a_value_although_it_escapes_it() {
    for page in ["<li>Ann&#39;s caf&eacute; 7</li>", r#"{"title": "ann's caf\u00e9 7"}"#] {
        assert!(shows(page, "Ann's café 7"), "{page}");
        assert!(!shows(page, "Ann's café 8") && !shows(page, "nn's café 7"), "{page}");
    }
}

#[test]
fn the_item_in_the_query_of_a_redirect_is_no_mark() {
    let marks = |query: &str| {
        stormglass_flows::Marks::of(&[("Location".into(), format!("/index.php?{query}"))], b"")
    };
    assert!(!marks("/posts/8-tulips&saved=1").exceed(&marks("/posts/7-roses&saved=1")));
    assert!(!marks("Tulips3").exceed(&marks("Roses7")));
    assert!(marks("/posts/8-tulips&error").exceed(&marks("/posts/7-roses")));
}

#[test]
fn the_index_of_fresh_values_finds_each_value_that_a_text_shows() {
    let values = ["My first abc", "My first xyz", "ann7@shop.test", "Müller", "Tom & Jo", "Привет"];
    let fresh = FreshValues::from(values.map(str::to_owned));
    for (text, shown) in [
        ("<b>My first xyz</b>, my first abc", &["My first abc", "My first xyz"][..]),
        ("My first abcd, My last xyz, joann7@shop.test", &[]),
        (r#"{"to":"ann7@shop.test","name":"M\u00fcller"}"#, &["Müller", "ann7@shop.test"]),
        ("Tom &amp; Jo: привет", &["Tom & Jo", "Привет"]),
        ("müller", &["Müller"]),
    ] {
        assert_eq!(Vec::from_iter(fresh.shown_in(text)), shown, "{text}");
        assert_eq!(values.iter().filter(|it| shows(text, it)).count(), shown.len(), "{text}");
    }
}
