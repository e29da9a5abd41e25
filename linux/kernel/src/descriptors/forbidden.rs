//! Searches the output of a node for texts that fail the run. The simulation gets only the end of a long output.

/// Most bytes of its line that are shown on each side of a text.
const CONTEXT: usize = 200;

#[derive(Default)]
pub(crate) struct Forbidden {
    pub(super) texts: Vec<String>,
    /// The end of the output, since a text may span several writes.
    recent: Vec<u8>,
    /// The first text that was printed, and its line.
    pub(super) found: Option<(String, String)>,
}

impl Forbidden {
    pub(super) fn search(&mut self, bytes: &[u8]) {
        let Some(longest) = self.texts.iter().map(String::len).max() else { return };
        self.recent.drain(..self.recent.len().saturating_sub(longest + CONTEXT));
        self.recent.extend_from_slice(bytes);
        if self.found.is_none() {
            let recent = String::from_utf8_lossy(&self.recent);
            self.found = self.texts.iter().find_map(|text| {
                let (before, after) = recent.split_once(text)?;
                let (before, after) = (before.rsplit('\n').next()?, after.split('\n').next()?);
                let start = before.ceil_char_boundary(before.len().saturating_sub(CONTEXT));
                let end = after.floor_char_boundary(CONTEXT);
                Some((text.clone(), [&before[start..], text, &after[..end]].concat()))
            });
        }
    }
}
