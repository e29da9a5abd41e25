//! The table `[deploy]`.

use std::time::Duration;
use std::{env, fs};

use stormglass_machine::NodeId;

use super::bounds::TIMES;
use super::values::{Table, Value};
use crate::change::Change;
use crate::compose::lay_over;
use crate::images::Images;
use crate::manifest::{Content, Node};
use crate::platform::old_side::OldFiles;
use crate::platform::{Deploy, Step, WITHIN};
use crate::tree::Tree;
use crate::{Error, Manifest};

const KEYS: &[&str] =
    &["groups", "grace_period", "pre_stop", "removal_delay", "within", "drops_nothing", "old"];
/// The keys of a group that the old side may change.
const GROUP_KEYS: &[&str] = &["image", "env", "run"];

/// The default of Compose.
const GRACE_PERIOD: Duration = Duration::from_secs(10);
const REMOVAL_DELAY: Duration = Duration::from_secs(1);

/// The variable with the revision of the old side.
const VARIABLE: &str = "STORMGLASS_DEPLOY_FROM";
/// The input of a log with its commit.
pub(crate) const COMMIT: &str = "deployed from";

/// Adds the deploy to a manifest that has all other keys.
pub(super) fn complete(
    manifest: &mut Manifest,
    top: &Table,
    servers: &[(&str, Table)],
) -> Result<(), Error> {
    let Some(table) = top.read("deploy", |it| it.table(KEYS))? else { return Ok(()) };
    let list = table.require("groups", "groups = [\"web\"], in the order of the deploy")?;
    let names = Vec::from_iter(servers.iter().map(|it| it.0).zip(0..));
    let (mut steps, mut seen) = (Vec::new(), Vec::new());
    let drops_nothing = table.read("drops_nothing", Value::boolean)?.unwrap_or(false);
    for item in list.items() {
        let position: usize = item.one_of(&names)?;
        let (name, group) = &servers[position];
        if seen.contains(name) || group.get("failover").is_some() {
            return Err(
                item.error(format!("`{name}` is listed twice, or has a `failover`; remove it"))
            );
        }
        if manifest.groups[position].nodes[0].time_to_end.is_some() {
            return Err(
                item.error(format!("`{name}` must end, so no deploy restarts it; remove it"))
            );
        }
        seen.push(*name);
        let first = manifest.groups[..position].iter().map(|it| it.nodes.len() as u32).sum();
        let nodes =
            Vec::from_iter((first..).map(NodeId).take(manifest.groups[position].nodes.len()));
        check_members(manifest, &item, &nodes)?;
        let endpoints = manifest.http.iter().flat_map(|it| it.values());
        let mut endpoints = endpoints.chain(manifest.flows.iter().map(|it| &it.site));
        if drops_nothing && nodes.len() == 1 && endpoints.any(|it| it.url.host == *name) {
            return Err(item.error(format!(
                "no node serves the clients while the only one of `{name}` is replaced; raise its `count`, or remove `drops_nothing`"
            )));
        }
        let is_recreated = group.read("recreate", Value::boolean)?.unwrap_or(true);
        let runs_once = group.read("once", Value::boolean)?.unwrap_or(false);
        steps.extend(nodes.into_iter().map(|node| Step::Replace { node, is_recreated, runs_once }));
    }
    if steps.is_empty() {
        return Err(list.error("is empty; name the groups that a deploy replaces"));
    }
    if let Some(key) =
        table.get("drops_nothing").filter(|_| drops_nothing && manifest.clients.is_none())
    {
        return Err(key.error("no request could be dropped; add [clients], or remove this key"));
    }
    let time = |key, usual| {
        Ok::<_, Error>(
            table.read(key, |it| it.duration(Duration::ZERO..=*TIMES.end()))?.unwrap_or(usual),
        )
    };
    let pre_stop = time("pre_stop", Duration::ZERO)?;
    let faults = top.read("faults", Value::entries)?.unwrap_or_default();
    let of_faults = faults.iter().find(|it| it.0 == "grace_period").map(|it| it.1.duration(TIMES));
    let grace_period =
        time("grace_period", of_faults.transpose()?.map_or(GRACE_PERIOD, |it| pre_stop + it))?;
    if let Some(key) = table.get("pre_stop").filter(|_| pre_stop > grace_period) {
        return Err(key
            .error("the grace period includes this time, as in Kubernetes; raise `grace_period`"));
    }
    manifest.operators.platform.deploy = Some(Deploy {
        steps,
        pre_stop,
        removal_delay: time("removal_delay", REMOVAL_DELAY)?,
        grace_period,
        within: table.read("within", |it| it.duration(TIMES))?.unwrap_or(WITHIN),
        drops_nothing,
        has_old_side: false,
        commit: None,
    });
    Ok(())
}

