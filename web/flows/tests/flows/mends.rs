//! The readings that the answers of replays suggest.

use std::sync::Arc;

use stormglass_flows::{Evidence, Flow, Progress, Replay, Suspicion};
use stormglass_http::Response;

use crate::{User, parts, recorded};

/// The evidence of replays that get these answers.
pub(crate) fn evidence(flow: &Flow, replays: &[&[&str]]) -> Evidence {
    let mut evidence = Evidence::default();
    for (texts, number) in replays.iter().zip(1..) {
        let (mut user, mut answers) =
            (User(Replay::new(Arc::new(flow.clone()), number)), Vec::new());
        evidence.has_passed = number > 1 && evidence.failure.is_none();
        for (step, text) in texts.iter().enumerate() {
            let text = user.filled(text);
            let (status, headers, body) = parts(&text);
            let status = status.parse().expect("it is a status");
            answers.push(Response {
                status,
                headers,
                body: body.into(),
                codings: Vec::new(),
                may_be_cut: false,
            });
            if let Progress::Differs(difference) = user.gets(&text) {
                evidence.failure = Some((step, Some(difference)));
            }
        }
        evidence.replays.push((user.0, answers));
    }
    evidence
}

/// A user of the reading with this rank.
#[track_caller]
pub(crate) fn mended(flow: &Flow, evidence: &Evidence, rank: usize) -> User {
    User::of(&flow.read_as(&flow.mended(evidence)[rank]))
}

#[test]
fn a_value_of_any_form_comes_from_its_place_in_the_answer() {
    let script = |value: &str| {
        format!(
            r#"200 || <script>var settings = {{"nonce":"{}"}};</script>"#,
            value.replace('/', "\\/")
        )
    };
    for [old, new, next] in [
        ["406386241d", "9f00aa17c2", "abcdef0123"],
        ["a1/b+2c==", "z9/y+8x==", "k/5/l7m8="],
        ["417", "932", "58"],
    ] {
        let flow =
            recorded(&[("GET /", &script(old)), (&format!("POST /posts | X-Check: {old}"), "201")]);
        mended(&flow, &evidence(&flow, &[&[&script(new), "403"]]), 0)
            .sends(&[], &script(next))
            .sends(&[&format!("X-Check: {next} ")], "201");
    }
}

