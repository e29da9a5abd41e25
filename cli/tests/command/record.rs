//! `record`: the proxy between a client and an application on the loopback address.
#![cfg(all(feature = "manifests", unix))]

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::path::Path;
use std::process::{Child, ChildStdout, Command, Stdio};

use serde_json::Value;

use crate::{Ran, run, text};

/// Reads a message that has a length or no body.
fn message(from: &mut impl BufRead) -> String {
    let mut text = String::new();
    while !text.ends_with("\r\n\r\n") && from.read_line(&mut text).is_ok_and(|read| read > 0) {}
    let length = text.lines().find_map(|line| line.strip_prefix("Content-Length: ")?.parse().ok());
    from.take(length.unwrap_or(0)).read_to_string(&mut text).expect("it is text");
    text
}

/// Starts a server that redirects to itself, and returns each request in chunks. Returns its authority.
fn application() -> String {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port is free");
    let authority = listener.local_addr().expect("it is bound").to_string();
    let location = format!("http://{authority}/next");
    std::thread::spawn(move || {
        for mut client in listener.incoming().flatten() {
            let request = message(&mut BufReader::new(&client));
            let head =
                format!("HTTP/1.1 302 Found\r\nLocation: {location}\r\nSet-Cookie: a=b; Domain=x");
            let body = format!("{:x}\r\n{request}\r\n0\r\n\r\n", request.len());
            write!(client, "{head}\r\nTransfer-Encoding: chunked\r\n\r\n{body}").ok();
        }
    });
    authority
}

fn command(application: &str, out: &Path) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_stormglass"));
    command.args(["record", "--url", &format!("http://{application}"), "--out", text(out)]);
    command
}

/// Starts a recorder. Also returns its further output and its authority.
fn recorder(application: &str, out: &Path) -> (Child, BufReader<ChildStdout>, String) {
    let mut child = command(application, out).stdout(Stdio::piped()).spawn().expect("it starts");
    let (mut output, mut line) =
        (BufReader::new(child.stdout.take().expect("it is piped")), String::new());
    output.read_line(&mut line).expect("it prints its address");
    let address = line.split(' ').find_map(|word| word.strip_prefix("http://")).expect(&line);
    (child, output, address.to_owned())
}

fn connect(authority: &str) -> BufReader<TcpStream> {
    BufReader::new(TcpStream::connect(authority).expect("it listens"))
}

fn ask(connection: &mut BufReader<TcpStream>, request: &str) -> String {
    connection.get_mut().write_all(request.as_bytes()).expect("it is open");
    message(connection)
}

fn entries(file: &Path) -> Vec<Value> {
    let har: Value =
        serde_json::from_slice(&std::fs::read(file).expect("it exists")).expect("it is JSON");
    har["log"]["entries"].as_array().expect("it has entries").clone()
}

