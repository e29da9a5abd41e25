//! The calls of AWS's SDKs, which expect XML from some services.

mod s3;

use stormglass_http::url;

pub(crate) use self::s3::Buckets;
use crate::answers::Answer;
use crate::call::Request;

/// The service for which a request is signed, such as `s3`. That also finds other providers with the same interface.
pub(crate) fn service(request: &Request) -> Option<&str> {
    if request.is_for_s3 {
        return Some("s3");
    }
    let in_header =
        || request.header("authorization")?.split_once("/aws4_request")?.0.rsplit('/').next();
    let in_query = || request.target.split_once("%2Faws4_request")?.0.rsplit("%2F").next();
    let in_host =
        || request.host.strip_suffix(".amazonaws.com")?.split(['.', '-']).find(|it| *it == "s3");
    in_header().or_else(in_query).or_else(in_host)
}

/// The operation of a service whose calls all have one path.
pub(crate) fn action(request: &Request) -> Option<String> {
    request.header("x-amz-target").map(str::to_owned).or_else(|| action_in_form(request))
}

fn action_in_form(request: &Request) -> Option<String> {
    let form = service(request).and(str::from_utf8(&request.body).ok())?;
    let (_, action) = url::fields(form).find(|(name, _)| name == "Action")?;
    action.chars().all(|it| it.is_ascii_alphanumeric()).then_some(action)
}

/// The success of a service that takes forms, such as SES and SNS.
pub(crate) fn answer_to_form(request: &Request, id: &str) -> Option<Answer> {
    let action = action_in_form(request)?;
    let result = element(&format!("{action}Result"), &texts(&[("MessageId", id)]));
    Some(xml(200, &format!("{action}Response"), &result))
}

/// An error, if the caller expects it in XML.
pub(crate) fn refusal(request: &Request, status: u16, code: &str, message: &str) -> Option<Answer> {
    let error = texts(&[("Code", code), ("Message", message)]);
    match service(request)? {
        "s3" => Some(xml(status, "Error", &error)),
        _ => {
            action_in_form(request).map(|_| xml(status, "ErrorResponse", &element("Error", &error)))
        }
    }
}

fn xml(status: u16, root: &str, content: &str) -> Answer {
    let body = format!("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n{}", element(root, content));
    Answer::of_type(status, "application/xml", &body)
}

fn element(name: &str, content: &str) -> String {
    format!("<{name}>{content}</{name}>")
}

/// Elements with these names and texts.
fn texts(all: &[(&str, &str)]) -> String {
    let escaped = |text: &str| text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;");
    all.iter().map(|(name, text)| element(name, &escaped(text))).collect()
}
