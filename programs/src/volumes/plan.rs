//! Finds the mounts of a cluster that show the same volume.

use std::path::{Component, Path, PathBuf};

use stormglass_kernel::Errno;
use stormglass_kernel::files::Layout;
use stormglass_kernel::internal::{Mounting, Origin};

use super::Volume;
use super::volume::Source;
use crate::files::reason;
use crate::preparation::Unprepared;
use crate::{Executable, Node};

/// Mounts with equal keys show the same volume.
#[derive(PartialEq)]
enum Key<'k> {
    Name(&'k str),
    /// The widest real path that is bound.
    Real(&'k Path),
    /// The position of the only mount.
    Alone(usize),
}

/// One mount of one node.
struct Wanted<'w> {
    node: Node,
    at: &'w Path,
    volume: &'w Volume,
    /// The canonical path of a bind mount.
    real: Option<PathBuf>,
}

impl<'w> Wanted<'w> {
    fn new(node: Node, at: &'w Path, volume: &'w Volume) -> Result<Self, String> {
        let error = |problem: &str| format!("{} cannot be mounted: {problem}", at.display());
        if at == Path::new("/") || ["/dev", "/proc", "/sys"].iter().any(|it| at.starts_with(it)) {
            return Err(error("mounts at / and in /dev, /proc and /sys are not simulated"));
        }
        if !volume.subpath.components().all(|part| matches!(part, Component::Normal(_))) {
            return Err(error("write its subpath without `.`, `..` or a leading slash"));
        }
        let Source::Bind(real) = &volume.source else {
            return Ok(Wanted { node, at, volume, real: None });
        };
        let real = std::path::absolute(real.join(&volume.subpath));
        let real = canonical(real.map_err(|it| error(&it.to_string()))?.components().as_path());
        Ok(Wanted { node, at, volume, real: Some(real) })
    }

    /// True if a bind mount of some node can change files of this one.
    fn can_change(&self, all: &[Wanted<'_>]) -> bool {
        let written = all.iter().filter(|it| !it.volume.is_read_only);
        let mut pairs = written.filter_map(|it| it.real.as_ref().zip(self.real.as_ref()));
        pairs.any(|(other, own)| other.starts_with(own) || own.starts_with(other))
    }

    fn origin(&self, key: &Key<'_>) -> Origin {
        let Volume { source, copies_image, subpath, size, mode, .. } = self.volume;
        match self.real.clone() {
            Some(real) if real.is_file() && matches!(key, Key::Alone(_)) => Origin::Constant(real),
            Some(real) if real.exists() => Origin::Real(real),
            None if *source == Source::Tmpfs => Origin::Memory { bytes: *size, mode: *mode },
            None if *copies_image && subpath.as_os_str().is_empty() => Origin::Image,
            _ => Origin::Empty,
        }
    }

    fn subpath(&self, key: &Key<'_>) -> PathBuf {
        match (&self.real, key) {
            (None, _) => self.volume.subpath.clone(),
            // The root of a volume is a folder.
            (Some(_), Key::Real(widest)) if widest.is_file() => "file".into(),
            (Some(real), Key::Real(widest)) => real.iter().skip(widest.iter().count()).collect(),
            (Some(_), _) => PathBuf::new(),
        }
    }
}

/// Resolves the links in the part of an absolute path that exists.
fn canonical(path: &Path) -> PathBuf {
    path.canonicalize().unwrap_or_else(|_| match path.parent().zip(path.file_name()) {
        Some((folder, name)) => canonical(folder).join(name),
        None => path.to_owned(),
    })
}

/// The mounts of each node.
pub(crate) fn plan(nodes: &[(Node, Vec<Executable>)]) -> Result<Vec<Vec<Mounting>>, Unprepared> {
    let mut all = Vec::new();
    let is_twin = |(_, programs): &&(Node, Vec<Executable>)| programs[0].disks.is_twin;
    for (node, programs) in nodes.iter().filter(|it| !is_twin(it)) {
        for (at, volume) in &programs[0].disks.volumes {
            if volume.source != Source::Tmpfs || at != Path::new("/dev/shm") {
                let wanted = Wanted::new(*node, at, volume).map_err(Unprepared::from);
                all.push(wanted.map_err(|error| error.in_node(node.name()))?);
            }
        }
    }
    if all.len() > Mounting::VOLUMES {
        return Err(format!("the nodes have more than {} mounts in all", Mounting::VOLUMES).into());
    }
    let changing =
        Vec::from_iter(all.iter().filter(|it| it.can_change(&all)).flat_map(|it| &it.real));
    let keys = Vec::from_iter(all.iter().enumerate().map(|(position, wanted)| {
        match (&wanted.volume.source, &wanted.real) {
            (Source::Named(name), _) => Key::Name(name),
            (_, Some(real)) if changing.contains(&real) => {
                Key::Real(changing.iter().filter(|it| real.starts_with(it)).min().unwrap_or(&real))
            }
            _ => Key::Alone(position),
        }
    }));
    let mut planned = vec![Vec::new(); nodes.len()];
    for (wanted, key) in all.iter().zip(&keys) {
        let mut same = all.iter().zip(&keys).filter(|(_, other)| *other == key);
        planned[wanted.node.id.index()].push(Mounting {
            at: wanted.at.to_owned(),
            number: keys.iter().take_while(|other| *other != key).count(),
            is_shared: same.any(|(other, _)| other.node.id != wanted.node.id),
            subpath: wanted.subpath(key),
            origin: wanted.origin(key),
            is_read_only: wanted.volume.is_read_only,
        });
    }
    for twin in nodes.iter().filter(is_twin).map(|(node, _)| node.id.index()) {
        if let Some(shared) = planned[twin - 1].iter().find(|it| it.is_shared) {
            let problem = format!(
                "shares {} with another node, so no standby can take over its disk; remove that mount, or `failover`",
                shared.at.display()
            );
            return Err(Unprepared::of(nodes[twin - 1].0.name(), problem));
        }
    }
    Ok(planned)
}

/// The real files of a node with its mounts. The `earlier` nodes may have filled its shared volumes.
pub(crate) fn mount(
    program: &Executable,
    mountings: &[Mounting],
    earlier: &[&Layout],
) -> Result<Layout, String> {
    let layout = program.real_files()?.volumes(mountings, earlier).map_err(|(it, error)| {
        let problem = match error {
            Errno::ENODEV => "devices, sockets and pipes of this computer are not simulated".into(),
            Errno::EEXIST => "the node has a file where the mount needs a folder".into(),
            Errno::EISDIR => "it is a folder in the node, and its source is a file".into(),
            _ => reason(error).to_string(),
        };
        format!("{} cannot be mounted: {problem}", it.at.display())
    })?;
    Ok(if program.disks.is_read_only { layout.read_only() } else { layout })
}