/// Checks that a deploy or a failover can operate these nodes in each seed.
pub(super) fn check_members(
    manifest: &Manifest,
    key: &Value,
    nodes: &[NodeId],
) -> Result<(), Error> {
    if manifest.clients.as_ref().is_some_and(|it| it.load.is_some()) {
        return Err(key.error(
            "it may keep a server down while `clients.load` is checked; remove one of them",
        ));
    }
    match manifest.operators.maybe_absent().find(|it| nodes.contains(it)) {
        Some(node) => Err(key.error(format!(
            "{} is spare or may leave, so some seeds lack it; remove this key, or that operator",
            manifest.host(node)
        ))),
        None => Ok(()),
    }
}

/// Lets the deployed nodes begin with the old side, if there is one. `read` reads a manifest with other tables.
pub(super) fn add_old_side(
    manifest: &mut Manifest,
    tables: &Tree,
    images: Images,
    read: impl Fn(&Tree) -> Result<Manifest, Error>,
) -> Result<(), Error> {
    let entries = Value::root(tables).entries()?;
    let deploy = entries.iter().find(|it| it.0 == "deploy");
    // If the deploy is switched off, all nodes run today's release.
    let Some((_, deploy)) = deploy.filter(|_| manifest.operators.platform.deploy.is_some()) else {
        let is_expected = env::var(VARIABLE).is_ok_and(|it| !it.is_empty());
        let gap = format!("no old code runs: {VARIABLE} is set, and the manifest has no [deploy]");
        manifest.operators.platform.gaps.extend(is_expected.then_some(gap));
        return Ok(());
    };
    let deploy = deploy.table(KEYS)?;
    let old =
        deploy.read("old", |it| it.table(&["revision", "folder", "image", "env", "nodes"]))?;
    let files = old_files(manifest, &deploy, old.as_ref(), images)?;
    if old.is_none() && files.is_none() {
        return Ok(());
    }
    let items = deploy.items("groups");
    let names: Vec<_> = items.iter().map(Value::string).collect::<Result<_, _>>()?;
    if let Some(groups) = old.as_ref().and_then(|it| it.get("nodes")) {
        groups.table(&names)?;
        groups.entries()?.iter().try_for_each(|(_, it)| it.table(GROUP_KEYS).map(drop))?;
    }
    if manifest.nodes().any(|(_, node)| node.upgrade.is_some()) {
        return Err(deploy
            .whole
            .error("a group has the key `upgrade`; remove that key, or the old side"));
    }
    let earlier = read(&with_old_keys(tables, &names)?)?;
    for (group, earlier) in manifest.groups.iter_mut().zip(earlier.groups) {
        let Some(item) = names.iter().position(|it| *it == group.name).map(|nth| &items[nth])
        else {
            continue;
        };
        for (node, mut old) in group.nodes.iter_mut().zip(earlier.nodes) {
            if let Some(problem) = obstacle(&group.name, [node, &old], files.is_some(), tables) {
                return Err(item.error(problem));
            }
            if let Some((files, _)) = &files {
                manifest.operators.platform.gaps.extend(gaps_of_mounts(&old, files));
                super::node::change(&mut old, Change::new(files.clone(), OldFiles::apply));
            }
            // Orders name these commands by their positions.
            old.inner.clone_from(&node.inner);
            node.old = Some(old.into());
        }
    }
    let has_keys =
        old.is_some_and(|old| ["image", "env", "nodes"].iter().any(|key| old.get(key).is_some()));
    if !has_keys && files.as_ref().is_some_and(|(it, commit)| it.is_today(commit.as_deref())) {
        let gap = "the deploy's old release is today's code";
        manifest.operators.platform.gaps.insert(gap.to_owned());
    }
    // Only the deploy changes versions.
    manifest.faults.upgrade = false;
    if let Some(deploy) = &mut manifest.operators.platform.deploy {
        (deploy.has_old_side, deploy.commit) = (true, files.and_then(|it| it.1));
    }
    manifest.named_files = manifest.checksums();
    Ok(())
}

