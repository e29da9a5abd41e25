//! Files of variables, as Compose and the dotenv libraries read them.
//!
//! They hold secrets, so no error repeats their text. The crates for this format would also fill in variables of the
//! real environment.

use std::io::Read as _;
use std::path::{Path, PathBuf};

use stormglass_decoders::secrets::add_secret;

use crate::Error;

/// Most bytes of a file, and of its values.
const LARGEST: usize = 128 << 10;
const TOO_LARGE: &str = "the variables exceed 128 KiB; give long texts to the node as `files`";

type Variables = Vec<(String, String)>;

/// Adds the variables of a file to the earlier ones.
pub(crate) fn read(file: &Path, variables: &mut Variables) -> Result<(), Error> {
    let text = content(file)?;
    // Unlike Compose, the dotenv libraries take a carriage return for the end of a line.
    let text = if text.contains('\n') { text } else { text.replace('\r', "\n") };
    read_with(file, &text, |text, room| Ok(assignment(text, variables, room)?))
}

/// The variables of these files, in their order.
///
/// # Errors
///
/// If a file cannot be read, or has a line that is no variable.
pub fn variables_of(files: &[PathBuf]) -> Result<Vec<(String, String)>, Error> {
    let mut variables = Vec::new();
    files.iter().try_for_each(|file| read(file, &mut variables))?;
    Ok(variables)
}

/// The text of a file of variables.
pub(crate) fn content(file: &Path) -> Result<String, Error> {
    text_of(file, LARGEST, TOO_LARGE)
}

/// The name in the text before an equals sign, which may begin with `export`.
pub(crate) fn name_in(head: &str) -> &str {
    head.strip_prefix("export").filter(|it| it.starts_with([' ', '\t'])).unwrap_or(head).trim()
}

/// The text of a file that has at most so many bytes.
pub(crate) fn text_of(file: &Path, largest: usize, too_large: &str) -> Result<String, Error> {
    let mut bytes = Vec::new();
    let read = std::fs::File::open(file)
        .and_then(|it| it.take(largest as u64 + 1).read_to_end(&mut bytes));
    if read.map_err(|error| Error::new(file, None, format!("{error}; check the file")))? > largest {
        return Err(Error::new(file, None, too_large));
    }
    let text = stormglass_replay::internal::unicode(bytes).ok().filter(|text| !text.contains('\0'));
    let text = text.ok_or_else(|| Error::new(file, None, "is no text; save it as UTF-8"))?;
    Ok(text.trim_start_matches('\u{feff}').replace("\r\n", "\n"))
}

/// Counts a value against the room of its file, and hides it from stories.
pub(crate) fn keep(value: &str, room: &mut usize) -> Result<(), &'static str> {
    *room = room.checked_sub(value.len()).ok_or(TOO_LARGE)?;
    add_secret(value);
    Ok(())
}

/// Reads the text of a file in some dialect. `assignment` reads a comment or a variable, and returns the text after it.
pub(crate) fn read_with(
    file: &Path,
    text: &str,
    mut assignment: impl for<'t> FnMut(&'t str, &mut usize) -> Result<&'t str, String>,
) -> Result<(), Error> {
    let (mut rest, mut room) = (text.trim_start(), LARGEST);
    while !rest.is_empty() {
        let after = assignment(rest, &mut room).map_err(|problem| {
            let line = text[..text.len() - rest.len()].matches('\n').count() + 1;
            Error::new(file, Some(line), problem)
        })?;
        rest = after.trim_start();
    }
    Ok(())
}

/// Reads a comment or a variable. Returns the text after it.
fn assignment<'t>(
    text: &'t str,
    variables: &mut Variables,
    room: &mut usize,
) -> Result<&'t str, &'static str> {
    let (line, after) = text.split_once('\n').unwrap_or((text, ""));
    let head = line.split('=').next().unwrap_or(line);
    let name = name_in(head);
    let is_name =
        !name.is_empty() && name.chars().all(|it| it.is_alphanumeric() || "_.-".contains(it));
    // A name alone would take the value of the real environment.
    if line.starts_with('#') || is_name && head == line {
        return Ok(after);
    }
    if !is_name {
        return Err("this is no variable; write NAME=value");
    }
    let written = text[head.len() + 1..].trim_start_matches([' ', '\t']);
    let (value, after) = match written.chars().next() {
        Some(quote @ ('"' | '\'')) => value(&written[1..], Some(quote), variables)?,
        _ => {
            let bare = [" #", "\t#"]
                .iter()
                .fold(&line[head.len() + 1..], |it, mark| it.split(mark).next().unwrap_or(it));
            (value(bare.trim(), None, variables)?.0, after)
        }
    };
    keep(&value, room)?;
    variables.push((name.to_owned(), value));
    Ok(after)
}

/// Reads a value up to its closing quote. Also returns the text after that.
fn value<'t>(
    text: &'t str,
    quote: Option<char>,
    earlier: &Variables,
) -> Result<(String, &'t str), &'static str> {
    let (mut value, mut letters) = (String::new(), text.chars());
    while let Some(letter) = letters.next() {
        let rest = letters.as_str();
        match (letter, quote) {
            _ if value.len() > LARGEST => return Err(TOO_LARGE),
            _ if Some(letter) == quote => return Ok((value, rest)),
            ('\\', Some('"')) => match letters.next() {
                Some('n') => value.push('\n'),
                Some('r') => value.push('\r'),
                Some('t') => value.push('\t'),
                Some(same @ ('"' | '\\' | '$')) => value.push(same),
                other => value.extend(['\\'].into_iter().chain(other)),
            },
            ('$', None | Some('"')) if rest.starts_with('{') => {
                let (inner, after) = rest[1..]
                    .split_once('}')
                    .ok_or("`${` is not closed; add `}`, or use single quotes")?;
                let (name, default) = inner.split_once(":-").unwrap_or((inner, ""));
                if default.contains("${") || name.contains([':', '?', '+', '-', '\n']) {
                    return Err(
                        "this substitution is not supported; write ${NAME} or ${NAME:-default}",
                    );
                }
                let known = earlier.iter().rfind(|(known, _)| known == name).map(|(_, it)| &**it);
                value += known.filter(|it| !it.is_empty()).unwrap_or(default);
                letters = after.chars();
            }
            _ => value.push(letter),
        }
    }
    if quote.is_some() { Err("a quote is not closed; close it") } else { Ok((value, "")) }
}
