//! The key `volumes` of a node.

use std::path::Path;

use stormglass_process::{Executable, Volume};

use super::limits::size;
use super::reader::Reader;
use super::values::Value;
use crate::Error;
use crate::change::Change;

pub(super) fn read(table: &Value, node: &Reader) -> Result<Change<Executable>, Error> {
    if !table.is_table() {
        return Err(table.error_with("names no path; write", r#"{ "/data" = "NAME" }"#));
    }
    let mount = |(path, value): (&str, Value)| {
        if !path.starts_with('/') || path.contains('\0') {
            return Err(value.error("write the whole path in the node, such as \"/data\""));
        }
        let mount = (node.fill(path, &value)?, volume(&value, node)?);
        Ok(Change::new(mount, |node: Executable, (path, volume)| node.volume(path, volume)))
    };
    table.entries()?.into_iter().map(mount).collect()
}

fn volume(value: &Value, node: &Reader) -> Result<Volume, Error> {
    if !value.is_table() {
        return named(value, node);
    }
    value.table(&["name", "bind", "tmpfs", "read_only", "no_copy", "subpath", "size", "mode"])?;
    let (mut volume, keys): (_, &[_]) = match ["name", "bind", "tmpfs"].map(|it| value.entry(it)) {
        [Some(name), ..] => (named(&name, node)?, &["name", "no_copy", "subpath"]),
        // Compose would create a missing folder.
        [_, Some(real), _] if real.is_literal() => (Volume::bind(real.string()?), &["bind"]),
        [_, Some(real), _] => {
            (Volume::bind(node.path(&real, Path::exists, "file or folder")?), &["bind"])
        }
        [.., Some(tmpfs)] if tmpfs.boolean()? => (Volume::tmpfs(), &["tmpfs", "size", "mode"]),
        _ => (Volume::anonymous(), &["tmpfs", "no_copy"]),
    };
    value.table(&[keys, &["read_only"]].concat())?;
    for (key, value) in value.entries()? {
        volume = match key {
            "read_only" => volume.read_only(value.boolean()?),
            "no_copy" => volume.no_copy(value.boolean()?),
            "subpath" => volume.subpath(node.text(&value)?),
            "size" => volume.size(size(&value)?),
            "mode" => volume.mode(mode(&value)?),
            _ => volume,
        };
    }
    Ok(volume)
}

fn named(value: &Value, node: &Reader) -> Result<Volume, Error> {
    let name = node.text(value)?;
    if name.is_empty() || name.starts_with('.') || name.contains(['/', ':']) {
        let remedy = value.spell("for a path of this computer, write { bind = \"…\" }");
        return Err(value.error(format!("this is no name of a volume; {remedy}")));
    }
    Ok(Volume::named(name))
}

fn mode(value: &Value) -> Result<u32, Error> {
    let mode = value.string().ok().and_then(|text| u32::from_str_radix(text, 8).ok());
    mode.filter(|mode| *mode <= 0o7777)
        .ok_or_else(|| value.error("write octal permissions in quotes, such as \"1777\""))
}
