//! Where requests get their values.

use std::collections::BTreeSet;
use std::sync::Arc;

use stormglass_flows::{Flow, Replay};

use crate::{User, recorded};

#[test]
fn a_login_carries_its_cookies_and_its_csrf_token() {
    let flow = recorded(&[
        (
            "GET /login",
            r#"200 | Set-Cookie: XSRF-TOKEN=old%3Dtoken1 || <input value='a1+b2/c3=' name=_token>"#,
        ),
        (
            "POST /login | Cookie: XSRF-TOKEN=old%3Dtoken1; theme=dark | Origin: https://localhost:3000 | \
             Referer: https://localhost:3000/login || _token=a1%2Bb2%2Fc3%3D&email=ann%40example.org&password=p",
            "302 | Location: /home | Set-Cookie: session=1",
        ),
        ("POST /a/b | X-XSRF-TOKEN: old=token1 | Cookie: session=1", "204"),
        ("GET /ab", "200"),
    ]);
    let login = [
        "Host: web:8000 | Origin: http://web:8000 | Referer: http://web:8000/login",
        "Cookie: XSRF-TOKEN=new%3D2; theme=dark",
        "|| _token=x%2By&email=ann%40example.org&password=p",
    ];
    let cookies = "302 | Location: http://web:8000/home | Set-Cookie: session=2; Secure | Set-Cookie: a=1; Path=/a";
    let removal = "204 | Date: Fri, 02 Jan 2026 00:00:00 GMT | Set-Cookie: XSRF-TOKEN=; Max-Age=0; Path=/\n\
                   session=; Path=/; Expires=Thu, 01 Jan 2026 00:00:00 GMT";
    let mut user = User::of(&flow);
    user.sends(
        &[],
        r#"200 | Set-Cookie: XSRF-TOKEN=new%3D2 || <INPUT name="_token" value="x&#43;y">"#,
    )
    .sends(&login, cookies)
    .sends(&["X-XSRF-TOKEN: new=2", "Cookie: a=1; XSRF-TOKEN=new%3D2; session=2 |"], removal);
    assert_eq!(user.request(), "GET /ab | Host: web:8000 || ");
    assert_eq!(user.sends(&[], "200").0.step(), None);
}

