//! The protocols that report their errors under status 200.

use serde_json::Value;

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Protocol {
    GraphQl,
    JsonRpc,
    Trpc,
    ServerAction,
}

/// The value that a server action of React has returned. Each line of its answer is `ID:JSON`, and line 0 refers to the
/// result. A thrown error has the mark `E`, and becomes the key `error`.
pub(crate) fn result_of_action(answer: &str) -> Option<Value> {
    let row = |id: &str| answer.lines().find_map(|it| it.strip_prefix(id)?.strip_prefix(':'));
    let root: Value = serde_json::from_str(row("0")?).ok()?;
    let result = row(root.get("a").or(root.get(0))?.as_str()?.strip_prefix("$@")?)?;
    match result.strip_prefix('E') {
        Some(thrown) => Some(serde_json::json!({ "error": thrown })),
        None => serde_json::from_str(result).ok(),
    }
}

impl Protocol {
    /// The first error that an answer reports.
    pub(crate) fn error_in(self, answer: &str) -> Option<String> {
        let root = match self {
            Self::ServerAction => result_of_action(answer)?,
            _ => serde_json::from_str(answer).ok()?,
        };
        let batch = root.as_array().map_or(std::slice::from_ref(&root), Vec::as_slice);
        let mut errors = batch
            .iter()
            .map(|it| if self == Self::GraphQl { &it["errors"][0] } else { &it["error"] });
        let error = errors.find(|it| match it {
            Value::String(text) => !["", "$undefined"].contains(&&**text),
            _ => !matches!(it, Value::Null | Value::Bool(false)),
        })?;
        let message = [error, &error["message"], &error["json"]["message"]]
            .into_iter()
            .find_map(Value::as_str);
        Some(message.map_or_else(|| error.to_string(), str::to_owned).chars().take(160).collect())
    }
}
