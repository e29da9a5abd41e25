//! The key `image`, and its effect on the commands of a node.

use stormglass_process::Executable;

use super::commands::Commands;
use super::reader::Reader;
use super::values::{Table, Value};
use crate::Error;
use crate::change::Change;
use crate::manifest::Node;

pub(super) const KEYS: &[&str] = &["image", "entrypoint", "pull", "unset_env"];

impl Reader<'_> {
    /// Adds its image to a node that has all other keys. `has_command` is false if it runs the image's.
    pub(super) fn with_image(
        self,
        table: &Table,
        mut node: Node,
        has_command: bool,
    ) -> Result<Node, Error> {
        let Some(name) = table.get("image") else {
            return match KEYS.iter().find_map(|key| table.get(key)) {
                Some(key) => {
                    Err(key.error("this key concerns an image; add `image`, or remove it"))
                }
                None => Ok(node),
            };
        };
        if let Some(root) = table.get("root") {
            return Err(root.error("the image is the root of this node; remove `root` or `image`"));
        }
        let commands = Commands { table, folder: self.folder };
        let entrypoint = table.read("entrypoint", |it| Ok(commands.read(it, self.place)?.words))?;
        let pulls = table.read("pull", Value::boolean)?.unwrap_or(true);
        let image =
            self.images.get(&self.text(name)?, self.folder, pulls).map_err(|it| name.error(it))?;
        let (config, upgrade) = (image.config(), node.upgrade.as_mut().map(|it| (it, true)));
        for (command, is_given) in [(&mut node.run, has_command)].into_iter().chain(upgrade) {
            command.words = config.words(entrypoint.as_deref(), is_given.then_some(&command.words));
            command.is_verbatim = true;
            if command.words.first().is_none_or(String::is_empty) {
                let example = match node.is_service {
                    true => "command = \"EXECUTABLE ARGUMENTS\"",
                    false => "run = \"EXECUTABLE ARGUMENTS\"",
                };
                return Err(name.error_with("the node has no command; add", example));
            }
        }
        if let Some(folder) = config
            .working_folder
            .clone()
            .or((!has_command || node.is_service).then(|| "/".to_owned()))
        {
            node.options = [Change::new(folder, Executable::working_folder), node.options]
                .into_iter()
                .collect();
        }
        node.env.splice(..0, self.variables_of_container(table, &config.env)?);
        Ok(Node { image: Some(image), ..node })
    }

    /// `HOSTNAME` and the variables of an image, without the unset ones.
    fn variables_of_container(
        self,
        table: &Table,
        of_image: &[(String, String)],
    ) -> Result<Vec<(String, String)>, Error> {
        let host = table.read("host_name", |it| self.text(it))?;
        let host = host.unwrap_or_else(|| self.place.host().to_owned());
        let unset: Vec<_> =
            table.items("unset_env").iter().map(Value::string).collect::<Result<_, _>>()?;
        let all = [("HOSTNAME".to_owned(), host)].into_iter().chain(of_image.iter().cloned());
        Ok(all.filter(|(name, _)| !unset.contains(&&**name)).collect())
    }
}
