//! The checker finds a call that takes effect twice, and spares the equal calls of correct systems.

use std::time::Duration;

use stormglass_outside::Repetition::{Harmful, Tolerated};
use stormglass_outside::{Config, Fault, Repetition, Target};

use crate::{World, request};

/// The verdicts on a run, which has a letter for each event: a `r`equest or an `o`ther type of request of a client; a
/// call that is `a`nswered, `l`oses its answer, is `d`elayed, is `u`navailable, or whose answer is in the `n`etwork;
/// and `.` for a second.
fn verdicts(config: Config, call: &str, events: &str) -> Vec<Repetition> {
    let mut world = World::new(config);
    for event in events.chars() {
        match event {
            'r' | 'o' => world.providers.ledger.note_request(&event.to_string()),
            'a' => _ = world.call(call, None),
            'l' => _ = world.call(call, Some(Fault::LostAnswer)),
            'd' => _ = world.call(call, Some(Fault::LateAnswer(Duration::from_secs(60)))),
            'u' => _ = world.call(call, Some(Fault::Unavailable)),
            'n' => {
                let session = &mut world.connect(80);
                world.say(session, call);
            }
            _ => world.now += Duration::from_secs(1),
        }
    }
    world.providers.ledger.repeats().iter().map(|it| it.repetition).collect()
}

fn of_charge(events: &str) -> Vec<Repetition> {
    verdicts(Config::default(), &request("POST /charges", "", "amount=5"), events)
}

#[test]
fn a_retry_after_a_missing_answer_is_found() {
    for events in ["rla", "rd..a", "rn.a", "orla", "rlla", "rl.a.....rarara", "ra.....rla"] {
        assert_eq!(of_charge(events), [Harmful], "{events}");
    }
}

#[test]
fn the_equal_calls_of_correct_systems_pass() {
    for (system, events) in [
        ("a retry after a refusal", "rua"),
        ("two users who buy the same", "rlra"),
        ("two jobs in a queue", "rr.la"),
        ("two equal calls at once", "rna"),
        ("two equal calls for each request", "rla.....raa"),
        ("a heartbeat", "ra.l.a.a"),
        ("a heartbeat that retries", "a.rla.a"),
        ("a slow heartbeat among requests", "rl.....a..rrr...a"),
    ] {
        assert_eq!(of_charge(events), [], "{system}");
    }
    assert_eq!(of_charge("la"), [Tolerated], "no request has caused it");
}