#[test]
fn a_recording_shows_the_requests_as_the_application_saw_them() {
    let (folder, application) = (tempfile::tempdir().expect("it is writable"), application());
    let out = folder.path().join("a.har");
    let (mut child, mut output, proxy) = recorder(&application, &out);
    // An idle connection holds up no other one.
    let (_idle, mut browser) = (connect(&proxy), connect(&proxy));
    let answer = ask(
        &mut browser,
        &format!(
            "POST /login HTTP/1.1\r\nHost: {proxy}\r\nOrigin: http://{proxy}\r\nTransfer-Encoding: chunked\r\n\
         Content-Type: application/x-www-form-urlencoded\r\n\r\n9\r\npassword=\r\n6\r\nhunter\r\n0\r\n\r\n"
        ),
    );
    for part in
        [&format!("Location: http://{proxy}/next\r\n"), "Set-Cookie: a=b\r\n", "password=hunter"]
    {
        assert!(answer.contains(part), "{part}: {answer}");
    }
    ask(&mut browser, &format!("GET /a.css HTTP/1.1\r\nHost: {proxy}\r\n\r\n"));
    ask(
        &mut browser,
        &format!("GET http://{application}/items/7 HTTP/1.1\r\nHost: {application}\r\n\r\n"),
    );
    let mut tunnel = connect(&proxy);
    ask(&mut tunnel, &format!("CONNECT {application} HTTP/1.1\r\n\r\n"));
    ask(&mut tunnel, &format!("DELETE /items/7 HTTP/1.1\r\nHost: {application}\r\n\r\n"));

    // The file is complete while the recorder runs.
    let seen = entries(&out)[0]["response"]["content"]["text"].to_string();
    assert!(seen.contains(&format!("Host: {application}")) && !seen.contains(&proxy), "{seen}");
    assert!(Command::new("kill").arg(child.id().to_string()).status().expect("it runs").success());
    let mut printed = String::new();
    output.read_to_string(&mut printed).expect("it is text");
    assert!(child.wait().expect("it ends").success());
    let steps = "   1  POST /login\n   2  GET /items/{id}\n   3  DELETE /items/{id}\n";
    assert!(printed.contains(steps) && printed.contains("the field `password`"), "{printed}");
    assert!(!printed.contains("hunter"), "{printed}");
}

#[test]
fn an_encoded_link_leads_back_to_the_application() {
    let (folder, application) = (tempfile::tempdir().expect("it is writable"), application());
    let (mut child, _output, proxy) = recorder(&application, &folder.path().join("a.har"));
    let [own, real] =
        [&proxy, &application].map(|it| format!("to=http%3A%2F%2F{}%2F", it.replace(':', "%3A")));
    let head = format!("POST /?{own} HTTP/1.1\r\nHost: {proxy}\r\nContent-Length: {}", own.len());
    let request = format!("{head}\r\nContent-Type: application/x-www-form-urlencoded\r\n\r\n{own}");
    let echo = ask(&mut connect(&proxy), &request);
    child.kill().and_then(|()| child.wait()).expect("it ends");
    assert_eq!(echo.matches(&real).count(), 2, "{echo}");
}

#[test]
fn the_recorder_reaches_only_its_application() {
    let (folder, application) = (tempfile::tempdir().expect("it is writable"), application());
    let other = TcpListener::bind("127.0.0.1:0").expect("a port is free");
    let (out, name) = (folder.path().join("a.har"), other.local_addr().expect("it is bound"));
    let (mut child, _output, proxy) = recorder(&application, &out);
    for (request, status) in [
        (format!("GET http://{name}/ HTTP/1.1\r\n\r\n"), "403"),
        (format!("CONNECT {name} HTTP/1.1\r\n\r\n"), "403"),
        (format!("GET / HTTP/1.1\r\nHost: {name}\r\n\r\n"), "302"),
        ("POST / HTTP/1.1\r\nContent-Length: 99999999999\r\n\r\n".to_owned(), "400"),
        ("nonsense\r\n\r\n".to_owned(), "400"),
    ] {
        assert_eq!(&ask(&mut connect(&proxy), &request)[9..12], status, "{request}");
    }
    child.kill().and_then(|()| child.wait()).expect("it ends");
    other.set_nonblocking(true).expect("it is a socket");
    assert!(other.accept().is_err());
    assert_eq!(entries(&out).len(), 1);
}

#[test]
fn a_command_gets_the_address_and_its_failure_keeps_the_recording() {
    let (folder, application) = (tempfile::tempdir().expect("it is writable"), application());
    let out = folder.path().join("a.har");
    let script = r#"test "$HTTP_PROXY" = "$STORMGLASS_URL" && exec 3<>/dev/tcp/127.0.0.1/${STORMGLASS_URL##*:}
        printf 'PUT /a HTTP/1.0\r\n\r\n' >&3; cat <&3; exit 3"#;
    let ran = Ran::of(command(&application, &out).args(["--json", "--", "bash", "-c", script]));
    assert_eq!((ran.code, &ran.object()["steps"][0]), (1, &"PUT /a".into()), "{ran:?}");

    Ran::of(command(&application, &out).args(["--", "true"]))
        .assert_refused(&["no request", "$STORMGLASS_URL"]);
    assert_eq!(entries(&out).len(), 1);
    std::fs::write(&out, "notes").expect("it is writable");
    Ran::of(&mut command(&application, &out)).assert_refused(&["exists and is no recording"]);
}

