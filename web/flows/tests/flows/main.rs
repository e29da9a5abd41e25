//! Each test records a few exchanges, and then gives a replay other answers.

mod answers;
mod doubts;
mod files;
mod mends;
mod operations;
mod users;
mod values;
mod written;

use std::sync::Arc;

use serde_json::{Value, json};
use stormglass_flows::{Flow, Progress, Replay};

/// Splits a message such as `POST /a | Name: value || body` into its first line, headers and body.
fn parts(message: &str) -> (&str, Vec<(String, String)>, &str) {
    let (head, body) = message.split_once(" || ").unwrap_or((message, ""));
    let mut lines = head.split(" | ");
    let first = lines.next().expect("it has a first line");
    let headers = lines.filter_map(|line| line.split_once(": ")).map(|(k, v)| (k.into(), v.into()));
    (first, headers.collect(), body)
}

fn entry(request: &str, answer: &str) -> Value {
    let pairs = |all: Vec<(String, String)>| {
        Value::from_iter(
            all.into_iter().map(|(name, value)| json!({ "name": name, "value": value })),
        )
    };
    let ((line, headers, body), (status, answer_headers, text)) = (parts(request), parts(answer));
    let (method, url) = line.split_once(' ').expect("it has a method");
    let origin = if url.starts_with('/') { "https://localhost:3000" } else { "" };
    let kind = if body.starts_with('{') {
        "application/json"
    } else {
        "application/x-www-form-urlencoded"
    };
    let mut entry = json!({
        "request": { "method": method, "url": format!("{origin}{url}"), "headers": pairs(headers) },
        "response": {
            "status": status.parse::<i32>().expect("it is a status"),
            "headers": pairs(answer_headers),
            "content": { "text": text },
        },
    });
    if !body.is_empty() {
        entry["request"]["postData"] = json!({ "mimeType": kind, "text": body });
    }
    entry
}

fn har(entries: &[Value]) -> String {
    json!({ "log": { "entries": entries } }).to_string()
}

fn recorded(exchanges: &[(&str, &str)]) -> Flow {
    let entries = Vec::from_iter(exchanges.iter().map(|(request, answer)| entry(request, answer)));
    Flow::from_har("test", &har(&entries)).expect("it is valid")
}

struct User(Replay);

impl User {
    fn of(flow: &Flow) -> User {
        User(Replay::new(Arc::new(flow.clone()), 1))
    }

    /// The next request, in the notation of `parts`.
    fn request(&self) -> String {
        let request = self.0.request("web:8000");
        let headers =
            String::from_iter(request.headers.iter().map(|(k, v)| format!(" | {k}: {v}")));
        let body = String::from_utf8_lossy(&request.body);
        format!("{} {}{headers} || {body}", request.method, request.target)
    }

    /// Puts the fresh values in place of `<0>`, `<1>` and so on.
    fn filled(&self, text: &str) -> String {
        let values = self.0.fresh_values().into_iter().enumerate();
        values.fold(text.to_owned(), |text, (nth, value)| text.replace(&format!("<{nth}>"), &value))
    }

    fn gets(&mut self, answer: &str) -> Progress {
        let answer = self.filled(answer);
        let (status, headers, body) = parts(&answer);
        self.0.answer(status.parse().expect("it is a status"), &headers, body.as_bytes())
    }

    /// Asserts that the next request has these parts, and that the replay accepts the answer.
    #[track_caller]
    fn sends(&mut self, parts: &[&str], answer: &str) -> &mut User {
        let request = self.request();
        for part in parts {
            assert!(request.contains(&self.filled(part)), "{part} is not in {request}");
        }
        assert_eq!(self.gets(answer), Progress::Next, "{request}");
        self
    }

    #[track_caller]
    fn difference(&mut self, answer: &str) -> String {
        let before = self.request();
        let Progress::Differs(difference) = self.gets(answer) else {
            panic!("{answer} is accepted")
        };
        assert_eq!(self.request(), before);
        difference.to_string()
    }
}