#[test]
fn the_kind_of_a_call_decides_the_harm() {
    const FORM: &str = "Content-Type: application/x-www-form-urlencoded\r\n";
    for (line, headers, body, wanted) in [
        ("GET /a", "", "", None),
        ("PUT /a", "", "", None),
        ("DELETE /a", "", "", None),
        ("POST /a", "Idempotency-Key: 1\r\n", "", None),
        ("POST /token", FORM, "grant_type=client_credentials", None),
        ("POST /a", FORM, "grant_type=research", Some(Harmful)),
        ("POST /a", "", r#"{"ClientRequestToken":"1"}"#, None),
        ("POST /a", FORM, "ClientToken=1", Some(Harmful)),
        ("POST /a", "Authorization: a/ec2/aws4_request\r\n", r#"{"ClientToken":"1"}"#, None),
        ("PATCH /a", "", "", Some(Tolerated)),
        ("POST /hook", "Webhook-Id: 1\r\n", "", Some(Tolerated)),
        ("POST /hook", "", r#"{"id":7}"#, Some(Harmful)),
        ("POST /hook", "", r#"{"eventId":"7"}"#, Some(Harmful)),
        ("POST /a", "X-Request-Id: 1\r\n", r#"{"order_id":7,"card":{"id":1}}"#, Some(Harmful)),
        ("POST /a", "Idempotency-Key:\r\n", "", Some(Harmful)),
    ] {
        let found = verdicts(Config::default(), &request(line, headers, body), "rla");
        assert_eq!(found.first().copied(), wanted, "{line} {headers} {body}");
    }
}

#[test]
fn a_documented_provider_takes_only_its_own_key() {
    const OF_AWS: &str = "Authorization: a/sqs/aws4_request\r\n";
    const FORM: &str = "Content-Type: application/x-www-form-urlencoded\r\n";
    for (host, headers, body, is_key) in [
        ("api.stripe.com", "Idempotency-Key: 1\r\n", "", true),
        ("api.stripe.com", "X-Idempotency-Key: 1\r\n", "", false),
        ("api.stripe.com", "Idempotency_Key: 1\r\n", "", false),
        ("api.stripe.com", "X-Event-Id: 1\r\n", "", false),
        ("api.stripe.com", "", r#"{"idempotency_key":"1"}"#, false),
        ("api-m.paypal.com", "PayPal-Request-Id: 1\r\n", "", true),
        ("api-m.paypal.com", "Idempotency-Key: 1\r\n", "", false),
        ("events.pagerduty.com", "", r#"{"dedup_key":"1"}"#, true),
        ("events.pagerduty.com", "Idempotency-Key: 1\r\n", "", false),
        ("aws.test", OF_AWS, r#"{"MessageDeduplicationId":"1"}"#, true),
        ("aws.test", &format!("{OF_AWS}{FORM}"), "Entry.1.MessageDeduplicationId=1", true),
        ("aws.test", &format!("{OF_AWS}X-Amzn-Client-Token: 1\r\n"), "", true),
        ("aws.test", &format!("{OF_AWS}Idempotency-Key: 1\r\n"), "", false),
        ("other.test", "X-Idempotency-Key: 1\r\n", "", true),
    ] {
        let call = request("POST /a", headers, body).replace("pay.test", host);
        let wanted = if is_key { &[][..] } else { &[Harmful] };
        assert_eq!(verdicts(Config::default(), &call, "rla"), wanted, "{call}");
    }
}

#[test]
fn a_new_key_or_boundary_does_not_hide_a_retry() {
    let mut world = World::new(Config::default());
    world.providers.ledger.note_request("buy");
    for (word, fault) in [("one", Some(Fault::LostAnswer)), ("two", None)] {
        let headers = format!(
            "Idempotency-Key: {word}\r\nContent-Type: multipart/form-data; boundary={word}\r\n"
        );
        world.call(&request("POST /a", &headers, &format!("--{word}\r\nx\r\n--{word}--")), fault);
    }
    assert_eq!(world.providers.ledger.repeats().len(), 1);
}

#[test]
fn a_retry_among_many_requests_is_found_if_each_has_its_own_content() {
    for (orders, count) in [("1223", 1), ("122", 0), ("122311", 0)] {
        let mut world = World::new(Config::default());
        (0..3).for_each(|_| world.providers.ledger.note_request("buy"));
        for (nth, order) in orders.chars().enumerate() {
            let fault = (nth == 1).then_some(Fault::LostAnswer);
            world.call(&request("POST /charges", "", &order.to_string()), fault);
        }
        assert_eq!(world.providers.ledger.repeats().len(), count, "{orders}");
    }
}

#[test]
fn accepted_calls_may_repeat() {
    for (target, count) in [("pay.test", 0), ("POST pay.test/a", 0), ("pay.test/b", 1), ("mail", 1)]
    {
        let mut config = Config::default();
        config.accept(Target::parse(target).expect("it is valid"));
        assert_eq!(verdicts(config, &request("POST /a", "", ""), "rla").len(), count, "{target}");
    }
}

#[test]
fn a_known_key_with_other_parameters_is_refused() {
    let mut world = World::new(Config::default());
    for (host, line, body, status) in [
        ("pay.test", "POST /a", r#"{"a":1,"b":2}"#, "200"),
        ("pay.test", "POST /a", r#"{"b": 2, "a": 1}"#, "200"),
        ("pay.test", "POST /a", r#"{"a":9,"b":2}"#, "400"),
        ("pay.test", "POST /b", "", "200"),
        ("api.stripe.com", "POST /a", "", "200"),
        ("api.stripe.com", "POST /b", "", "400"),
    ] {
        let call = request(line, "Idempotency-Key: 1\r\n", body).replace("pay.test", host);
        assert_eq!(&world.call(&call, None)[9..12], status, "{call}");
    }
    assert_eq!(world.patterns().len(), 3);
    assert!(world.providers.mismatches().eq(["POST api.stripe.com/b", "POST pay.test/a"]));
}
