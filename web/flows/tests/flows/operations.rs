//! The habits of frameworks and providers: operations, prefetches, streams, events and signatures.

use std::time::Duration;

use serde_json::json;
use stormglass_flows::{Flow, Obstacle, Once, Progress, WrittenBody, WrittenStep};

use crate::{User, recorded};

#[test]
fn an_error_under_status_200_is_a_difference_unless_it_was_recorded() {
    for (request, name, right, wrong) in [
        (
            r#"POST /graphql || {"query": "mutation Pay { pay }"}"#,
            Some("Pay"),
            r#"{"errors": []}"#,
            r#"{"errors": [{"message": "no"}]}"#,
        ),
        (
            r#"POST /rpc || {"jsonrpc": "2.0", "method": "pay"}"#,
            Some("pay"),
            r#"{"error": null}"#,
            r#"{"error": {"message": "no"}}"#,
        ),
        (
            "POST /api/trpc/s3.upload?batch=1",
            Some("s3.upload"),
            "[{}]",
            r#"[{}, {"error": {"json": {"message": "no"}}}]"#,
        ),
        (
            "POST / | Next-Action: 70",
            None,
            "0:{\"a\":\"$@1\"}\n1:{\"error\":\"$undefined\"}",
            "0:{\"a\":\"$@1\"}\n1:{\"error\":\"no\"}",
        ),
    ] {
        let [right, wrong] = [right, wrong].map(|it| format!("200 || {it}"));
        let flow = recorded(&[(request, &right), (request, &wrong)]);
        assert_eq!(flow.steps()[0].operation(), name);
        let mut user = User::of(&flow);
        assert_eq!(user.difference(&wrong), "the operation reports an error: no");
        user.sends(&[], &right).sends(&[], &wrong);
    }
}

#[test]
fn a_prefetch_is_a_step_only_if_its_page_was_used() {
    let flow = recorded(&[
        ("GET /about?_rsc=1 | Next-Router-Prefetch: 1", "200"),
        ("GET /new | X-Sec-Purpose: prefetch", "200"),
        ("POST /items | Referer: https://localhost:3000/new", "201"),
        ("GET /new", "200"),
        ("GET /new | X-Sec-Purpose: prefetch | Referer: https://localhost:3000/new", "200"),
        ("POST /more | Referer: https://localhost:3000/new", "201"),
    ]);
    assert_eq!(
        Vec::from_iter(flow.steps().iter().map(|it| it.label())),
        ["GET /new", "POST /items", "GET /new", "POST /more"]
    );
    assert_eq!(flow.dropped()[0].obstacle, Obstacle::Prefetch);
}

#[test]
fn a_corrected_query_is_followed_once() {
    let mut user = User::of(&recorded(&[("GET /a?_rsc=x", "200")]));
    assert_eq!(user.difference("307 | Location: /login"), "status 307 instead of 200");
    assert_eq!(user.gets("307 | Location: /a?_rsc=y"), Progress::Again(Duration::ZERO));
    assert_eq!(user.difference("307 | Location: /a?_rsc=z"), "status 307 instead of 200");
    user.sends(&["GET /a?_rsc=y "], "200");
}

#[test]
fn a_write_that_answers_with_a_stream_supplies_values() {
    let stream = |id| {
        format!(
            "200 | Content-Type: text/event-stream || data: {{\"word\": \"é\"}}\n\ndata: {{\"chat_id\": {id}}}\n\n"
        )
    };
    let flow = recorded(&[("POST /chats", &stream(1)), ("GET /chats/1", "200")]);
    User::of(&flow).sends(&[], &stream(4)).sends(&["/chats/4 "], "200");
}

#[test]
fn events_and_idempotency_keys_are_recognised() {
    let flow = recorded(&[
        (
            r#"POST /hook || {"id": "evt_1a2b3c", "type": "plan.changed", "created": 1700000000, "amount": 5}"#,
            "200",
        ),
        (r#"POST /hook | Webhook-Id: msg_123456 || {"created": 1700000060, "amount": 2}"#, "200"),
        ("POST /pay | Idempotency-Key: key-123456", "200"),
        (r#"POST /files || {"id": "doc-123456", "type": "image"}"#, "200"),
    ]);
    let steps = flow.steps();
    assert_eq!(
        Vec::from_iter(steps.iter().map(|it| it.once())),
        [Some(Once::Event), Some(Once::Event), Some(Once::Keyed), None]
    );
    assert!(steps[1].is_newer_than(&steps[0]) && !steps[0].is_newer_than(&steps[1]));
    assert!(!User::of(&flow).request().contains("evt_1a2b3c"));
}

#[test]
fn a_reversed_replay_names_the_same_items_in_the_other_order() {
    let flow = recorded(&[
        ("POST /cart || item=1", "200"),
        ("POST /cart || item=2", "200"),
        (r#"POST /pay || {"items": [1, 2]}"#, "200"),
    ]);
    User(User::of(&flow).0.reversed())
        .sends(&["item=2"], "200")
        .sends(&["item=1"], "200")
        .sends(&["[2,1]"], "200");
}

/// The expected values are those of Python's `hmac`.
#[test]
fn signatures_follow_their_providers() {
    for (scheme, expected) in [
        ("stripe", "Stripe-Signature: t=99,v1=b3e72a8279418fd8"),
        ("paddle", "Paddle-Signature: ts=99;h1=a76795ceb07d4a13"),
        ("github", "X-Hub-Signature-256: sha256=74f56536f54d0f4d"),
        ("slack", "X-Slack-Signature: v0=d73ff665a99b984c"),
        ("shopify", "X-Shopify-Hmac-Sha256: dPVlNvVND03oOGA0hLG+nD+cZIoqg687D+mN/bySio4="),
        ("standard", "webhook-signature: v1,YZAwuetr4Q0yDAlZ96G9tMtVzlWHMOTaS7z+IWIzhII="),
    ] {
        let step = WrittenStep {
            method: "POST".into(),
            path: "/hook".into(),
            headers: vec![
                ("Webhook-Id".into(), "msg_1".into()),
                ("stripe-signature".into(), "old".into()),
            ],
            body: Some(WrittenBody::Text("paid".into())),
            sign: serde_json::from_value(json!({ "as": scheme, "secret": "whsec_a2V5" })).unwrap(),
            ..WrittenStep::default()
        };
        let mut user = User::of(&Flow::written("test", vec![step]).unwrap());
        user.0.prepare(&mut || 99, &[], &[].into());
        assert_eq!(user.request().contains(": old"), scheme != "stripe");
        user.sends(&[expected], "200");
    }
}
