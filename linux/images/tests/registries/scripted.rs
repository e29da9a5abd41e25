//! Registries that misbehave.

use std::io::Read as _;
use std::sync::mpsc::{Receiver, channel};
use std::time::{Duration, Instant};

use serde_json::json;

use super::{LOGIN, answer, listen, number_after, response};
use crate::*;

/// Serves an image under each name. The function gets the request, true for the layer, and the right content.
fn registry(mut respond: impl FnMut(&str, bool, &[u8]) -> Vec<u8> + Send + 'static) -> String {
    let home = Home::new();
    version("1").write(home.path("layout"));
    let blobs = blobs(&home).map(|it| {
        (it.replace("sha256/", "sha256:"), fs::read(home.path("layout").join(it)).unwrap())
    });
    listen(move |stream| {
        answer(stream, |request| {
            let nth = blobs.iter().position(|it| request.contains(&it.0)).unwrap_or(0);
            respond(request, nth == 2, &blobs[nth].1)
        })
    })
}

fn pull(home: &Home, host: &str) -> Result<Image, Error> {
    home.online(&[]).pull(&format!("{host}/db"))
}

#[test]
fn an_interrupted_pull_continues_at_its_last_byte() {
    let (mut lengths, (starts, seen)) = ([100, 100, 0, 0, 0].into_iter(), channel());
    let host = registry(move |request, is_layer, bytes| {
        let start = number_after(request, "range: bytes=");
        let mut all = response(if start > 0 { "206 Partial" } else { "200 OK" }, &bytes[start..]);
        if is_layer {
            starts.send(start).unwrap();
            all.truncate(all.len() - lengths.next().map_or(0, |sent| bytes.len() - start - sent));
        }
        all
    });
    let home = Home::new();
    assert_refused(pull(&home, &host), "again to continue");
    assert!(home.store().list().is_empty());
    assert_eq!(text(&pull(&home, &host).unwrap(), "version"), "1");
    assert_eq!(Vec::from_iter(seen.try_iter()), [0, 100, 200, 200, 200, 200]);
}

#[test]
fn a_pull_survives_overload_damaged_downloads_and_servers_without_ranges() {
    let mut statuses = ["503 Busy"].into_iter();
    let host = registry(move |_, _, bytes| response(statuses.next().unwrap_or("200 OK"), bytes));
    let home = Home::new();
    pull(&home, &host).unwrap();
    for length in [10, 100_000] {
        home.sh(&format!("cd cache; rm -r unpacked; truncate -s {length} downloads/*"));
        assert_eq!(text(&pull(&home, &host).unwrap(), "version"), "1");
    }
}

#[test]
fn content_must_match_its_digest() {
    let home = Home::new();
    for changes_layer in [false, true] {
        let host = registry(move |_, is_layer, bytes| {
            response(
                "200 OK",
                &[if is_layer == changes_layer { &b" "[..] } else { b"" }, bytes].concat(),
            )
        });
        assert_refused(pull(&home, &host), "does not match");
    }
    let host = registry(|_, _, bytes| response("200 OK", bytes));
    assert_refused(home.online(&[]).pull(&format!("{host}/db@sha256:{:064}", 0)), "does not match");
    assert_eq!(listing(&home.path("cache")), "downloads lock unpacked");
}

#[test]
fn a_redirect_passes_no_credentials_on() {
    let storage = registry(|request, _, bytes| {
        response(if request.contains(LOGIN) { "400 Leak" } else { "200 OK" }, bytes)
    });
    let host = registry(move |request, _, _| match path_of(request) {
        _ if !request.contains(LOGIN) => {
            response("401 No\r\nwww-authenticate: Basic realm=\"a\"", b"")
        }
        path if path.starts_with("/v2/db") => {
            response(&format!("307 Moved\r\nlocation: /new{path}"), b"")
        }
        path if path.starts_with("/new") => {
            response(&format!("307 Moved\r\nlocation: http://{storage}{path}"), b"")
        }
        path => response(&format!("307 Moved\r\nlocation: {path}"), b""),
    });
    let home = Home::new();
    log_in(&home, &host);
    pull(&home, &host).unwrap();
    assert_refused(pull(&home, &format!("{host}/loop")), "in a loop");
}

