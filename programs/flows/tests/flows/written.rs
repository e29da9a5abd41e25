//! Flows that a manifest spells out.

use serde_json::json;
use stormglass_flows::{Flow, WrittenBody, WrittenStep};

use crate::User;

fn step(request: &str, body: Option<WrittenBody>) -> WrittenStep {
    let (method, path) = request.split_once(' ').expect("it has a method");
    WrittenStep { method: method.into(), path: path.into(), body, ..WrittenStep::default() }
}

#[test]
fn placeholders_are_filled_and_encoded() {
    let body =
        json!({ "id": "{1.items.0.id}", "note": "{fresh}: {1.name}", "query": "{ a }", "n": 1 });
    let steps = vec![
        WrittenStep {
            status: Some(201),
            ..step("POST /items", Some(WrittenBody::Text("{fresh}".into())))
        },
        WrittenStep {
            headers: vec![("X-Name".into(), "a {1.name}".into())],
            ..step("PUT /items/{1.items.0.id}?name={1.name}&b=%20", Some(WrittenBody::Json(body)))
        },
        step("GET {1.location}", None),
    ];
    let mut user = User::of(&Flow::written("test", steps).expect("it is valid"));
    assert_eq!(user.difference("200"), "status 200 instead of 201");
    assert_eq!(user.difference("201 || {}"), "the answer lacks `items.0.id`, which step 2 needs");
    let body = r#"{"id":7,"n":1,"note":"<0>: a\"&b","query":"{ a }"}"#;
    user.sends(
        &["|| <0>"],
        r#"201 | Location: http://a/b?c=d || {"items": [{"id": 7}], "name": "a\"&b"}"#,
    )
    .sends(&["PUT /items/7?name=a%22%26b&b=%20 ", "X-Name: a a\"&b", body], "302");
    assert_eq!(user.difference("404"), "status 404 instead of a success");
    user.sends(&["GET /b?c=d "], "200");
}

#[test]
fn a_written_step_sends_the_csrf_token_of_the_last_page() {
    let form = WrittenBody::Form(vec![("to".into(), "{fresh}@a".into())]);
    let steps = vec![step("GET /", None), step("POST /a", Some(form)), step("DELETE /a", None)];
    User::of(&Flow::written("test", steps).expect("it is valid"))
        .sends(&[], "200 | Set-Cookie: csrftoken=c || <input name=csrfmiddlewaretoken value=t>")
        .sends(&["|| to=<0>%40a&csrfmiddlewaretoken=t"], "200")
        .sends(&["X-CSRFToken: c"], "200");
}

#[test]
fn a_mistake_names_its_step() {
    for (request, problem) in [
        ("GET items", "write a method and a path"),
        ("GET /items/{id}", "`{id}` is no placeholder"),
        ("GET /items/{2.id}", "`{2.id}` names no earlier step"),
        ("GET /items/{0.id}", "`{0.id}` names no earlier step"),
        ("GET /{fresh.name}", "`{fresh.name}` is unknown"),
    ] {
        let error = Flow::written("test", vec![step("GET /", None), step(request, None)])
            .expect_err(request);
        assert!(
            error.to_string().starts_with(&format!("step 2 ({request}): {problem}")),
            "{error}"
        );
    }
    assert!(Flow::written("test", Vec::new()).is_err());
}
