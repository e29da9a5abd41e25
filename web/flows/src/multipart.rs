//! Bodies of the type `multipart/form-data`.

use base64::Engine;
use base64::prelude::BASE64_STANDARD;

use crate::template::{Encoding, Place, Template};
use crate::words::is_variable_name;

/// Pictures of one pixel.
const PNG: &str = "iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNk+M9QDwADhgGAWjR9awAAAABJRU5ErkJggg==";
const GIF: &str = "R0lGODlhAQABAIAAAAAAAP///yH5BAEAAAAALAAAAAABAAEAAAIBRAA7";
const JPEG: &str = "/9j/4AAQSkZJRgABAQEASABIAAD/2wBDAP//////////////////////////////////////////////////////////////////////////////////////wgALCAABAAEBAREA/8QAFBABAAAAAAAAAAAAAAAAAAAAAP/aAAgBAQABPxA=";
const PDF: &str = "%PDF-1.1\n1 0 obj<</Type/Catalog/Pages 2 0 R>>endobj\n2 0 obj<</Type/Pages/Kids[3 0 R]/Count 1>>endobj\n\
                   3 0 obj<</Type/Page/Parent 2 0 R/MediaBox[0 0 9 9]>>endobj\ntrailer<</Root 1 0 R>>\n%%EOF\n";

pub(crate) fn boundary(content_type: &str) -> Option<&str> {
    let (_, rest) = content_type.strip_prefix("multipart/")?.split_once("boundary=")?;
    rest.split(';').next().map(|boundary| boundary.trim().trim_matches('"'))
}

/// Replaces the content of a file that the browser has left out.
fn stand_in(head: &str) -> Vec<u8> {
    let pictures = [("image/png", PNG), ("image/gif", GIF), ("image/jpeg", JPEG)];
    match pictures.iter().find(|(kind, _)| head.contains(kind)) {
        Some((_, picture)) => BASE64_STANDARD.decode(picture).unwrap_or_default(),
        None if head.contains("application/pdf") => PDF.into(),
        None if head.contains("application/json") => "{}".into(),
        None => "stormglass\n".into(),
    }
}

fn split_once<'a>(bytes: &'a [u8], mark: &[u8]) -> Option<(&'a [u8], &'a [u8])> {
    let at = bytes.windows(mark.len()).position(|window| window == mark)?;
    Some((&bytes[..at], &bytes[at + mark.len()..]))
}

pub(crate) fn quoted<'a>(head: &'a str, start: &str) -> Option<&'a str> {
    head.split_once(start)?.1.split('"').next()
}

/// The headers of a part.
pub(crate) fn head(name: &str, file: Option<&str>, kind: Option<&str>) -> String {
    let mut head = format!("Content-Disposition: form-data; name=\"{name}\"");
    head.extend(file.map(|file| format!("; filename=\"{file}\"")));
    head.extend(kind.map(|kind| format!("\r\nContent-Type: {kind}")));
    head
}

/// The head and the content of a part.
pub(crate) type Split<'b> = (&'b [u8], &'b [u8]);

/// The parts of a body, and the bytes after its last boundary.
pub(crate) fn split<'b>(body: &'b [u8], boundary: &str) -> Option<(Vec<Split<'b>>, &'b [u8])> {
    let (end, mut parts) = (format!("\r\n--{boundary}"), Vec::new());
    let (_, mut rest) = split_once(body, &end.as_bytes()[2..])?;
    while !rest.starts_with(b"--") {
        let (head, after) = split_once(rest, b"\r\n\r\n")?;
        let content;
        (content, rest) = split_once(after, end.as_bytes())?;
        parts.push((head, content));
    }
    Some((parts, rest))
}

/// Adds the headers of a part. Its name is a slot if it may have an id.
fn push_head(template: &mut Template, head: &[u8]) {
    const START: &str = " name=\"";
    let parts = str::from_utf8(head).ok().and_then(|it| it.split_once(START));
    match parts.and_then(|(before, rest)| Some((before, rest.split_once('"')?))) {
        Some((before, (name, after))) if is_variable_name(name) => {
            template.push(format!("{before}{START}"));
            template.push_slot(Place::Name, "", name, Encoding::Plain);
            template.push(format!("\"{after}"));
        }
        _ => template.push(head),
    }
    template.push("\r\n\r\n");
}

/// Makes a slot of each field that is no file. `is_exact` is false if the recording stores the body as text.
pub(crate) fn template(body: &[u8], boundary: &str, is_exact: bool) -> Option<Template> {
    let ((parts, rest), mut template) = (split(body, boundary)?, Template::default());
    template.push(format!("--{boundary}"));
    for (head, content) in parts {
        push_head(&mut template, head);
        let head = String::from_utf8_lossy(head);
        // Text cannot hold the bytes of a binary file.
        let is_garbled = |text: &str| text.contains(['\0', '\u{fffd}']);
        match (quoted(&head, "filename=\""), str::from_utf8(content)) {
            (None, Ok(text)) => {
                let name = quoted(&head, " name=\"").unwrap_or_default();
                template.push_slot(Place::Body, name, text, Encoding::Plain);
            }
            (Some(file), Ok(text))
                if !is_exact && !file.is_empty() && (text.is_empty() || is_garbled(text)) =>
            {
                template.push(stand_in(&head));
            }
            _ => template.push(content),
        }
        template.push(format!("\r\n--{boundary}"));
    }
    template.push(rest);
    Some(template)
}
