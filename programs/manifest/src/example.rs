use std::path::Path;

use crate::Error;
use crate::manifest::check_name;

/// The files of the example, with `new-project` in place of its name.
const FILES: [(&str, &str); 4] = [
    ("stormglass.toml", include_str!("../example/stormglass.toml")),
    ("service.py", include_str!("../example/service.py")),
    ("client.py", include_str!("../example/client.py")),
    (".gitignore", include_str!("../example/gitignore")),
];

/// The names and texts of the files of an example: a Python service on Redis that loses updates.
///
/// # Errors
///
/// If a manifest cannot have this name.
pub fn example(name: &str) -> Result<Vec<(&'static str, String)>, Error> {
    check_name(name).map_err(|remedy| Error::new(Path::new(name), None, remedy))?;
    Ok(FILES.map(|(file, text)| (file, text.replace("new-project", name))).into())
}