#[test]
fn outdated_ids_are_replaced_although_the_application_accepts_them() {
    let page = |id| format!("200 || <input name=post_ID value={id}><a href=/?p={id}>");
    let flow = recorded(&[
        ("GET /new", &page(7)),
        (r#"POST /?rest_route=%2Fwp%2Fv2%2Fposts%2F7 || {"id": 7, "count": 7}"#, "200"),
        ("GET /?p=7", "200"),
    ]);
    assert_eq!(flow.steps()[1].operation(), Some("/wp/v2/posts/{id}"));
    assert_eq!(flow.mended(&evidence(&flow, &[&[&page(7), "200", "200"]])), []);
    mended(&flow, &evidence(&flow, &[&[&page(8), "200", "200"]]), 0)
        .sends(&[], &page(12))
        .sends(&["posts%2F12 ", r#"{"id": 12, "count": 7}"#], "200")
        .sends(&["/?p=12 "], "200");
}

#[test]
fn a_word_is_a_code_only_if_each_replay_gets_another() {
    let flow = recorded(&[("POST /links", "302 | Location: /etrvbr"), ("GET /etrvbr", "200")]);
    let [one, other] = [["302 | Location: /qwzzop"], ["302 | Location: /signin"]];
    assert_eq!(flow.mended(&evidence(&flow, &[&other, &other])), []);
    mended(&flow, &evidence(&flow, &[&one, &other]), 0)
        .sends(&[], one[0])
        .sends(&["GET /qwzzop "], "200");
}

#[test]
fn the_name_of_a_class_is_no_token() {
    let page = "200 || <a href=/?c=TaskViewController>Plan B</a><a href=/?c=TaskEditController>";
    let flow = recorded(&[("POST / || title=Plan+B", page), ("GET /?c=TaskEditController", "200")]);
    User::of(&flow).sends(&[], "200").sends(&["c=TaskEditController"], "200");
}

#[test]
fn equal_ids_are_told_apart_by_their_links() {
    let page = |comment, topic| {
        format!(
            "200 || <a href=/comment/{comment}/edit>a</a><form action=/comment/{topic}/publish>"
        )
    };
    let flow = recorded(&[("POST /topics", &page(1, 1)), ("POST /comment/1/publish", "200")]);
    mended(&flow, &evidence(&flow, &[&[&page(3, 2), "404"]]), 0)
        .sends(&[], &page(5, 4))
        .sends(&["/comment/4/publish"], "200");
}

#[test]
fn an_id_under_another_name_is_a_guess_that_a_mend_drops() {
    let flow = recorded(&[
        ("POST /users", r#"201 || {"id": 1}"#),
        (r#"POST /a || {"owner_id": 1}"#, "200"),
    ]);
    let new = r#"201 || {"id": 9}"#;
    User::of(&flow).sends(&[], new).sends(&[r#""owner_id": 9"#], "200");
    mended(&flow, &evidence(&flow, &[&[new, "422"]]), 0)
        .sends(&[], new)
        .sends(&[r#""owner_id": 1"#], "200");
}

#[test]
fn mends_of_accounts_and_of_unique_values_combine() {
    let (url, echo) = (
        "https://example.org/articles/bread",
        r#"200 || {"url": "https://example.org/articles/bread"}"#,
    );
    let flow = recorded(&[
        (r#"POST /register || {"username": "annie", "password": "secret"}"#, "200"),
        (&format!("GET /check?url={url} | Authorization: Basic YW5uaWU6c2VjcmV0"), echo),
        (&format!(r#"POST /bookmarks || {{"url": "{url}"}}"#), "200"),
    ]);
    assert!(!User::of(&flow).sends(&["<0>"], "200").request().contains("YW5uaWU6c2VjcmV0"));
    let flow = flow.read_as(&flow.mended(&evidence(&flow, &[&["401"]]))[1]);
    let mut user =
        mended(&flow, &evidence(&flow, &[&["200", echo, "200"], &["200", echo, "409"]]), 0);
    let request = user.sends(&["annie"], "200").sends(&["YW5uaWU6c2VjcmV0"], echo).request();
    assert!(request.contains("//example.org/articles/") && !request.contains(url), "{request}");
}

#[test]
fn a_page_may_welcome_only_its_first_visitor() {
    let flow = recorded(&[("GET /admin", "302 | Location: /welcome")]);
    assert_eq!(flow.mended(&evidence(&flow, &[&["200"]])), []);
    let mut user = mended(&flow, &evidence(&flow, &[&["302 | Location: /welcome"], &["200"]]), 0);
    assert_eq!(user.difference("403"), "status 403 instead of a success");
    user.sends(&[], "200");
}

#[test]
fn ids_are_mended_after_a_page_that_redirects_later_visitors() {
    let (away, page) = ("302 | Location: /home", |id: u8| format!("200 || <a href=/?p={id}>"));
    let flow = recorded(&[("GET /admin", "200"), ("GET /new", &page(7)), ("GET /?p=7", "200")]);
    let second_fails = evidence(&flow, &[&["200", &page(7), "200"], &[away]]);
    let flow = flow.read_as(&flow.mended(&second_fails)[0]);
    mended(&flow, &evidence(&flow, &[&[away, &page(8), "200"]]), 0)
        .sends(&[], away)
        .sends(&[], &page(12))
        .sends(&["/?p=12 "], "200");
}

#[test]
fn a_page_may_appear_only_after_a_moment() {
    let flow = recorded(&[("GET /news", "200")]);
    assert!(matches!(
        mended(&flow, &evidence(&flow, &[&["404"]]), 0).gets("404"),
        Progress::Again(_)
    ));
}

#[test]
fn links_and_codes_come_from_the_replay_s_own_mail() {
    for (request, mail) in [
        ("GET /verify?token=$", "Open http://localhost/verify?next=1&amp;token=$."),
        ("GET /reset/$/", "<a href=\"http://localhost/reset/$/\">"),
        ("POST /login || code=$", "<p style=\"color: #33333333\">Your code: <b>$</b>"),
    ] {
        let flow = recorded(&[
            ("POST /signup || email=annie%40example.org", "200"),
            (&request.replace('$', "11112222"), "200"),
        ]);
        let to = |address: &str, code| Arc::from(format!("{address}\n{}", mail.replace('$', code)));
        let own = User::of(&flow).filled("<0>");
        let mut user = mended(
            &flow,
            &Evidence { mail: vec![to(&own, "33334444")], ..evidence(&flow, &[&["200", "401"]]) },
            0,
        );
        let all = [
            to(&own, "33334444"),
            to("other@example.org", "55556666"),
            to(&own, "77778888"),
            to("third@example.org", "99990000"),
        ];
        user.0.prepare(&mut || 0, &all[..1], &[].into());
        assert!(
            matches!(
                user.sends(&[], "200").0.prepare(&mut || 0, &all[..2], &[].into()),
                Progress::Again(_)
            ),
            "{request}"
        );
        let of_other_flow = [all[0].clone(), to("bob7@b.test", "55556666")];
        let progress = user.0.prepare(&mut || 0, &of_other_flow, &["Bob7".to_owned()].into());
        assert!(matches!(progress, Progress::Again(_)), "{request}");
        assert_eq!(user.0.prepare(&mut || 0, &all, &[].into()), Progress::Next);
        user.sends(&["77778888"], "200");
    }
}

#[test]
fn the_id_of_an_action_is_found_in_another_build() {
    let [old, new, other] = ["a1", "b2", "c3"].map(|it| format!("70{}", it.repeat(20)));
    let script = |id: &str, name| {
        format!(r#"(0,d.createServerReference)("{id}",d.callServer,void 0,"{name}");"#)
    };
    let first = format!(
        "200 | Content-Type: text/javascript || {}",
        stormglass_flows::excerpt_of_script(&script(&old, "addTask"))
    );
    let action = format!("POST /tasks | Next-Action: {old}");
    let [named, nameless] =
        [&*first, "200"].map(|it| recorded(&[("GET /chunk.js", it), (&action, "200")]));
    let scripts = vec![(script(&other, "dropTask") + &script(&new, "addTask")).into()];
    let refused = Evidence { scripts, ..evidence(&named, &[&["404"]]) };
    assert_eq!(named.steps()[0].operation(), Some("addTask"));
    mended(&named, &refused, 0).sends(&[&new], "200");
    assert_eq!(nameless.mended(&refused), []);
    assert_eq!(
        nameless.suspicion(&refused, 404),
        Some((0, Suspicion::OtherBuild("Next-Action".into())))
    );
}

#[test]
fn a_suspicion_needs_evidence() {
    for (request, status, expected) in [
        ("POST /login || user=annie&password=p", 401, Some(Suspicion::NoAccount)),
        ("GET /products/7", 404, Some(Suspicion::NoItem)),
        (
            "POST /hook | Stripe-Signature: t=1,v1=ab",
            400,
            Some(Suspicion::Signed("Stripe-Signature".into())),
        ),
        ("POST /a || proof=9f8e7d6c5b", 403, Some(Suspicion::Unexplained("proof".into()))),
        ("POST /a || t=c2Vj-cmV0IHRva2Vu_MQ==", 403, Some(Suspicion::Unexplained("t".into()))),
        ("POST /a | Cache-Control: max-age=0", 403, None),
        ("POST /a || charset=iso-8859-1&release=1.12.0-beta", 403, None),
        ("POST /a", 429, Some(Suspicion::RateLimit)),
        ("POST /a || count=7", 403, None),
        ("GET /products/7", 500, None),
    ] {
        let flow = recorded(&[(request, "200")]);
        assert_eq!(
            flow.suspicion(&evidence(&flow, &[&[&status.to_string()]]), status).map(|it| it.1),
            expected,
            "{request}"
        );
    }
    let flow = recorded(&[("GET /verify?t=9f8e7d6c5b", "302 | Location: /"), ("POST /a", "201")]);
    let evidence = evidence(&flow, &[&["302 | Location: /?error=1", "401"]]);
    assert_eq!(flow.first_deviation(&evidence), Some((0, "its redirect has `?error=`".into())));
    assert_eq!(flow.suspicion(&evidence, 401), Some((0, Suspicion::Unexplained("t".into()))));
}

#[test]
fn a_bare_id_follows_the_item_that_the_user_has_named() {
    let list = |rows: &[(u8, &str)]| {
        let rows = rows.iter().map(|(id, name)| format!(r#"<li data-id="{id}">{name}</li>"#));
        format!("200 || <ul>{}</ul>", String::from_iter(rows))
    };
    let flow = recorded(&[
        ("POST /add || name=Radio", "200"),
        ("GET /list", &list(&[(1, "Radio")])),
        ("GET /item?id=1", "200"),
    ]);
    assert_eq!(flow.origins(2)[0].from, "as recorded");
    let own = |id| list(&[(1, "Other"), (id, "<0>")]);
    mended(&flow, &evidence(&flow, &[&["200", &own(2), "200"]]), 0)
        .sends(&[], "200")
        .sends(&[], &own(5))
        .sends(&["/item?id=5 "], "200");
}

#[test]
fn a_form_sends_back_the_time_that_its_page_has() {
    let page = |time: &str| format!(r#"200 || <input type=hidden name=changed value="{time}">"#);
    let flow = recorded(&[
        ("GET /edit", &page("3 Jan 03:35")),
        ("POST /edit || changed=3+Jan+03%3A35", "200"),
    ]);
    mended(&flow, &evidence(&flow, &[&[&page("1 Dec 00:01"), "200"]]), 0)
        .sends(&[], &page("1 Dec 00:02"))
        .sends(&["changed=1%20Dec%2000%3A02"], "200");
}

#[test]
fn ids_are_followed_under_short_names_in_markup_of_json_and_in_the_names_of_fields() {
    for (answer, request, expected) in [
        (r#"{"objectId": $}"#, r#"POST /reply || {"pid": 2}"#, r#""pid": 9"#),
        (r#"{"row": "<a href=\"edit?pid=$\">a<\/a>"}"#, "GET /edit?pid=2", "pid=9 "),
        (r#"{"row": "\u003cinput name=n value=$>"}"#, "POST /edit || n=2", "n=9"),
        ("<input name=\"amount[$]\" value=1>", "POST /cart || amount%5B2%5D=4", "amount%5B9%5D=4"),
        ("<a href=/edit?m=7;day=$>", "GET /edit?m=7;day=2", "?m=7;day=9 "),
    ] {
        let [old, new, next] =
            ["2", "3", "9"].map(|it| format!("200 || {}", answer.replace('$', it)));
        let flow = recorded(&[("POST /add", &old), (request, "200")]);
        let reading = flow.mended(&evidence(&flow, &[&[&new, "200"]])).pop().unwrap_or_default();
        let flow = flow.read_as(&reading);
        let written = Flow::written("test", flow.converted(&[]).unwrap().steps).unwrap();
        for flow in [flow, written] {
            User::of(&flow).sends(&[], &next).sends(&[expected], "200");
        }
    }
}

#[test]
fn a_seeded_id_stays_beside_an_equal_new_one() {
    let (page, new) =
        ("200 || <a href=/forum?fid=2>", |id: u8| format!(r#"200 || {{"id": {id}}}"#));
    let flow = recorded(&[("GET /", page), ("POST /users", &new(2)), ("GET /forum?fid=2", "200")]);
    assert_eq!(flow.mended(&evidence(&flow, &[&[page, &new(3), "200"]])), []);
}

#[test]
fn a_small_id_is_mended_after_an_unrelated_equal_one() {
    let page = |id: u8| format!("200 || <a href=show?id={id}>");
    let flow = recorded(&[
        (r#"POST /rpc || {"id": 1}"#, "200"),
        ("POST /add", &page(1)),
        ("GET /show?id=1", "200"),
    ]);
    mended(&flow, &evidence(&flow, &[&["200", &page(2), "200"]]), 0)
        .sends(&[r#""id": 1"#], "200")
        .sends(&[], &page(5))
        .sends(&["id=5 "], "200");
}

#[test]
fn a_read_may_succeed_although_it_has_failed_in_the_recording() {
    let flow = recorded(&[("GET /news", "502")]);
    mended(&flow, &evidence(&flow, &[&["200"]]), 0).sends(&[], "200");
}

#[test]
fn a_short_name_may_mean_an_item_of_a_seeded_list() {
    let (list, new) = (r#"200 || [{"id": 1}]"#, |id: u8| format!(r#"200 || {{"id": {id}}}"#));
    let flow =
        recorded(&[("POST /users", &new(1)), ("GET /kinds", list), ("POST /a || cid=1", "200")]);
    assert_eq!(flow.mended(&evidence(&flow, &[&[&new(3), list, "200"]])), []);
}

#[test]
fn the_text_before_a_value_has_no_typed_value() {
    for page in ["<li data-task-id=$>", "?p=<0>&amp;task_id=$ "] {
        let [old, new, next] =
            ["7", "8", "12"].map(|it| format!("200 || {}", page.replace('$', it)));
        let flow = recorded(&[
            ("POST / || title=My_task", &old.replace("<0>", "My_task")),
            ("POST /a || task_id=7", "200"),
        ]);
        mended(&flow, &evidence(&flow, &[&[&new, "200"]]), 0)
            .sends(&[], &next)
            .sends(&["task_id=12"], "200");
    }
}

#[test]
fn the_id_of_a_redirect_is_followed_into_other_fields_and_their_names() {
    let [old, new, next] = ["2", "3", "9"].map(|id| {
        let page =
            format!("200 || <input name=c1_x value=1><input name=c{id}_code value=x{id}y8z7w6v5>");
        [format!("302 | Location: /?show={id}"), page]
    });
    let flow = recorded(&[
        ("POST /answer", &old[0]),
        ("GET /?show=2", &old[1]),
        ("POST /comment || c2_code=x2y8z7w6v5&c_parentid=2", "200"),
    ]);
    mended(&flow, &evidence(&flow, &[&[&new[0], &new[1], "200"]]), 0)
        .sends(&[], &next[0])
        .sends(&["show=9"], &next[1])
        .sends(&["c9_code=x9y8z7w6v5&c_parentid=9"], "200");
}

#[test]
fn keys_and_constants_of_json_are_no_tokens() {
    let options = |next: &str, key: &str| format!(r#"200 || {{"next":{next},"{key}":1}}"#);
    let flow = recorded(&[
        ("GET /", &options("null", "storeBlankCellsAsNulls")),
        (r#"POST / || {"price": null, "more": "storeBlankCellsAsNulls"}"#, "200"),
    ]);
    assert_eq!(flow.origins(1).iter().filter(|it| it.from.contains("answer")).count(), 0);
    let (one, other) = (options("1234", "a"), options("5678", "a"));
    assert_eq!(flow.mended(&evidence(&flow, &[&[&one, "200"], &[&other, "200"]])), []);
}

#[test]
fn an_outdated_id_is_suspected_before_used_up_data() {
    let flow = recorded(&[("POST /add", r#"200 || {"seq": 1}"#), ("GET /?n=1", "200")]);
    let suspicion = |second: &str| {
        flow.suspicion(&evidence(&flow, &[&[r#"200 || {"seq": 1}"#, "200"], &[second, "403"]]), 403)
    };
    assert_eq!(suspicion(r#"200 || {"seq": 2}"#), Some((1, Suspicion::Outdated("n".into(), 1))));
    assert_eq!(suspicion(r#"200 || {"seq": 1}"#), Some((1, Suspicion::UsedUp)));
}

#[test]
fn the_names_of_fields_may_differ_between_sessions() {
    let page =
        |[one, other]: [&str; 2]| format!("200 || <input name=\"{one}\"><input name=\"{other}\">");
    let part =
        |name| format!("--b\r\nContent-Disposition: form-data; name=\"{name}\"\r\n\r\n5\r\n");
    let request = format!(
        "POST / | Content-Type: multipart/form-data; boundary=b || {}{}--b--",
        part("29db4cab59"),
        part("8f01aa3e77")
    );
    let flow = recorded(&[("GET /", &page(["29db4cab59", "8f01aa3e77"])), (&request, "302")]);
    let flow = flow.read_as(
        &flow.mended(&evidence(&flow, &[&[&page(["1a2b3c4d5e", "6f7a8b9c0d"]), "200"]]))[0],
    );
    for flow in [Flow::written("test", flow.converted(&[]).unwrap().steps).unwrap(), flow] {
        let request = User::of(&flow).sends(&[], &page(["aa11bb22cc", "dd33ee44ff"])).request();
        assert!(request.find("\"aa11bb22cc\"").unwrap() < request.find("\"dd33ee44ff\"").unwrap());
    }
}

#[test]
fn a_token_may_have_a_random_name() {
    let page = |names: [&str; 2], value: &str| {
        let inputs =
            names.map(|it| format!("<input type=\"hidden\" name=\"{it}\" value=\"{value}{it}\">"));
        format!("200 || {}", inputs.concat())
    };
    let flow = recorded(&[
        ("GET /", &page(["b2c4ec94", "bdbacecb"], "a1")),
        ("POST /?a=1;b=2&c=3 || bdbacecb=a1bdbacecb", "302"),
    ]);
    mended(&flow, &evidence(&flow, &[&[&page(["c6ce15f53414", "e0d9a77"], "b2"), "200"]]), 0)
        .sends(&[], &page(["a1b2c3d4e", "f00dfeed12"], "c3"))
        .sends(&["/?a=1;b=2&c=3 ", "|| f00dfeed12=c3f00dfeed12"], "302");
}

#[test]
fn a_form_may_refuse_a_user_who_is_too_quick() {
    let flow = recorded(&[("GET /", "200"), ("POST /", "302")]);
    let pauses = flow.mended(&evidence(&flow, &[&["200", "200"]])).into_iter().map(|it| {
        User::of(&flow.read_as(&it)).sends(&[], "200").0.prepare(&mut || 0, &[], &[].into())
    });
    let expected =
        [1_100, 5_100, 15_100].map(|it| Progress::Again(std::time::Duration::from_millis(it)));
    assert_eq!(Vec::from_iter(pauses), expected);
}

#[test]
fn a_write_with_a_recorded_error_is_mended_like_any_other() {
    let flow = recorded(&[("POST /add", r#"200 || {"seq": 1}"#), ("POST /pay?n=1", "502")]);
    mended(&flow, &evidence(&flow, &[&[r#"200 || {"seq": 2}"#, "404"]]), 0)
        .sends(&[], r#"200 || {"seq": 3}"#)
        .sends(&["/pay?n=3 "], "502");
}

#[test]
fn a_random_name_may_begin_with_a_word() {
    let page = |name: &str, value: &str| {
        format!("200 || <input name='login_name'><input name='{name}' value='{value}'>")
    };
    let flow = recorded(&[
        ("GET /", &page("TOKEN972783693X1798956422", "feVx6EgTx8rW")),
        ("POST / || login_name=admin&login_pass=x&TOKEN972783693X1798956422=feVx6EgTx8rW", "302"),
    ]);
    mended(
        &flow,
        &evidence(&flow, &[&[&page("TOKEN1200413X1796083265", "Qm4ZpR7wLk2d"), "200"]]),
        0,
    )
    .sends(&[], &page("TOKEN55120987X1796083299", "b8NcT3vYh6Js"))
    .sends(&["login_name=admin&login_pass=x&TOKEN55120987X1796083299=b8NcT3vYh6Js"], "302");
}

#[test]
fn a_name_in_a_path_is_made_fresh_if_replays_collide() {
    let page = "200 || <h1>roses</h1>";
    let flow = recorded(&[("POST /roses/create", page), ("POST /roses/save", page)]);
    let evidence = evidence(&flow, &[&[page, page], &["409"]]);
    mended(&flow, &evidence, 0).sends(&["POST /<0>/create "], page).sends(&["/<0>/save "], page);
}
