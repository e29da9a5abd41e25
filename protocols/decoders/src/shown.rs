//! Shows the data of packets and files to people.

/// Longer hexadecimal dumps are only counted in summaries. A run of equal bytes is one item.
const LONGEST_DUMP: usize = 16;
/// Summaries escape at most so many bytes of a text.
const MOST_ESCAPES: usize = 8;

fn is_text(byte: &u8) -> bool {
    byte.is_ascii_graphic() || byte.is_ascii_whitespace()
}

fn is_mostly_text(bytes: &[u8]) -> bool {
    2 * bytes.iter().filter(|byte| is_text(byte)).count() > bytes.len() || bytes.is_empty()
}

/// True for long binary data.
pub fn is_opaque(bytes: &[u8]) -> bool {
    !is_mostly_text(bytes) && bytes.chunk_by(u8::eq).count() > LONGEST_DUMP
}

/// Like [`shown`], for summaries: long binary data is counted, and mixed data keeps only its text.
pub fn briefly(bytes: &[u8]) -> String {
    let escapes = bytes.iter().filter(|byte| !is_text(byte)).count();
    match is_mostly_text(bytes) {
        true if escapes > MOST_ESCAPES => format!("\"{}\"", text_of(bytes)),
        false if is_opaque(bytes) => format!("<{} bytes>", bytes.len()),
        _ => shown(bytes),
    }
}

/// The text among some bytes on one line, with `·` for each run of other bytes. The words in replay logs depend on it.
pub fn text_of(bytes: &[u8]) -> String {
    let is_binary = |letter: char| {
        letter == char::REPLACEMENT_CHARACTER
            || letter.is_control() && !letter.is_ascii_whitespace()
    };
    let text = String::from_utf8_lossy(bytes);
    let parts = Vec::from_iter(text.split(is_binary));
    // A single letter between binary bytes is mostly a number, too.
    let is_kept = |nth: &usize| [0, parts.len() - 1].contains(nth) || parts[*nth].len() > 1;
    let kept = Vec::from_iter((0..parts.len()).filter(is_kept).map(|nth| parts[nth]));
    Vec::from_iter(kept.join("·").split_whitespace()).join(" ")
}

/// Text in quotes, and other data as hexadecimal bytes in angle brackets, in which runs are counted: `<2a 00×7>`.
pub fn shown(bytes: &[u8]) -> String {
    if is_mostly_text(bytes) {
        // Quotation marks are frequent in JSON and in SQL.
        let text = bytes.escape_ascii().to_string().replace("\\\"", "\"").replace("\\'", "'");
        return format!("\"{text}\"");
    }
    let runs = bytes.chunk_by(u8::eq).map(|run| match run {
        [byte] => format!("{byte:02x}"),
        run => format!("{:02x}×{}", run[0], run.len()),
    });
    format!("<{}>", Vec::from_iter(runs).join(" "))
}
