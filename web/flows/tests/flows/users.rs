//! Recordings of several users, and of whole suites.

use stormglass_flows::Test;

use crate::{User, entry, har, recorded};

const MARKET: [(&str, &str); 5] = [
    ("POST /login", "200 | Set-Cookie: session=a | Set-Cookie: lang=en"),
    ("POST /offers | Cookie: session=a; lang=en", r#"201 || {"id": 7}"#),
    ("POST /login", "200 | Set-Cookie: session=b | Set-Cookie: lang=en"),
    ("POST /offers/7/bids | Cookie: session=b; lang=en", "201"),
    ("POST /accept | Cookie: session=a; lang=en", "200"),
];

#[test]
fn each_user_has_their_own_cookies() {
    let mut user = User::of(&recorded(&MARKET));
    user.sends(&[], "200 | Set-Cookie: session=seller")
        .sends(&["session=seller"], r#"201 || {"id": 9}"#);
    assert!(!user.request().contains("Cookie"));
    user.sends(&[], "200 | Set-Cookie: session=buyer")
        .sends(&["/9/", "session=buyer"], "201")
        .sends(&["session=seller"], "200");
}

#[test]
fn parallel_first_requests_and_cookies_of_static_files_belong_to_one_user() {
    let flow = recorded(&[
        ("GET /a", "200 | Set-Cookie: csrf=1"),
        ("GET /b", "200 | Set-Cookie: session=1"),
        ("POST /c | Cookie: csrf=1; session=1", "200"),
        ("GET /favicon.ico", "200 | Set-Cookie: csrf=2 | Set-Cookie: session=2"),
        ("POST /d | Cookie: csrf=2; session=2", "200"),
    ]);
    assert!(flow.steps().iter().all(|it| it.user() == 0));
}

fn tests(exchanges: &[(&str, &str)]) -> Vec<(String, Vec<usize>)> {
    let entries = Vec::from_iter(exchanges.iter().map(|it| entry(it.0, it.1)));
    let all = Test::all_in(&har(&entries)).expect("it is valid").into_iter();
    all.map(|it| (it.name.unwrap_or_default(), Vec::from_iter(it.entries))).collect()
}

#[test]
fn users_that_share_no_value_are_separate_tests() {
    let other = [
        ("POST /login", "200 | Set-Cookie: session=c"),
        ("POST /notes | Cookie: session=c", "201"),
    ];
    assert_eq!(
        tests(&[&MARKET[..], &other].concat()),
        [(String::new(), vec![1, 2, 3, 4, 5]), (String::new(), vec![6, 7])]
    );
}

#[test]
fn named_tests_get_the_login_that_they_share() {
    let all = tests(&[
        ("POST /login | X-Stormglass-Test: setup", "200 | Set-Cookie: session=a"),
        ("POST /notes | X-Stormglass-Test: a%20note | Cookie: session=a", "201"),
        ("POST /tasks | X-Stormglass-Test: task | Cookie: session=a", "201"),
    ]);
    assert_eq!(all, [("a note".to_owned(), vec![1, 2]), ("task".to_owned(), vec![1, 3])]);
}

#[test]
fn a_renewed_cookie_does_not_pass_to_a_caller_without_cookies() {
    let flow = recorded(&[
        ("POST /login", "200 | Set-Cookie: session=1"),
        ("POST /hook", "200"),
        ("GET /favicon.ico | Cookie: session=1", "200 | Set-Cookie: session=2"),
        ("POST /notes | Cookie: session=2", "200"),
    ]);
    assert_eq!(Vec::from_iter(flow.steps().iter().map(|it| it.user())), [0, 1, 0]);
}