/// The reason why a node of a group cannot begin as the old one. `has_files` is true if the old side has its own files.
fn obstacle(
    group: &str,
    [node, old]: [&Node; 2],
    has_files: bool,
    tables: &Tree,
) -> Option<String> {
    let image = |node: &Node| node.image.as_ref().map(|it| it.name().to_owned());
    let volume =
        ["nodes", group, "volumes", "/project"].iter().try_fold(tables, |it, key| it.get(key));
    if !node.prepare.is_empty() {
        Some(format!(
            "the new release of `{group}` would get the files that the old one has prepared; move its `prepare` into `run`"
        ))
    } else if has_files && node.is_service && image(node) == image(old) {
        Some(format!(
            "the service `{group}` takes its code from its image, and not from a folder or a revision; name the old one in `deploy.old.image`"
        ))
    } else if has_files && volume.is_some() {
        Some(format!(
            "the volume at /project would hide the old code of `{group}`; move its data to a folder, and mount only that"
        ))
    } else {
        None
    }
}

/// Describes the `files` of a node that the old side lacks, such as a build that git ignores.
fn gaps_of_mounts(node: &Node, old: &OldFiles) -> impl Iterator<Item = String> {
    let is_lacking =
        |it: &Content| matches!(it, Content::Path(real) if old.counterpart(real).is_none());
    node.files.iter().filter(move |(_, it)| is_lacking(it)).map(|(path, _)| {
        format!(
            "the old release lacks the files for {path}, so the deploy begins with today's \
             (build them in `deploy.old.folder`)"
        )
    })
}

/// The files of the old side with their commit. The variable overrides a log, and a log overrides the manifest.
fn old_files(
    manifest: &Manifest,
    deploy: &Table,
    old: Option<&Table>,
    images: Images,
) -> Result<Option<(OldFiles, Option<String>)>, Error> {
    let (revision, folder) =
        (old.and_then(|it| it.get("revision")), old.and_then(|it| it.get("folder")));
    let of_variable = env::var(VARIABLE).ok().filter(|it| !it.is_empty());
    let of_log = images.0.and_then(|(log, _)| log.input(COMMIT).ok().flatten());
    let of_log = of_log.filter(|it| it.bytes().all(|it| it.is_ascii_hexdigit()));
    let (wanted, place, source) = match (of_variable, of_log, revision, folder) {
        (.., Some(_), Some(folder)) => {
            return Err(folder.error("`revision` is given, too; remove one of them"));
        }
        (Some(wanted), ..) => (wanted, &deploy.whole, format!("{VARIABLE}: ")),
        (_, Some(wanted), ..) => (wanted, &deploy.whole, "the old side of the log: ".to_owned()),
        (.., Some(key), _) => (key.string()?.to_owned(), key, String::new()),
        (.., Some(key)) => {
            let old =
                fs::canonicalize(manifest.folder.join(key.string()?)).ok().filter(|it| it.is_dir());
            let old = old.ok_or_else(|| {
                key.error("there is no such folder; write its path from the folder of the manifest")
            })?;
            return Ok(Some((OldFiles { today: manifest.folder.clone(), old }, None)));
        }
        _ => return Ok(None),
    };
    let (files, commit) = OldFiles::of_revision(&manifest.folder, &wanted)
        .map_err(|problem| place.error(source + &problem))?;
    Ok(Some((files, Some(commit))))
}

/// The tables in which these groups have the keys of the old side.
fn with_old_keys(tables: &Tree, groups: &[&str]) -> Result<Tree, Error> {
    let (mut changed, old) = (tables.clone(), tables.get("deploy").and_then(|it| it.get("old")));
    for name in groups {
        let Some(group) = changed.get_mut("nodes").and_then(|it| it.get_mut(name)) else {
            continue;
        };
        for keys in old.into_iter().chain(old.and_then(|it| it.get("nodes")?.get(name))) {
            let mut layer = keys.clone();
            for other in ["revision", "folder", "nodes"] {
                layer.take(other);
            }
            // Compose forbids the pull of an image that the project builds.
            if layer.get("image").is_some() {
                group.take("pull");
            }
            lay_over(group, layer)?;
        }
    }
    Ok(changed)
}
