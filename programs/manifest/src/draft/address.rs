//! The address at which a web server listens.

use super::process::has_word;

const ANY: &str = "0.0.0.0";

/// The words before a host, which may have a port, and those before a port.
const BEFORE_HOST: [&str; 9] =
    ["-b", "--bind", "-h", "-H", "--host", "--hostname", "--listen", "HOST", "runserver"];
const BEFORE_PORT: [&str; 4] = ["-p", "--port", "PORT", "http.server"];

/// The line of a server that other hosts can reach, and its port if the line has one.
pub(super) fn reachable(line: &str) -> (String, Option<u16>) {
    // The options of earlier commands may name a database.
    let line = line.split(" #").next().unwrap_or(line);
    let (earlier, server) = line.split_at(line.rfind("&& ").max(line.rfind("; ")).unwrap_or(0));
    let exported = earlier.split(' ').find_map(|it| it.strip_prefix("PORT=")?.parse().ok());
    let (mut text, mut port, mut before) = (earlier.to_owned(), exported, "");
    let (mut has_host, mut has_port) = (false, false);
    for part in server.split_inclusive([' ', '=']) {
        let word = part.trim_matches([' ', '=', '"', '\'']);
        if word.is_empty() || before == "runserver" && word.starts_with('-') {
            text += part;
            continue;
        }
        let is_host = BEFORE_HOST.contains(&before)
            || word.starts_with(ANY)
            || before == "-S" && word.contains(':');
        let is_port = BEFORE_PORT.contains(&before);
        if is_host || is_port {
            port = word.rsplit(':').next().and_then(|it| it.parse().ok()).or(port);
        }
        has_host |= is_host && before != "HOST";
        has_port |= is_port && before != "PORT";
        text += &if is_host { part.replace(word, &for_all_hosts(word)) } else { part.to_owned() };
        before = word;
    }
    // These listen at the loopback address by default, and ignore the variable PORT.
    let runs = |program: &str| server.split([' ', '/']).any(|word| word == program);
    if runs("uvicorn") || (runs("flask") || runs("fastapi")) && has_word(server, &["run", "dev"]) {
        text += if has_host { "" } else { " --host 0.0.0.0" };
        text += if has_port { "" } else { " --port $PORT" };
    } else if !has_host && runs("runserver") {
        text += " 0.0.0.0:$PORT";
    } else if !has_host && (runs("daphne") || runs("hypercorn")) {
        text += " --bind 0.0.0.0";
    }
    (text, port)
}

fn for_all_hosts(address: &str) -> String {
    if address.starts_with("unix:") {
        return format!("{ANY}:$PORT");
    }
    if address.parse::<u16>().is_ok() || address == "$PORT" {
        return format!("{ANY}:{address}");
    }
    ["127.0.0.1", "localhost", "[::1]"]
        .iter()
        .fold(address.to_owned(), |it, own| it.replace(own, ANY))
}

/// The fixed port in the code of a server, as in `app.listen(4000)` or `app.run(port=5000)`.
pub(super) fn port_in_code(code: &str) -> Option<u16> {
    code.to_lowercase().lines().find_map(|line| {
        let call = line.split_once(".listen(").or(line.split_once(".run(")).map(|it| it.1);
        let rest = match call {
            Some(arguments) => arguments.split_once("port").map_or(arguments, |it| it.1),
            None => line.trim_start_matches("const ").strip_prefix("port ")?,
        };
        let number = rest
            .trim_start_matches([' ', '=', ':'])
            .split(|it: char| !it.is_ascii_digit())
            .next()?;
        number.parse().ok().filter(|port| *port >= 80)
    })
}

/// The fixed port in a program in Go, as in `http.ListenAndServe(":8080", nil)`.
pub(super) fn port_in_go(code: &str) -> Option<u16> {
    let port = |text: &str| text.trim_start_matches(ANY).strip_prefix(':')?.parse().ok();
    code.split('"').find_map(port).filter(|port| *port >= 80)
}