#[test]
fn a_sanitised_recording_gets_its_tokens_back() {
    let flow = recorded(&[
        ("GET /", "200"),
        (
            r#"POST /login | X-CSRFToken: abcdef123456 || {"password": "p"}"#,
            r#"200 || {"token": "t0ken-123"}"#,
        ),
        ("POST /a || authenticity_token=abc123abc", "200"),
    ]);
    User::of(&flow)
        .sends(&[], "200 | Set-Cookie: csrftoken=one || <input name=authenticity_token value=two>")
        .sends(&["X-CSRFToken: one"], r#"200 || {"token": "three"}"#)
        .sends(&["Authorization: Bearer three", "authenticity_token=two"], "200");
}

#[test]
fn small_ids_are_replaced_only_where_their_names_agree() {
    let flow = recorded(&[
        ("POST /categories", r#"201 || {"data": {"id": 1}}"#),
        ("POST /orders", "201 | Location: /orders/1.json"),
        (
            r#"PUT /v1/orders/1?page=1&category=1 || {"count": 1, "category": {"id":1}, "orderId": "1"}"#,
            "200",
        ),
    ]);
    let body = r#"{"count": 1, "category": {"id":5}, "orderId": "8"}"#;
    User::of(&flow)
        .sends(&[], r#"201 || {"data": {"id": 5}}"#)
        .sends(&[], "201 | Location: http://web:8000/orders/8.json")
        .sends(&["PUT /v1/orders/8?page=1&category=5 ", body], "200");
}

#[test]
fn a_replay_finds_its_own_item_among_those_of_others() {
    let page = |rows: &[(u32, &str)]| {
        let rows = rows
            .iter()
            .map(|(id, name)| format!("<tr><td>{name}{:80}<a href='/items/{id}/edit'></tr>", ""));
        format!(
            "200 | Content-Type: text/html || <a href='/items/new/edit'>{}",
            String::from_iter(rows)
        )
    };
    let list = |rows: &[(u32, &str)]| {
        let rows = rows.iter().map(
            |(id, name)| serde_json::json!({ "id": id, "text": "-".repeat(50), "title": name }),
        );
        format!("200 || {}", serde_json::Value::from_iter(rows))
    };
    let (rows, others) = ([(3, "old"), (7, "Blue book")], [(7, "a"), (8, "<0>"), (9, "b")]);
    let lacking = "200 | Content-Type: text/html".to_owned();
    for (old, new) in
        [(page(&rows), page(&others)), (list(&rows), list(&others)), (lacking, page(&others))]
    {
        let exchanges = [
            ("POST /items || title=Blue+book", "204"),
            ("GET /items", &*old),
            ("GET /items/7/edit", "200"),
            ("POST /items/7", "200"),
        ];
        let mut user = User::of(&recorded(&exchanges));
        user.sends(&[], "204");
        if old.contains("Blue") {
            assert!(user.difference(&new.replace("<0>", "c")).ends_with("which step 3 needs"));
        }
        user.sends(&[], &new)
            .sends(&["GET /items/8/edit"], "200")
            .sends(&["POST /items/8 "], "200");
    }
}

#[test]
fn an_own_item_is_found_although_its_title_is_escaped() {
    for (form, letter, escape) in [
        (r#"{"id": $id, "title": "$title"}"#, 'é', r"\u00e9"),
        ("<li>$title <a href=/items/$id></li>", '\'', "&#x27;"),
    ] {
        let row = |id: &str, title: &str| {
            form.replace("$id", id).replace("$title", &title.replace(letter, escape))
        };
        let old = format!("200 || [{}]", row("7", "Ann's café"));
        let mut user = User::of(&recorded(&[
            ("POST /items || title=Ann%27s+caf%C3%A9", "204"),
            ("GET /items", &*old),
            ("POST /items/7", "200"),
        ]));
        let new = format!("200 || [{}, {}]", row("7", "Other"), row("8", &user.filled("<0>")));
        user.sends(&[], "204").sends(&[], &new).sends(&["POST /items/8 "], "200");
    }
}

#[test]
fn an_item_without_a_name_is_the_one_that_is_new() {
    let flow = recorded(&[
        ("GET /orders", "200 || []"),
        ("POST /buy", "204"),
        ("GET /orders", r#"200 || [{"id": 1}]"#),
        ("DELETE /orders/1", "204"),
    ]);
    User::of(&flow)
        .sends(&[], r#"200 || [{"id": 1}, {"id": 4}]"#)
        .sends(&[], "204")
        .sends(&[], r#"200 || [{"id": 1}, {"id": 5}, {"id": 4}]"#)
        .sends(&["DELETE /orders/5"], "204");
}

#[test]
fn several_new_items_keep_their_order() {
    let flow = recorded(&[
        ("GET /orders", "200 || []"),
        ("POST /buy", "204"),
        ("GET /orders", r#"200 || [{"id": 1}, {"id": 2}]"#),
        ("DELETE /orders/1", "204"),
        ("DELETE /orders/2", "204"),
    ]);
    let steps = flow.converted(&[]).expect("it is recorded").steps;
    for flow in [flow, Flow::written("test", steps).expect("it is valid")] {
        User::of(&flow)
            .sends(&[], r#"200 || [{"id": 1}]"#)
            .sends(&[], "204")
            .sends(&[], r#"200 || [{"id": 1}, {"id": 5}, {"id": 6}]"#)
            .sends(&["DELETE /orders/5 "], "204")
            .sends(&["DELETE /orders/6 "], "204");
    }
}

#[test]
fn tokens_are_found_in_scripts_and_within_longer_texts() {
    let flow = recorded(&[
        (
            "GET /",
            r#"200 | ETag: "v-1234567" || <script>n = 17; key = "k1k2k3k4k5k6k7k8";</script>"#,
        ),
        (
            r#"POST /graphql | If-Match: "v-1234567" || {"query": "{ a(key: \"k1k2k3k4k5k6k7k8\") }", "next": "https://localhost:3000/a"}"#,
            "200",
        ),
    ]);
    User::of(&flow)
        .sends(&[], r#"200 | etag: "v-2" || <script>n = 4; key = "z9";</script>"#)
        .sends(
            &[r#"If-Match: "v-2""#, r#"{ a(key: \"z9\") }", "next": "http://web:8000/a"}"#],
            "200",
        );
}

#[test]
fn fresh_values_keep_their_form_and_differ_between_replays() {
    let flow = recorded(&[
        ("GET /new", "200 || <select name=label><option value=urgent></select>"),
        (
            "POST /posts | Idempotency-Key: 0b0e7c1e-9d3a-4c55-8f21-6a7b8c9d0e1f || \
             title=My+Post+2&slug=my-post-2&email=ann%40example.org&label=urgent&kind=draft&due=2026-01-01",
            "302 | Location: /posts/my-post-2",
        ),
        ("GET /posts/my-post-2", "200"),
    ]);
    let flow = Arc::new(flow);
    let mut seen = BTreeSet::from(["My Post 2".to_owned()]);
    for number in (0..300).chain([u64::MAX]) {
        let [title, email, key] = &Replay::new(flow.clone(), number).fresh_values()[..] else {
            panic!()
        };
        assert!(
            title.len() == 9
                && title.starts_with('M')
                && title.ends_with(|c: char| c.is_ascii_digit())
        );
        assert!(
            email.len() == 15
                && email.ends_with("@example.org")
                && key.starts_with("0b0e7c1e-9d3a-4c55-8f21-")
        );
        assert!(
            [title, email, key].into_iter().all(|value| seen.insert(value.clone())),
            "{number}"
        );
    }
    let mut user = User::of(&flow);
    let slug = user.filled("<0>").to_lowercase().replace(' ', "-");
    user.sends(&[], "200")
        .sends(
            &[&format!("&slug={slug}&"), "label=urgent&kind=draft&due=2026-01-01"],
            &format!("302 | Location: /posts/{slug}"),
        )
        .sends(&[&format!("GET /posts/{slug} ")], "200");
}

#[test]
fn a_name_in_a_path_is_fresh_if_the_request_creates_it() {
    let flow = recorded(&[("GET /ping/backup?create=1", "201"), ("GET /ping/backup/fail", "200")]);
    User::of(&flow).sends(&["/ping/<0>?create=1"], "201").sends(&["/ping/<0>/fail"], "200");
}

#[test]
fn a_form_supplies_an_id_that_a_script_has_sent_before() {
    let flow = recorded(&[
        ("GET /search?uid=1", "200"),
        ("GET /new", "200 || <input type=hidden name=uid value=1>"),
        ("POST /new || uid=1", "204"),
    ]);
    User::of(&flow)
        .sends(&[], "200")
        .sends(&[], "200 || <input type=hidden name=uid value=5>")
        .sends(&["|| uid=5"], "204");
}

#[test]
fn a_link_in_any_header_supplies_an_id() {
    let flow = recorded(&[("POST /", "200 | X-Go: /?board_id=1"), ("GET /?board_id=1", "200")]);
    User::of(&flow).sends(&[], "200 | X-Go: /?board_id=4").sends(&["board_id=4"], "200");
}

#[test]
fn steps_with_one_path_are_named_by_their_queries() {
    let requests = ["POST /?do=login&password=abc", "POST /?do=save&id=7", "GET /a?sort=name"];
    let flow = recorded(&requests.map(|it| (it, "200")));
    let labels = Vec::from_iter(flow.steps().iter().map(|it| it.label()));
    assert_eq!(labels, ["POST /?do=login", "POST /?do=save", "GET /a"]);
}

#[test]
fn the_name_by_which_later_steps_change_an_item_is_fresh() {
    let link = "200 || <p>Garden Notes</p><a href=/?id=garden_notes>";
    let wiki = recorded(&[("GET /?q=Garden+Notes", link), ("POST /?id=garden_notes", "200")]);
    let mut user = User::of(&wiki);
    assert!(!user.request().contains("Notes"));
    assert!(!user.sends(&[], "200").request().contains("notes"));
    let search = recorded(&[("GET /?q=Garden+Notes", link), ("GET /?id=garden_notes", "200")]);
    User::of(&search).sends(&["q=Garden+Notes"], link);
    let links = recorded(&[
        ("GET /?do=add&word=spring&nonce=1", r#"200 || {"word": "spring"}"#),
        ("GET /?do=drop&word=spring&nonce=2", "200"),
    ]);
    User::of(&links).sends(&["do=add&word=<0>&"], "200").sends(&["do=drop&word=<0>&"], "200");
}

#[test]
fn an_input_for_a_password_makes_its_value_a_secret() {
    let flow = recorded(&[
        ("GET /", "200 || <input type=password name=p>"),
        ("POST / || u=ann&p=open+it+now", "200"),
    ]);
    assert_eq!(
        flow.secrets()[0].to_string(),
        "entry 2 (POST https://localhost:3000/): the field `p`"
    );
    let flow = recorded(&[
        ("GET /", "200 || <input type=password name=p>"),
        ("POST /?_=1700000000 || p=wiki-Pass-4711", "200"),
    ]);
    assert_eq!(flow.origins(1), []);
    let login = recorded(&[
        ("GET /", "200 || <input type=password name=p>"),
        ("POST / || p=4711&secret1=secret", "200"),
    ]);
    let written = login.converted(&["4711".to_owned(), "secret".to_owned()]).unwrap().to_string();
    assert!(!written.contains("4711") && written.contains("secret1"), "{written}");
    assert_eq!(
        stormglass_flows::without_tokens(r#"{"token": "a1b2c3d4e5", "id": 7}"#),
        r#"{"token": "…", "id": 7}"#
    );
    assert_eq!(stormglass_flows::without_tokens("/cb?t=9f86d081884c7d659a2f&n=7"), "/cb?t=…&n=7");
    for error in ["SQLIntegrityConstraintViolationException", "密码长度必须至少为8个字符"]
    {
        assert_eq!(stormglass_flows::without_tokens(error), error);
    }
}

#[test]
fn a_time_comes_from_the_latest_answer_that_has_it_under_its_name() {
    let post = |made: &str, changed: &str| {
        format!(
            r#"200 || {{"made": "2027-01-03 03:35:{made}", "changed": "2027-01-03 03:35:{changed}"}}"#
        )
    };
    let put = r#"PUT /post || {"changed": "2027-01-03 03:35:16"}"#;
    let old = post("16", "16");
    User::of(&recorded(&[("POST /post", &old), (put, &old), (put, "200")]))
        .sends(&[], &post("01", "02"))
        .sends(&["35:02"], &post("01", "03"))
        .sends(&["35:03"], "200");
}

#[test]
fn the_name_of_a_script_tells_the_kind_of_its_id() {
    let link = |id: u8| format!("200 || <a href=tickets.php?id={id}>");
    User::of(&recorded(&[("GET /", &link(1)), ("POST /lock/ticket/1", "200")]))
        .sends(&[], &link(4))
        .sends(&["/ticket/4 "], "200");
}

#[test]
fn a_title_is_fresh_in_the_earlier_text_that_has_introduced_it() {
    let flow = recorded(&[
        ("POST /a || text=[[Roses]]", "200 || <p>Roses</p>"),
        ("POST /b || title=Roses", "200"),
    ]);
    assert!(!User::of(&flow).request().contains("Roses"));
}

#[test]
fn a_password_stays_although_a_later_title_has_its_letters() {
    let flow = recorded(&[
        ("GET /", "200 || <input type=password name=p>"),
        ("POST /in || u=ann&p=garden", "200"),
        ("POST /posts || title=Garden", "200"),
    ]);
    User::of(&flow).sends(&[], "200").sends(&["&p=garden"], "200").sends(&["title=<0>"], "200");
}

#[test]
fn a_query_may_continue_the_path_or_name_a_page() {
    let link =
        |post: &str| format!("200 || <a href=\"/index.php?/archives/{post}.html#top\">View</a>");
    let flow = recorded(&[
        ("POST /admin.php || title=Roses", &link("1-Roses")),
        ("GET /index.php?/archives/1-Roses.html&all=1", "200"),
        ("GET /wiki.cgi?Roses", "200"),
    ]);
    assert_eq!(flow.steps()[1].operation(), Some("/archives/{id}.html"));
    for flow in [Flow::written("test", flow.converted(&[]).unwrap().steps).unwrap(), flow] {
        User::of(&flow)
            .sends(&[], &link("8-<0>"))
            .sends(&["GET /index.php?/archives/8-<0>.html&all=1 "], "200")
            .sends(&["GET /wiki.cgi?<0> "], "200");
    }
}

#[test]
fn an_error_in_a_script_is_no_text_of_its_page() {
    let page = "<script>show('<p class=error>No cookies</p>');</script><p>Welcome</p>";
    assert_eq!(recorded(&[("GET /", "200")]).unrecorded_texts(page), ["Welcome"]);
}

#[test]
fn a_name_inside_the_only_field_of_a_write_is_fresh() {
    let row = |id: u32, name: &str| format!("<tr><a href=\"/docs/{id}\">Open</a>{name}</tr>");
    let flow = recorded(&[
        ("POST /docs || document=%7Bname%3A'Maria+Santos'%7D", "200"),
        ("GET /docs", &format!("200 || {}", row(1, "Maria Santos"))),
        ("POST /docs/1", "200"),
    ]);
    User::of(&flow)
        .sends(&[], "200")
        .sends(
            &[],
            &format!("200 || {}", [row(4, "Ann Lee"), row(5, "<0>"), row(6, "Bo Li")].concat()),
        )
        .sends(&["POST /docs/5 "], "200");
}

#[test]
fn a_name_that_the_user_has_typed_into_the_address_is_fresh() {
    let fresh = |name: &str, first: &str, answer: &str| {
        let path = format!("/api/{name}");
        let flow = recorded(&[(&format!("GET {path}"), first), (&format!("POST {path}"), answer)]);
        let user = User::of(&flow);
        !user.request().contains(&path)
    };
    assert!(fresh("Meeting%20Notes", "200", "200 || <h1>Meeting Notes</h1>"));
    assert!(fresh("roses", "404", "200 || <h1>roses</h1>"));
    assert!(fresh("greeting", "200", r#"200 || {"key": "greeting"}"#));
    assert!(!fresh("profile", r#"404 || {"detail": "no profile"}"#, "200"));
    assert!(!fresh("orders", "200", r#"200 || {"type": "orders"}"#));
    assert!(!fresh("Meeting%20Notes", "200", "200"));
}

#[test]
fn reads_that_differ_in_a_bare_parameter_are_two_steps() {
    assert_eq!(recorded(&[("GET /page", "200"), ("GET /page?edit", "200")]).steps().len(), 2);
    let polls = [("GET /job?1700000001", "202"), ("GET /job?1700000002", "200")];
    assert_eq!(recorded(&polls).steps().len(), 1);
}

#[test]
fn an_option_that_the_user_has_left_is_the_one_that_the_page_selects() {
    let page = |selected: u8| {
        let option =
            |it| format!("<option value={it}{}>", if it == selected { " selected" } else { "" });
        let options = String::from_iter((10..20).map(option));
        format!(
            "200 || <select name=minute>{options}</select><select name=limit>{options}</select>"
        )
    };
    let flow = recorded(&[("GET /", &page(12)), ("POST / || minute=12&limit=15", "200")]);
    for flow in [Flow::written("test", flow.converted(&[]).unwrap().steps).unwrap(), flow] {
        User::of(&flow).sends(&[], &page(17)).sends(&["minute=17&limit=15"], "200");
    }
}

#[test]
fn a_fresh_name_may_have_an_extension() {
    let flow = recorded(&[("PUT /pages/garden-notes", "201"), ("GET /garden-notes.json", "200")]);
    User::of(&flow).sends(&["PUT /pages/<0> "], "201").sends(&["GET /<0>.json "], "200");
}

#[test]
fn a_link_with_a_uuid_keeps_its_position_among_others() {
    let id = |run: u8, nth: u8| format!("{run}f2504e{nth}-4f89-41d3-9a0c-0305e82c3301");
    let page = |run| {
        let link = |nth| format!("<a href=\"/projects/{}\">Open</a>", id(run, nth));
        format!("200 || {}", [1, 2, 3].map(link).concat())
    };
    let flow = recorded(&[("GET /", &page(1)), (&format!("GET /projects/{}", id(1, 2)), "200")]);
    User::of(&flow).sends(&[], &page(2)).sends(&[&id(2, 2)], "200");
}

#[test]
fn the_replay_s_own_option_beats_the_selected_one() {
    let page = |options: &str| format!("200 || <select name=address_id>{options}</select>");
    let flow = recorded(&[
        ("POST /addresses || name=Holiday", &page("<option value=7 selected>Holiday")),
        ("POST /orders || address_id=7", "200"),
    ]);
    User::of(&flow)
        .sends(&[], &page("<option value=7 selected>Office<option value=8> <0>"))
        .sends(&["address_id=8"], "200");
}

#[test]
fn a_parameter_that_evades_caches_has_no_origin() {
    let flow = recorded(&[("GET /a?0.73219405", "200"), ("GET /1700000001", "200")]);
    assert_eq!([0, 1].map(|it| flow.origins(it).len()), [0, 1]);
}

#[test]
fn only_the_quoted_sentences_of_code_are_fresh() {
    let sent = |name: &str, text: &str| {
        let body = serde_json::json!({ name: text });
        let flow = recorded(&[(&format!("POST /a || {body}"), &format!("200 || {body}"))]);
        User::of(&flow).request()
    };
    let query = "select count(*) from orders where paid = true";
    assert!(sent("queryText", query).contains(query));
    assert!(!sent("queryDescription", "Counts the paid orders").contains("orders"));
    let update = sent("sql", "update notes set text = 'Water the roses' where id is null");
    assert!(!update.contains("roses") && update.contains("' where id is null"), "{update}");
}
