//! Passes the [measurements](crate::internal::AnyHooks::measurements) of a command to a worker, in numbered variables.

/// Linux starts no process with a variable of 128 KiB.
const LONGEST_PART: usize = 100_000;
/// All variables together may usually have 2 MiB. With a longer text, each worker measures for itself.
const LONGEST: usize = 1_200_000;

fn name(nth: usize) -> String {
    format!("STORMGLASS_WORKER_MEASUREMENTS_{nth}")
}

/// The variables for a text.
pub fn variables(mut text: &str) -> Vec<(String, &str)> {
    let mut all = Vec::new();
    while (1..=LONGEST).contains(&text.len()) {
        let (part, rest) = text.split_at(text.floor_char_boundary(LONGEST_PART));
        all.push((name(all.len()), part));
        text = rest;
    }
    all
}

/// The text in the variables of this process.
pub fn inherited() -> String {
    (0..).map_while(|nth| std::env::var(name(nth)).ok()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_text_is_split_between_characters() {
        let text = "€".repeat(LONGEST_PART);
        let parts = Vec::from_iter(variables(&text).into_iter().map(|(_, part)| part));
        assert!(parts.len() == 4 && parts.concat() == text);
        assert!(variables(&text.repeat(5)).is_empty());
    }
}