#[test]
fn a_wrong_address_is_refused() {
    for (url, advice) in [
        ("https://localhost", "only plain HTTP"),
        ("http://localhost:8000/shop", "only a host and a port"),
        ("http://:1", "only a host and a port"),
    ] {
        run(&["record", "--url", url]).assert_refused(&[advice]);
    }
}

#[test]
fn compressed_and_streamed_answers_reach_a_private_file_in_a_new_folder() {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port is free");
    let port = listener.local_addr().expect("it is bound").port();
    let folder = tempfile::tempdir().expect("it is writable");
    let out = folder.path().join("new/a.har");
    let (mut child, _output, proxy) = recorder(&format!("127.0.0.1:{port}"), &out);
    // The recorder tries the address first.
    let mut servers = listener.incoming().flatten().skip(1);
    let mut exchange = |rest: &[u8]| {
        let mut client = connect(&proxy);
        write!(client.get_mut(), "POST / HTTP/1.1\r\nHost: {proxy}\r\n\r\n").expect("it is open");
        let mut server = servers.next().expect("it connects");
        message(&mut BufReader::new(&server));
        server.write_all(&[b"HTTP/1.1 200 OK\r\n", rest].concat()).expect("it is open");
        (message(&mut client), client, server)
    };
    exchange(b"Content-Encoding: br\r\nContent-Length: 7\r\n\r\n\x0b\x01\x80abc\x03");
    exchange(b"Content-Type: text/event-stream\r\n\r\n");
    let (head, ..) =
        exchange(format!("A: http:\\/\\/localhost:{port}\r\nContent-Length: 0\r\n\r\n").as_bytes());
    let (_, client, server) = exchange(b"Content-Type: application/x-ndjson\r\n\r\n1\n");
    let mut lines = client.lines().map_while(Result::ok);
    let before_end = lines.next();
    drop(server);
    assert_eq!(lines.count(), 0);
    child.kill().and_then(|()| child.wait()).expect("it ends");
    assert!(head.contains(&format!("\\/{proxy}")) && before_end.is_some(), "{head}");
    let texts =
        Value::from_iter(entries(&out).iter().map(|it| it["response"]["content"]["text"].clone()));
    assert_eq!(texts, serde_json::json!(["abc", "", "", "1\n"]));
    #[cfg(unix)]
    assert_eq!(
        std::os::unix::fs::MetadataExt::mode(&out.metadata().expect("it exists")) & 0o777,
        0o600
    );
}

#[test]
fn a_suite_becomes_one_recording_for_each_test() {
    let (folder, application) = (tempfile::tempdir().expect("it is writable"), application());
    let script = "import http.client, os
for name in 'Buy a book', '../Sell':
    link = http.client.HTTPConnection(os.environ['STORMGLASS_URL'][7:])
    link.request('POST', '/', headers={'X-Stormglass-Test': name, 'Cookie': 'theme=dark'})
    link.getresponse()";
    let mut command = command(&application, &folder.path().join("suite.har"));
    assert!(
        command
            .args(["--split", "--", "python3", "-c", script])
            .output()
            .expect("it starts")
            .status
            .success()
    );
    for name in ["suite/buy-a-book.har", "suite/sell.har"] {
        assert_eq!(entries(&folder.path().join(name)).len(), 1);
    }
    assert!(
        String::from_utf8_lossy(&command.output().expect("it starts").stderr)
            .contains("suite is in use")
    );
}
