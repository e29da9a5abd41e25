//! Bodies of the type `multipart/form-data`.

use base64::Engine;
use base64::prelude::BASE64_STANDARD;

use crate::template::{Encoding, Place, Template};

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

fn quoted<'a>(head: &'a str, start: &str) -> Option<&'a str> {
    head.split_once(start)?.1.split('"').next()
}

/// Makes a slot of each field that is no file. `is_exact` is false if the recording stores the body as text.
pub(crate) fn template(body: &[u8], boundary: &str, is_exact: bool) -> Option<Template> {
    let (start, end) = (format!("--{boundary}"), format!("\r\n--{boundary}"));
    let mut template = Template::default();
    let (_, mut rest) = split_once(body, start.as_bytes())?;
    template.push(start);
    while !rest.starts_with(b"--") {
        let (head, after) = split_once(rest, b"\r\n\r\n")?;
        let content;
        (content, rest) = split_once(after, end.as_bytes())?;
        template.push(head);
        template.push("\r\n\r\n");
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
        template.push(&end);
    }
    template.push(rest);
    Some(template)
}
