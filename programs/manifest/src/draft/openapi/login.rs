//! The first steps of a flow, which get the account that the security schemes of a document ask for.

use serde_json::{Map, Value, json};

use super::accounts::{field_names, has_password, says};
use super::document::{Document, Operation, entries, items, path_of, plain};
use super::flow::Flow;

const TOKENS: [&str; 5] = ["access_token", "token", "access", "jwt", "auth_token"];

/// The first security scheme that an operation needs.
fn scheme<'d>(document: &'d Document, operation: Operation<'d>) -> Option<&'d Value> {
    let root = &document.0;
    let needed = operation.keys.get("security").unwrap_or(&root["security"]);
    let schemes = root["components"].get("securitySchemes").unwrap_or(&root["securityDefinitions"]);
    let names = items(needed).flat_map(entries).map(|it| it.0);
    // Only a browser sends Basic credentials unasked, and a written flow cannot encode fresh ones.
    names
        .filter_map(|name| schemes.get(name))
        .map(|it| document.resolve(it))
        .min_by_key(|it| is_basic(it))
}

fn is_basic(scheme: &Value) -> bool {
    [&scheme["type"], &scheme["scheme"]]
        .iter()
        .any(|it| it.as_str().is_some_and(|it| plain(it) == "basic"))
}

/// Adds what `operation` needs. Returns false if the user must fill in an account.
pub(super) fn log_in<'d>(flow: &mut Flow<'d>, operation: Operation<'d>) -> bool {
    let document = flow.document;
    let Some(scheme) = scheme(document, operation) else { return true };
    let with_password =
        || document.posts().filter(|it| !it.path.contains('{') && has_password(document, *it));
    let token_url = scheme["flows"]["password"]["tokenUrl"].as_str();
    let token_url =
        token_url.or(scheme["tokenUrl"].as_str().filter(|_| scheme["flow"] == "password"));
    let token_path = token_url.map(|it| format!("/{}", path_of(it).trim_start_matches('/')));
    let is_sign_up = |it: &Operation| says(it.path, &["signup", "regist"]);
    let login = with_password().filter(|it| !is_sign_up(it)).find(|it| match &token_path {
        Some(path) => path.ends_with(it.path),
        None => says(it.path, &["login", "signin", "token", "session", "auth"]),
    });
    let name =
        scheme["name"].as_str().filter(|_| scheme["in"] == "header").unwrap_or("Authorization");
    let is_key = scheme["in"] == "header" && name != "Authorization";
    if is_basic(scheme) || is_key || login.is_none() && token_path.is_none() {
        let value = match (is_basic(scheme), is_key) {
            (true, _) => "Basic YOUR CREDENTIALS IN BASE64",
            (_, true) => "YOUR KEY",
            _ => "Bearer YOUR TOKEN",
        };
        flow.headers.insert(name.to_owned(), value.into());
        return false;
    }
    let is_open = |it: &Operation| {
        it.path.trim_end_matches('/').ends_with("users") && self::scheme(document, *it).is_none()
    };
    let sign_up = with_password().find(is_sign_up).or_else(|| with_password().find(is_open));
    // If accounts have no name, the field `username` of OAuth takes the e-mail address.
    let has_names = sign_up
        .is_some_and(|it| field_names(document, it).iter().any(|it| plain(it) == "username"));
    let credential = |field: &str| {
        let (new, seeded) = match &*plain(field) {
            field if field.contains("password") => ("Storm-glass-42", "YOUR PASSWORD"),
            "username" if has_names => ("{fresh}", "YOUR USER"),
            "username" | "email" | "login" | "identifier" => ("{fresh}@example.com", "YOUR USER"),
            _ => return None,
        };
        Some(json!(if sign_up.is_some() { new } else { seeded }))
    };
    let has_account = sign_up.and_then(|it| flow.send(it, 0, &credential)).is_some();
    if login.and_then(|it| flow.send(it, 0, &credential)).is_none() {
        let [user, password] = ["username", "password"].map(credential);
        let form = json!({ "grant_type": "password", "username": user, "password": password });
        flow.push(
            &format!("POST {}", token_path.as_deref().unwrap_or("/token")),
            Map::new(),
            Some(("form", form)),
        );
    }
    // A replay keeps cookies by itself.
    if scheme["in"] != "cookie" {
        let token = login.and_then(|it| document.in_answer(it, &TOKENS));
        let token = format!("{{{}.{}}}", flow.steps.len(), token.as_deref().unwrap_or(TOKENS[0]));
        // Django REST framework and others describe their prefix only in words.
        let described = scheme["description"].as_str().unwrap_or_default();
        let is_token = scheme["type"] == "apiKey"
            && described.contains("Token")
            && !described.contains("Bearer");
        let prefix = if is_token { "Token" } else { "Bearer" };
        flow.headers.insert(name.to_owned(), format!("{prefix} {token}").into());
    }
    has_account
}