#[test]
fn mirrors_are_tried_in_their_order() {
    let empty = registry(|_, _, _| response("404 No", b""));
    let full = registry(|request, _, bytes| {
        response(if request.contains("/v2/copy/db/") { "200 OK" } else { "404 No" }, bytes)
    });
    let home = Home::new();
    let with = |keys: &str| {
        home.write(
            "etc/containers/registries.conf",
            format!("[[registry]]\nlocation = '{empty}'\n{keys}"),
        );
        pull(&home, &empty)
    };
    with(&format!("mirror = [{{ location = '{full}' }}, {{ location = '{full}/copy' }}]")).unwrap();
    assert_refused(
        with(&format!("mirror = [{{ location = '{full}' }}]")),
        &format!("(mirror: {full} answers 404"),
    );
    assert_refused(with("blocked = true"), "blocks its registry");
    assert_refused(with("["), "registries.conf: ");
}

#[test]
fn no_registry_is_asked_offline_or_for_a_local_image() {
    let name = &format!("{}/db", registry(|_, _, bytes| response("200 OK", bytes)));
    let home = Home::new();
    assert_refused(
        home.online(&[("STORMGLASS_OFFLINE", "1")]).pull(name),
        "unset STORMGLASS_OFFLINE",
    );
    assert_refused(home.online(&[]).get_local(name, home.0.path()), "docker build");
    assert_refused(home.get(name), "images pull");
    home.online(&[]).get(name, home.0.path()).unwrap();
    home.get(name).unwrap();
}

#[test]
fn a_registry_without_tls_sends_no_password_to_another_host_without_it() {
    let tokens = registry(|_, _, _| response("400 Leak", b"")).replace("127.0.0.1", "localhost");
    let challenge = format!("401 No\r\nwww-authenticate: Bearer realm=http://{tokens}");
    let host = registry(move |_, _, _| response(&challenge, b""));
    assert_refused(pull(&Home::new(), &host), "has no TLS");
}

fn log_in(home: &Home, host: &str) {
    home.write(".docker/config.json", json!({ "auths": { host: { "auth": LOGIN } } }).to_string());
}

fn path_of(request: &str) -> &str {
    request.split(' ').nth(1).unwrap()
}

/// A registry that is its own token server. It gives `token` for this query, and passes its other requests on.
fn guarded(
    challenge: &'static str,
    query: &'static str,
    token: &'static str,
    mut respond: impl FnMut(&str, &[u8]) -> Vec<u8> + Send + 'static,
) -> (String, Receiver<String>) {
    let (requests, seen) = channel();
    let host = registry(move |request, _, bytes| {
        requests.send(request.to_owned()).unwrap();
        let host = request.lines().find_map(|line| line.strip_prefix("host: ")).unwrap();
        match path_of(request).strip_prefix("/token?") {
            Some(asked) if asked == query => {
                response("200 OK", json!({ "token": token }).to_string().as_bytes())
            }
            Some(_) => response("400 Wrong Query", b""),
            None if request.contains(token) => respond(request, bytes),
            None => response(
                &format!("401 No\r\nwww-authenticate: {challenge}realm=\"http://{host}/token\""),
                b"",
            ),
        }
    });
    (host, seen)
}

#[test]
fn each_registry_of_a_redirect_gets_only_its_own_token() {
    let (other, seen_by_other) = guarded(
        r#"Basic realm="a, b", Bearer scope="repository:copy:pull,list x", "#,
        "scope=repository%3Acopy%3Apull%2Clist&scope=x",
        "second-token",
        |_, bytes| response("200 OK", bytes),
    );
    let (host, seen) =
        guarded("Bearer ", "scope=repository%3Adb%3Apull", "first-token", move |request, _| {
            response(&format!("307 Moved\r\nlocation: //{other}{}", path_of(request)), b"")
        });
    let home = Home::new();
    log_in(&home, &host);
    pull(&home, &host).unwrap();
    let [own, other] = [seen, seen_by_other].map(|it| String::from_iter(it.try_iter()));
    assert!(own.contains(LOGIN) && !own.contains("second-token"), "{own}");
    assert!(!other.contains(LOGIN) && !other.contains("first-token"), "{other}");
}

#[test]
fn the_target_of_a_redirect_cannot_ask_for_the_login() {
    let other = registry(|request, _, _| match request.contains(LOGIN) {
        true => response("400 Leak", b""),
        false => response("401 No\r\nwww-authenticate: Basic realm=a", b""),
    });
    let moved = format!("307 Moved\r\nlocation: http://{other}/");
    let host = registry(move |_, _, _| response(&moved, b""));
    let home = Home::new();
    log_in(&home, &host);
    assert_refused(pull(&home, &host), &format!("redirects to http://{other}, which answers 401"));
}

