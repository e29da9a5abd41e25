//! Settings that vary by seed. Texts keep their placeholders until a node starts.

use stormglass_process::{Executable, Node};
use stormglass_simulator::Knob;

#[derive(Clone, Debug, Hash)]
pub(crate) struct Setting {
    /// Such as `{settings.sync}`.
    pub(crate) placeholder: String,
    pub(crate) usual: String,
    /// Its other values, each with the knob that chooses it.
    pub(crate) others: Vec<(Knob, String)>,
}

/// The first placeholder of a setting in a text: the text before it, its setting unless braces escape it, the
/// placeholder, and the rest.
pub(crate) fn split<'t, 's>(
    text: &'t str,
    settings: &'s [Setting],
) -> Option<(&'t str, Option<&'s Setting>, &'t str, &'t str)> {
    let found = settings.iter().filter_map(|it| Some((text.find(&it.placeholder)?, it)));
    let (start, setting) = found.min_by_key(|(start, _)| *start)?;
    let end = start + setting.placeholder.len();
    let is_escaped = text[..start].ends_with('{') && text[end..].starts_with('}');
    let (start, end) = if is_escaped { (start - 1, end + 1) } else { (start, end) };
    Some((&text[..start], (!is_escaped).then_some(setting), &text[start..end], &text[end..]))
}

/// Fills in the values that the settings have in the run of a node.
pub(crate) fn apply(settings: &[Setting], node: Node, executable: Executable) -> Executable {
    if settings.is_empty() {
        return executable;
    }
    executable.map_texts(|mut text| {
        let mut filled = String::new();
        while let Some((before, setting, placeholder, rest)) = split(text, settings) {
            let value = setting.map(|Setting { usual, others, .. }| {
                let chosen = others.iter().find(|(knob, _)| node.knob(knob.name()) == 1);
                chosen.map_or(usual, |(_, value)| value).as_str()
            });
            filled.extend([before, value.unwrap_or(&placeholder[1..placeholder.len() - 1])]);
            text = rest;
        }
        filled + text
    })
}
