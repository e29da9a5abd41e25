//! The original lines of compiled or bundled JavaScript.

use std::collections::BTreeMap;

use base64::Engine as _;
use percent_encoding::percent_decode_str;
use serde_json::Value;

/// A line of an original file.
pub(super) struct Original {
    /// As the map names it, which is usually relative to the map.
    pub(super) file: String,
    /// From 1.
    pub(super) line: u32,
    /// The text of that line, if the map contains it.
    pub(super) text: Option<String>,
}

/// A line and a column, both from 0.
type Place = (u32, u32);

/// A source map, with all its sections.
#[derive(Default)]
pub(super) struct SourceMap {
    /// From each place of the script on: the position of the source, and its line.
    places: BTreeMap<Place, Option<(usize, u32)>>,
    /// The name and the content of each source.
    sources: Vec<(String, Option<String>)>,
}

impl SourceMap {
    /// The map that a script names. `load` reads a file beside the script.
    pub(super) fn of_script(
        script: &str,
        load: impl FnOnce(&str) -> Option<Vec<u8>>,
    ) -> Option<SourceMap> {
        let url = script.rsplit_once("//# sourceMappingURL=")?.1.lines().next()?.trim();
        let json = match url.strip_prefix("data:") {
            Some(data) => {
                base64::engine::general_purpose::STANDARD.decode(data.split_once(',')?.1).ok()?
            }
            None => load(&percent_decode_str(url).decode_utf8().ok()?)?,
        };
        let (mut root, mut map) =
            (serde_json::from_slice::<Value>(&json).ok()?, SourceMap::default());
        let Some(sections) = root.get_mut("sections").and_then(Value::as_array_mut) else {
            return map.add(&mut root, (0, 0)).map(|()| map);
        };
        for section in sections {
            let start =
                ["line", "column"].map(|key| section["offset"][key].as_u64().unwrap_or(0) as u32);
            map.places.insert(start.into(), None);
            map.add(section.get_mut("map")?, start.into());
        }
        Some(map)
    }

    fn add(&mut self, section: &mut Value, (first, indent): Place) -> Option<()> {
        let contents = section.as_object_mut()?.remove("sourcesContent").unwrap_or_default();
        let (json, earlier) = (section.to_string(), self.sources.len());
        let root =
            section["sourceRoot"].as_str().filter(|it| !it.is_empty()).map(|it| format!("{it}/"));
        for (nth, name) in section["sources"].as_array()?.iter().enumerate() {
            let name = percent_decode_str(name.as_str()?).decode_utf8_lossy();
            self.sources.push((
                root.clone().unwrap_or_default() + &name,
                contents[nth].as_str().map(str::to_owned),
            ));
        }
        for token in oxc_sourcemap::SourceMap::from_json_string(&json).ok()?.get_tokens() {
            let (line, column) = (token.get_dst_line(), token.get_dst_col());
            let place =
                (first.checked_add(line)?, column.checked_add(if line == 0 { indent } else { 0 })?);
            self.places.insert(
                place,
                token.get_source_id().map(|it| (earlier + it as usize, token.get_src_line())),
            );
        }
        Some(())
    }

    pub(super) fn look_up(&self, place: Place) -> Option<Original> {
        let (source, line) = (*self.places.range((place.0, 0)..=place).next_back()?.1)?;
        let (file, content) = self.sources.get(source)?;
        let text = content.as_ref().and_then(|it| it.lines().nth(line as usize)).map(str::to_owned);
        Some(Original { file: file.clone(), line: line.checked_add(1)?, text })
    }
}