#[test]
fn a_redirect_may_be_relative_and_spell_its_host_differently() {
    let host = registry(|request, _, bytes| {
        let own = request.lines().find_map(|line| line.strip_prefix("host: ")).unwrap();
        let location = match path_of(request) {
            _ if !request.contains(LOGIN) => {
                return response("401 No\r\nwww-authenticate: Basic realm=a", b"");
            }
            "/v2/db/manifests/latest" => "../x/./y#z".to_owned(),
            "/v2/db/x/y" => "?a=../b".to_owned(),
            "/v2/db/x/y?a=../b" => format!("http://{}/found", own.to_uppercase()),
            path if path == "/found" || path.contains("/blobs/") => {
                return response("200 OK", bytes);
            }
            _ => return response("404 No", b""),
        };
        response(&format!("302 Moved\r\nlocation: {location}"), b"")
    });
    let (home, host) = (Home::new(), host.replace("127.0.0.1", "localhost"));
    log_in(&home, &host);
    pull(&home, &host).unwrap();
}

#[test]
#[ignore = "slow"]
#[expect(clippy::disallowed_methods, reason = "it measures a real pause")]
fn a_pull_waits_as_long_as_its_registry_demands() {
    let dates = "Sun, 06 Nov 1994 08:49:38 GMT\r\ndate: Sun, 06 Nov 1994 08:49:37 GMT";
    for pause in ["1", dates] {
        let mut statuses = [format!("429 Wait\r\nretry-after: {pause}")].into_iter();
        let host = registry(move |_, _, bytes| {
            response(&statuses.next().unwrap_or("200 OK".into()), bytes)
        });
        let start = Instant::now();
        pull(&Home::new(), &host).unwrap();
        assert!(start.elapsed() >= Duration::from_secs(1));
    }
    let host = registry(|_, _, _| response("429 Wait\r\nretry-after: 3600", b""));
    assert_refused(pull(&Home::new(), &host), "wait 3600 s");
}

#[test]
fn the_advice_for_a_bad_answer_concerns_the_registry() {
    for (body, advice) in [
        (r#"{ "schemaVersion": 1, "fsLayers": [] }"#, "the obsolete schema 1; use a newer tag"),
        ("\n<!DOCTYPE html>", "answers with a web page"),
        ("{", "has sent damaged data"),
    ] {
        let host = registry(move |_, _, _| response("200 OK", body.as_bytes()));
        let error = pull(&Home::new(), &host).unwrap_err().to_string();
        assert!(error.contains(advice) && !error.contains("build"), "{error}");
    }
    let plain = listen(|mut stream| {
        stream.read_exact(&mut [0; 5])?;
        stream.write_all(&response("400 No", b""))?;
        std::io::copy(&mut stream, &mut std::io::sink()).map(drop)
    });
    let host =
        registry(move |_, _, _| response(&format!("307 Moved\r\nlocation: https://{plain}"), b""));
    assert_refused(pull(&Home::new(), &host), "answers without TLS");
}

#[test]
fn the_registry_replaces_an_incomplete_archive_of_an_engine_by_the_same_image() {
    let name = &format!("{}/db", registry(|_, _, bytes| response("200 OK", bytes)));
    let home = Home::new();
    let id = version("1").write(home.path("layout"));
    let digest = home.json("layout/index.json")["manifests"][0]["digest"].take();
    let holds = |id: &Value| {
        let digests = [format!("{name}@{}", digest.as_str().unwrap())];
        let inspected = json!([{ "Id": id, "RepoDigests": digests }]);
        let save = "/bin/tar c -C layout index.json";
        home.install(
            "docker",
            &format!("if test $2 = save; then {save}; else echo '{inspected}'; fi"),
        );
        home.online(&[])
    };
    let (folder, advice) = (home.0.path(), "build or pull it again with docker");
    assert_refused(holds(&json!(format!("{:064}", 0))).get(name, folder), advice);
    assert_refused(holds(&digest).get_local(name, folder), advice);
    assert_eq!(holds(&digest).get(name, folder).unwrap().id(), id);
}

#[test]
fn a_broken_engine_puts_only_an_own_image_in_doubt() {
    let name = &format!("{}/db", registry(|_, _, bytes| response("200 OK", bytes)));
    let home = Home::new();
    home.install("docker", "exit 1");
    for _ in 0..2 {
        assert_eq!(home.online(&[]).get(name, home.0.path()).unwrap().source(), Source::Registry);
    }
    assert_refused(home.online(&[]).get_local(name, home.0.path()), "may have a newer build");
}
