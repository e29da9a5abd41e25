//! The volumes, bind mounts, `tmpfs`, secrets and configs of a service.

use std::path::Path;

use stormglass_decoders::secrets::add_secret;

use super::keys::refusal;
use super::long_form::inner_path;
use super::service::Service;
use super::{LARGEST, declared};
use crate::Error;
use crate::read::env_file::text_of;
use crate::read::limits;
use crate::tree::{Entries, Tree};

const SHARED_MEMORY: &str = "/dev/shm";

impl Service<'_, '_> {
    pub(super) fn mounts(&mut self) -> Result<(), Error> {
        let (mut volumes, mut files) = (Entries::new(), Entries::new());
        for item in self.keys.items_of("volumes_from") {
            volumes.extend(self.volumes_from(item)?);
        }
        volumes.extend(self.volumes(self.keys)?);
        for item in self.keys.items_of("tmpfs") {
            volumes.push(short_tmpfs(item)?);
        }
        for kind in ["config", "secret"] {
            for (target, grant) in self.keys.entries_of(&format!("{kind}s"))? {
                let content = self.granted(kind, target, grant)?;
                let all = if content.get("text").is_some() { &mut files } else { &mut volumes };
                all.push((target.clone(), content));
            }
        }
        for (target, _) in volumes.extract_if(.., |(target, volume)| is_built_in(target, volume)) {
            self.notes.ignored.insert(format!("the mount at {target}"));
        }
        self.node.set("volumes", self.keys.new_table(volumes));
        self.node.set("files", self.keys.new_table(files));
        self.node.set("read_only", self.keys.new_flag(self.keys.flag("read_only")? == Some(true)));
        Ok(())
    }

    fn volumes(&mut self, service: &Tree) -> Result<Entries, Error> {
        let all = service.entries_of("volumes")?.iter();
        all.map(|(target, mount)| Ok((target.clone(), self.volume(target, mount)?))).collect()
    }

    fn volumes_from(&mut self, item: &Tree) -> Result<Entries, Error> {
        let (name, mode) = item.text()?.split_once(':').unwrap_or((item.text()?, "rw"));
        let lender = declared(self.project.tree.entries_of("services")?, "service", name, item)?;
        if lender.get("volumes_from").is_some() {
            return Err(refusal(item, "a chain of `volumes_from`", "volumes_from"));
        }
        let mut volumes = self.volumes(lender)?;
        volumes.retain(|(_, volume)| volume.get("tmpfs").is_none());
        if volumes.iter().any(|(_, it)| it.get("name").or(it.get("bind")).is_none()) {
            return Err(item.error(format!(
                "an anonymous volume cannot be shared; give each volume of `{name}` a name"
            )));
        }
        for (_, volume) in volumes.iter_mut().filter(|_| mode == "ro") {
            volume.set("read_only", item.new_flag(true));
        }
        Ok(volumes)
    }

    fn volume(&mut self, target: &str, mount: &Tree) -> Result<Tree, Error> {
        mount.check_keys("type source target read_only consistency bind volume tmpfs image")?;
        let kind = mount
            .require("type")?
            .one_of(&["volume", "bind", "tmpfs", "image", "npipe", "cluster"])?;
        let mut volume = match (kind, mount.filled("source")) {
            ("bind", Some(source)) => bind(source, target)?,
            ("volume", Some(name)) => self.named(name, target)?,
            ("volume", None) => mount.empty_table(),
            ("tmpfs", _) => {
                let mode = mount
                    .at("tmpfs.mode")
                    .map(Tree::count)
                    .transpose()?
                    .map(|it| format!("{it:o}"));
                tmpfs(mount, mount.at("tmpfs.size").map(Tree::text).transpose()?, mode.as_deref())
            }
            _ => return Err(refusal(mount, &format!("a mount of the type `{kind}`"), target)),
        };
        for (keys, ours) in [("read_only", "read_only"), ("volume.nocopy", "no_copy")] {
            if mount.flag(keys)? == Some(true) {
                volume.set(ours, mount.new_flag(true));
            }
        }
        if let Some(path) = mount.at("volume.subpath") {
            volume.set("subpath", path.to_text()?);
        }
        Ok(volume)
    }

