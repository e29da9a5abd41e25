//! Flows that a manifest spells out.

use std::time::Duration;

use serde_json::json;
use stormglass_flows::{Converted, Definition, Flow, Progress, Reading, WrittenBody, WrittenStep};

use crate::mends::evidence;
use crate::{User, recorded};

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

#[test]
fn words_in_braces_of_a_recording_stay_text() {
    let body = r#"{"email": "annie@example.com", "note": "{Email} { email } {Fresh} { 1.id }"}"#;
    let steps = converted(&[(&format!("POST /a || {body}"), "200")]).steps;
    let flow = Flow::written("test", steps).expect("it is valid");
    User::of(&flow).sends(&["{Email} { email } {Fresh} { 1.id }"], "200");
    let note = "the text `{Email}`, which is no placeholder";
    assert!(flow.origins(0).iter().any(|it| it.from == note), "{:?}", flow.origins(0));
}

#[test]
fn a_number_keeps_its_type_where_it_is_a_whole_value_of_json() {
    let values = vec![
        ("n".to_owned(), Definition::typed_constant("5".into(), &json!(5))),
        ("on".to_owned(), Definition::typed_constant("true".into(), &json!(true))),
        ("text".to_owned(), Definition::constant("7".into())),
    ];
    let body = WrittenBody::Json(json!(["{n}", "{on}", "{text}", "no. {n}"]));
    let steps = vec![WrittenStep { values, ..step("POST /{n}", Some(body)) }];
    User::of(&Flow::written("test", steps).expect("it is valid"))
        .sends(&["POST /5 ", r#"[5,true,"7","no. 5"]"#], "200");
}

#[test]
fn a_converted_recording_sends_the_same_requests() {
    let list = |rows: &str| format!("200 || {rows}");
    let flow = recorded(&[
        (
            "GET /login",
            "200 | Set-Cookie: XSRF-TOKEN=old%3Dtoken1 || <input name=_token value=a1b2c3d4e5>",
        ),
        (
            "POST /login || _token=a1b2c3d4e5&user=annie&password=hunter22&tag=a&tag=%7Bfresh%7D",
            "302 | Location: /users/3",
        ),
        (
            r#"POST /users/3/items | X-XSRF-TOKEN: old=token1 || {"title": "Blue \"book\"", "user_id": 3, "userId": "3", "z": null, "q": "{title}"}"#,
            "201",
        ),
        (
            "GET /items | Authorization: Basic YW5uaWU6aHVudGVyMjI=",
            &list(r#"[{"id": 1, "n": "x"}, {"id": 2, "n": "y"}]"#),
        ),
        (
            "GET /items/2?back=https%3A%2F%2Flocalhost%3A3000%2Fa | Referer: https://localhost:3000/users/3",
            "200",
        ),
    ]);
    let mut converted = flow.converted(&["hunter22".to_owned()]).expect("it is recorded");
    assert!(!converted.to_string().contains("hunter22"));
    assert_eq!(converted.secrets, [("FLOW_TEST_PASSWORD".to_owned(), "hunter22".to_owned())]);
    let values = converted.steps.iter_mut().flat_map(|it| &mut it.values);
    values
        .filter(|it| it.1.secret.is_some())
        .for_each(|it| it.1 = Definition::constant("hunter22".into()));
    let written = Flow::written("test", converted.steps).expect("it is valid");
    assert!(
        flow.steps().iter().map(|it| it.label()).eq(written.steps().iter().map(|it| it.label()))
    );
    let [mut old, mut new] = [&flow, &written].map(User::of);
    let first = "200 | Set-Cookie: XSRF-TOKEN=new%3D2 || <input name=_token value=f6>";
    for answer in [
        first,
        "302 | Location: /users/8",
        "201",
        &list(r#"[{"id": 5}, {"id": 6}, {"id": 7}]"#),
        "200",
    ] {
        assert_eq!(new.request(), old.request());
        assert_eq!(new.difference("404"), old.difference("404"));
        [&mut old, &mut new].into_iter().for_each(|it| _ = it.sends(&[], answer));
    }
}

fn without_secrets(exchanges: &[(&str, &str)]) -> String {
    converted(exchanges).to_string()
}

/// The written form of a recording, without the secrets that were found in it.
fn converted(exchanges: &[(&str, &str)]) -> Converted {
    let file = crate::har(&Vec::from_iter(exchanges.iter().map(|it| crate::entry(it.0, it.1))));
    let secrets = stormglass_flows::secret_values(&stormglass_flows::Exchanges::of(
        stormglass_http::har::read(&file).unwrap(),
    ));
    let converted = recorded(exchanges).converted(&Vec::from_iter(secrets));
    converted.expect("it is recorded")
}

#[test]
fn a_converted_recording_keeps_its_slugs_and_valid_addresses() {
    let text = without_secrets(&[
        ("POST /signup || email=testuser%40example.org&password=testuser", "200"),
        ("POST /posts || title=Test+post+number+1", "200"),
        ("GET /posts/test-post-number-1", "200"),
    ]);
    assert!(text.contains("test-post-number-1") && text.contains("@example.org"), "{text}");
    assert!(!text.contains("testuser"), "{text}");
}

#[test]
fn a_converted_recording_has_no_encoded_or_nested_secret() {
    let exchanges = [
        ("GET /a | Cookie: sid=s%3Aq7w8e9r0t1y2u3i4", "200"),
        // `key_z1x2c3v4b5n6m7:`
        ("GET /b | Authorization: Basic a2V5X3oxeDJjM3Y0YjVuNm03Og==", "200"),
        (r#"POST /graphql || {"query": "mutation { login(password: \"hunt3r\") { id } }"}"#, "200"),
    ];
    let text = without_secrets(&exchanges);
    assert!(["q7w8e9", "z1x2c3", "a2V5X3", "hunt3r"].iter().all(|it| !text.contains(it)), "{text}");
}

#[test]
fn a_password_is_found_in_a_nested_form_and_in_the_json_of_a_query() {
    let text = without_secrets(&[
        ("POST /ajax || data=name%3Dann%26user%255Bpass%255D%3Dhunt3r22", "200"),
        ("GET /check?input=%7B%22password%22%3A%22s3same77%22%7D", "200"),
    ]);
    assert!(!text.contains("hunt3r22") && !text.contains("s3same77"), "{text}");
}

#[test]
fn a_password_is_found_in_xml_and_beside_its_name() {
    for body in [
        r#"<a><s:Password Type="text">$</s:Password><b>kept</b></a>"#,
        r#"<login password="$" user="kept"/>"#,
        r#"{"a": [{"name": "b", "value": "kept"}, {"name": "password", "value": "$"}]}"#,
        r#"{"a": [{"value": "$", "key": "pass"}, {"value": "kept", "key": "b"}]}"#,
    ] {
        for password in ["hunt3r22", "zq7"] {
            let request =
                format!("POST /a | Content-Type: text/plain || {}", body.replace('$', password));
            let text = without_secrets(&[(&request, "200")]);
            assert!(!text.contains(password) && text.contains("kept"), "{text}");
        }
    }
}

#[test]
fn the_steps_after_a_skipped_one_keep_their_numbers() {
    let skipped = WrittenStep { skip: true, ..step("GET /", None) };
    let steps = vec![skipped.clone(), step("POST /a", None), skipped, step("GET /{2.id}", None)];
    let flow = Flow::written("test", steps).expect("it is valid");
    assert_eq!(flow.origins(1)[0].from, "`id` in answer 2");
    assert_eq!(User::of(&flow).difference("200"), "the answer lacks `id`, which step 4 needs");
}

#[test]
fn the_variable_of_a_secret_has_its_prefix_once() {
    let file = crate::har(&[crate::entry("POST /login || password=hunter22", "200")]);
    let converted = Flow::from_har("flow", &file).unwrap().converted(&["hunter22".to_owned()]);
    assert_eq!(converted.expect("it is recorded").secrets[0].0, "FLOW_PASSWORD");
}

#[test]
fn a_placeholder_that_a_later_step_defines_is_refused() {
    let step =
        |path: &str| WrittenStep { method: "POST".into(), path: path.into(), ..Default::default() };
    let first =
        WrittenStep { body: Some(WrittenBody::Text("See [[{page}]]".into())), ..step("/a") };
    let values = vec![("page".to_owned(), Definition::constant("Roses".into()))];
    let error =
        Flow::written("test", vec![first, WrittenStep { values, ..step("/b") }]).unwrap_err();
    assert!(error.to_string().contains("`{page}` is defined only by the later step 2"), "{error}");
}

#[test]
fn a_placeholder_means_the_field_with_its_exact_name() {
    let user = |path| {
        let steps = vec![step("GET /", None), step(path, None)];
        User::of(&Flow::written("test", steps).expect("it is valid"))
    };
    let page =
        "200 || <input name=1000231 value=a><input name=1000232 value=b><input name=line1 value=c>";
    user("GET /{1.1000232}").sends(&[], page).sends(&["GET /b "], "200");
    assert!(user("GET /{1.line2}").difference(page).contains("lacks `line2`"));
}

#[test]
fn a_constant_parameter_replaces_no_csrf_token() {
    let steps = vec![step("GET /", None), step("POST /save?csrf_check=1", None)];
    User::of(&Flow::written("test", steps).expect("it is valid"))
        .sends(&[], "200 | Set-Cookie: csrftoken=c")
        .sends(&["X-CSRFToken: c"], "200");
}

#[test]
fn a_pause_shortens_no_poll_and_delays_no_script() {
    let wait = Duration::from_secs(120);
    let steps = vec![WrittenStep { wait, poll: Some(true), ..step("GET /{site.time}", None) }];
    let mut user = User::of(&Flow::written("test", steps).expect("it is valid"));
    let prepare = |user: &mut User| user.0.prepare(&mut || 99, &[], &[].into());
    let mut again = User(user.0.at(0).expect("it needs no values"));
    assert_eq!(prepare(&mut again), Progress::Next);
    again.sends(&["GET /99 "], "200");
    assert_eq!([prepare(&mut user), prepare(&mut user)], [Progress::Again(wait), Progress::Next]);
    assert_eq!(user.gets("404"), Progress::Again(Duration::from_millis(250)));
}

#[test]
fn an_encoded_password_between_semicolons_is_a_secret() {
    let file = crate::har(&[crate::entry("GET /?password=p%40ssw0rd;user=ann", "200")]);
    let exchanges = stormglass_flows::Exchanges::of(stormglass_http::har::read(&file).unwrap());
    assert!(stormglass_flows::secret_values(&exchanges).contains("p%40ssw0rd"));
}

#[test]
fn a_constant_text_chooses_an_item() {
    let id = serde_json::from_value(json!({ "json": "*.id", "within": "name" })).unwrap();
    let values = vec![("name".into(), Definition::constant("Roses".into())), ("id".into(), id)];
    let steps = vec![WrittenStep { values, ..step("GET /", None) }, step("GET /{id}", None)];
    User::of(&Flow::written("test", steps).expect("it is valid"))
        .sends(&[], r#"200 || [{"id": 4, "name": "Tulips"}, {"id": 7, "name": "Roses"}]"#)
        .sends(&["GET /7 "], "200");
}

#[test]
fn an_id_that_several_steps_send_is_defined_once() {
    let exchanges = [
        ("GET /posts/7?user_id=7&page=7", "200"),
        ("POST /posts/7 | Referer: https://localhost:3000/posts/7 || user_id=7", "200"),
        (r#"PUT /likes || {"post_id": 7}"#, "200"),
    ];
    let flow = recorded(&exchanges);
    let converted = flow.converted(&[]).unwrap();
    let text = converted.to_string();
    for part in ["GET /posts/{posts_id}?user_id={user_id}&page=7", "origin}/posts/{posts_id}"] {
        assert!(text.contains(part), "{text}");
    }
    assert_eq!(text.matches("= \"7\"").count(), 2, "{text}");
    let [mut old, mut new] =
        [flow, Flow::written("test", converted.steps).unwrap()].map(|it| User::of(&it));
    for _ in exchanges {
        assert_eq!(new.request(), old.request());
        [&mut old, &mut new].into_iter().for_each(|it| _ = it.sends(&[], "200"));
    }
}

#[test]
fn a_route_that_answers_repeat_stays_in_the_path() {
    let answer = r#"200 || {"queries": [], "next": "/api/queries"}"#;
    let text = without_secrets(&[("POST /api/queries", answer), ("GET /api/queries", answer)]);
    assert!(text.contains("GET /api/queries"), "{text}");
}

#[test]
fn a_whole_body_may_be_a_secret() {
    for kind in ["text/plain", "application/x-www-form-urlencoded"] {
        for (path, body, secret) in [
            ("/users/7/password", "open sesame\n", "open sesame"),
            ("/password", "zq7", "zq7"),
            ("/password", "\"hunt3r22\"", "hunt3r22"),
            ("/api-token/", "q7w8e9r0t1y2u3i4o5p6aQ==", "q7w8e9r0t1y2u3i4o5p6aQ=="),
            ("/auth/reclaim/", "9065c1577eb27c88ad00", "9065c1577eb27c88ad00"),
            ("/unlock", "4711", "4711"),
            ("/unlock", "s3same77", "s3same77"),
        ] {
            let request = format!("POST {path} | Content-Type: {kind} || {body}");
            let exchanges = [(&*request, "200"), ("POST /a || pass=4711&pwd=s3same77", "200")];
            let mut converted = converted(&exchanges);
            assert!(!converted.to_string().contains(secret), "{converted}");
            assert_eq!(converted.secrets[0].1, secret);
            converted.steps.truncate(1);
            converted.steps[0].values[0].1 = Definition::constant(secret.into());
            let written = Flow::written("test", converted.steps).expect("it is valid");
            assert_eq!(User::of(&written).request(), User::of(&recorded(&exchanges)).request());
        }
    }
    let flow = recorded(&[("PUT /password || hunt3r22", "200")]);
    assert!(flow.secrets()[0].to_string().ends_with("the body sent to `password`"));
}

#[test]
fn other_whole_bodies_stay_in_a_converted_recording() {
    for (path, body) in [
        ("/authors", "9065c1577eb27c88ad00"),
        ("/login", "annie1984@example.org"),
        ("/token", "<scope>orders</scope>"),
    ] {
        let request = format!("POST {path} | Content-Type: text/plain || {body}");
        assert_eq!(converted(&[(&request, "200")]).secrets, []);
    }
}

#[test]
fn a_step_may_wait_for_a_path_with_an_index_or_an_id() {
    for (path, answer) in [
        ("jobs.1.state", r#"200 || {"jobs": [{"state": "done"}, {"state": "$"}]}"#),
        ("jobs.*.state", r#"200 || {"jobs": [{"state": "$"}]}"#),
        ("jobs.4711.state", r#"200 || {"jobs": {"4711": {"state": "$"}}}"#),
    ] {
        let until = vec![(path.into(), "done".into())];
        let flow = Flow::written("test", vec![WrittenStep { until, ..step("GET /", None) }]);
        let (mut user, open) = (User::of(&flow.unwrap()), answer.replace('$', "open"));
        while let Progress::Again(_) = user.gets(&open) {}
        assert_eq!(user.difference(&open), format!("`{path}` is open instead of done"));
        user.sends(&[], &answer.replace('$', "done"));
    }
}

#[test]
fn a_converted_poll_waits_for_a_key_with_a_dot() {
    let [open, done] = ["open", "done"].map(|it| format!(r#"200 || {{"job.state": "{it}"}}"#));
    let steps = converted(&[("GET /job", &open), ("GET /job", &done)]).steps;
    let mut user = User::of(&Flow::written("test", steps).expect("it is valid"));
    assert!(matches!(user.gets(&open), Progress::Again(_)));
    user.sends(&[], &done);
}

#[test]
fn a_converted_recording_adds_no_digit_that_the_application_has_refused() {
    let flow = recorded(&[("POST /tags || name=gardening", "201")]);
    let flow = flow.read_as(&flow.mended(&evidence(&flow, &[&["422"]]))[0]);
    let fresh = |flow: &Flow| User::of(flow).filled("<0>");
    for secrets in [vec![], vec!["gardening".to_owned()]] {
        let converted = flow.converted(&secrets).expect("it is recorded");
        assert!(converted.to_string().contains("add_digit = false"), "{converted}");
        let written = Flow::written("test", converted.steps).expect("it is valid");
        for it in [fresh(&written), fresh(&written.read_as(&Reading::default()))] {
            assert!(it.chars().all(char::is_alphabetic), "{it}");
            assert_eq!(it == fresh(&flow), secrets.is_empty());
        }
    }
}

#[test]
fn a_key_of_json_may_have_a_placeholder() {
    let body = json!({ "a\"": { "{1.id}": true, "{other}": 1 }, "z-{1.id}": {} });
    let steps = vec![step("POST /users", None), step("POST /notes", Some(WrittenBody::Json(body)))];
    User::of(&Flow::written("test", steps).expect("it is valid"))
        .sends(&["POST /users "], r#"201 || {"id": 7}"#)
        .sends(&[r#"{"a\"":{"7":true,"{other}":1},"z-7":{}}"#], "201");
}