    fn named(&mut self, name: &Tree, target: &str) -> Result<Tree, Error> {
        let volume =
            declared(self.project.tree.entries_of("volumes")?, "volume", name.text()?, name)?;
        volume.check_keys("name driver driver_opts external labels")?;
        let options = volume.at("driver_opts.o").and_then(Tree::scalar).unwrap_or_default();
        if let Some(device) =
            volume.at("driver_opts.device").filter(|_| options.split(',').any(|it| it == "bind"))
        {
            return bind(device, target);
        }
        let ignored = ["driver", "driver_opts", "external"]
            .into_iter()
            .filter(|key| volume.get(key).is_some());
        self.notes.ignored.extend(ignored.map(|key| format!("volumes.{key}")));
        Ok(name
            .new_table([("name", name.new_text(self.project.first_key("volumes", name.text()?)))]))
    }

    /// A secret or a config, as a bind mount or as a text.
    fn granted(&mut self, kind: &str, target: &str, grant: &Tree) -> Result<Tree, Error> {
        grant.check_keys("source target uid gid mode")?;
        let ignored = ["uid", "gid", "mode"].into_iter().filter(|key| grant.get(key).is_some());
        self.notes.ignored.extend(ignored.map(|key| format!("{kind}s.{key}")));
        let name = grant.require("source")?;
        let source =
            declared(self.project.tree.entries_of(&format!("{kind}s"))?, kind, name.text()?, name)?;
        source.check_keys(
            "name file environment content external labels driver driver_opts template_driver",
        )?;
        if let Some(file) = source.filled("file") {
            let path = Path::new(file.text()?);
            if !path.is_dir() {
                let text = text_of(&self.loader.file(file, path)?, LARGEST, "");
                text.iter().filter(|_| kind == "secret").for_each(|text| add_secret(text.trim()));
            }
            return Ok(
                grant.new_table([("bind", file.clone()), ("read_only", grant.new_flag(true))])
            );
        }
        let text = match (source.get("content"), source.filled("environment")) {
            (Some(content), _) => content.to_text()?,
            (None, Some(name)) => {
                let value = self.project.variables.get(name.text()?);
                name.new_text(value.ok_or_else(|| {
                    name.error("this variable is not set; set it in .env or in your environment")
                })?)
            }
            (None, None) => {
                return Err(refusal(
                    grant,
                    &format!("a {kind} without `file` or `environment`"),
                    target,
                ));
            }
        };
        self.loader.budget.spend_copy(&text, 0, &grant.origin)?;
        Ok(grant.new_table([("text", text)]))
    }
}

/// True for shared memory, which each node has, and for the real time zone, on which no run may depend.
fn is_built_in(target: &str, volume: &Tree) -> bool {
    target == SHARED_MEMORY
        || matches!(
            volume.get("bind").and_then(Tree::scalar),
            Some("/etc/localtime" | "/etc/timezone")
        )
}

fn bind(source: &Tree, target: &str) -> Result<Tree, Error> {
    let path = Path::new(source.text()?);
    // The name decides, so that the answer is the same on a computer without Docker.
    let is_special = path.extension().is_some_and(|it| it == "sock")
        || ["/dev", "/proc", "/sys"].iter().any(|it| path.starts_with(it));
    match is_special && target != SHARED_MEMORY {
        true => Err(refusal(source, "a socket, a device or the kernel of your computer", target)),
        false => Ok(source.new_table([("bind", source.clone())])),
    }
}

/// Reads `/run:size=64m,mode=1777`.
fn short_tmpfs(item: &Tree) -> Result<(String, Tree), Error> {
    let (target, options) = item.text()?.split_once(':').unwrap_or((item.text()?, ""));
    let option = |name| options.split(',').find_map(|it| it.strip_prefix(name));
    // The mount keeps its usual owner, so another one needs the usual mode.
    let mode = option("mode=").filter(|_| option("uid=").or(option("gid=")).is_none());
    let mut volume = tmpfs(item, option("size="), mode);
    if option("ro") == Some("") {
        volume.set("read_only", item.new_flag(true));
    }
    Ok((inner_path("/", target), volume))
}

fn tmpfs(at: &Tree, size: Option<&str>, mode: Option<&str>) -> Tree {
    let size = size.filter(|it| *it != "0" && !it.ends_with('%')).map(|text| {
        // A manifest takes no size below 1 MiB.
        let bytes = text.parse().ok().or_else(|| limits::parse(text));
        (
            "size",
            at.new_text(bytes.map_or(text.to_owned(), |it: u64| format!("{}b", it.max(1 << 20)))),
        )
    });
    at.new_table(
        [("tmpfs", at.new_flag(true))]
            .into_iter()
            .chain(size)
            .chain(mode.map(|it| ("mode", at.new_text(it)))),
    )
}
