//! The subcommand `images`, and the progress of pulls.

use std::fmt::Write as _;
use std::io::{IsTerminal as _, Write as _, stderr};
use std::path::Path;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use indicatif::{HumanBytes, ProgressBar, ProgressStyle};
use serde_json::{Value, json};
use stormglass_campaign::counted;
use stormglass_campaign::internal::{cancel, phase};
use stormglass_images::{Cached, Computer, Error, Image, Progress, Prune, Source, Stage};
use stormglass_manifest::internal::{configure_images, image_store};
use stormglass_replay::internal::shown_line;
use stormglass_replay::write_line;

use crate::arguments::images::{ImageAction, Images};
use crate::exit::Exit;
use crate::manifests::{Manifest, TestedImage, is_manifest};
use crate::problem::Problem;
use crate::session::Session;

/// `prune` removes the images that were not used for this time.
const UNUSED: Duration = Duration::from_hours(30 * 24);

impl From<Error> for Problem {
    fn from(error: Error) -> Problem {
        Problem::new(error.to_string())
    }
}

/// Lets this process fetch images from Docker, Podman and registries.
pub(crate) fn allow_pulls() {
    let bar = Mutex::new(None::<ProgressBar>);
    let observer = move |progress: Option<Progress>| {
        let mut bar = bar.lock().unwrap_or_else(PoisonError::into_inner);
        match progress {
            Some(progress) => {
                cancel::check();
                if bar.is_none() && !stderr().is_terminal() {
                    phase::interrupt(Some(&format!("gets the image {}", progress.image)));
                }
                bar.get_or_insert_with(|| begin(progress)).set_position(progress.done);
            }
            None => {
                phase::interrupt(None);
                bar.take().iter().for_each(ProgressBar::finish_and_clear);
            }
        }
    };
    configure_images(|store| store.online(Computer::real()).observed(observer));
}

/// Shows a bar on a terminal. Elsewhere, a line announces each download.
fn begin(Progress { image, stage, total, .. }: Progress) -> ProgressBar {
    let template = match stage {
        Stage::Waiting => "{prefix}: another process changes the cache {elapsed}",
        Stage::Throttled => "{prefix}: its registry asks for a pause {elapsed}",
        Stage::Fetching if total == 0 => "{prefix}: fetching {bytes}",
        Stage::Fetching => "{prefix}: fetching {wide_bar} {bytes} of {total_bytes}, {eta} left",
        _ => "{prefix}: unpacking {wide_bar} {percent} %",
    };
    let image = shown_line(image).to_string();
    if stage == Stage::Fetching && !stderr().is_terminal() {
        let _ = writeln!(stderr(), "{image}: fetching");
    }
    let style = ProgressStyle::with_template(template).expect("the template is right");
    ProgressBar::new(total).with_style(style).with_prefix(image)
}

pub(crate) fn tested_images(manifest: &Manifest) -> Vec<TestedImage> {
    let describe = |image: &Image| {
        let (source, origin) = match image.source() {
            Source::Path => ("path", "from that path"),
            Source::Loaded => ("loaded", "from `stormglass images load`"),
            Source::Docker => ("docker", "from Docker"),
            Source::Podman => ("podman", "from Podman"),
            Source::Registry => ("registry", "from its registry"),
            _ => ("cache", "an earlier copy from Docker or Podman, which were not asked"),
        };
        let (name, id) = (image.name().to_owned(), image.id().to_owned());
        let registry_digest = image.registry_digest().map(str::to_owned);
        TestedImage { name, id, source, registry_digest, origin }
    };
    manifest.images().map(describe).collect()
}

/// Warns that a replay does not test the image that a name stands for today.
pub(super) fn note_if_replaced(image: &Image) {
    let name = image.name();
    if image.registry_digest().is_some()
        && image_store().get_local(name, ".".as_ref()).is_ok_and(|it| it.id() != image.id())
    {
        let _ = writeln!(
            stderr(),
            "{name}: using the image of the replay log; --images current uses today's"
        );
    }
}

pub(crate) fn images(session: &mut Session, arguments: &Images) -> Result<Exit, Problem> {
    let store = image_store();
    match &arguments.action {
        None | Some(ImageAction::List) => {
            let (all, folder) = (store.list(), store.folder().to_string_lossy());
            session.print(&json!({ "folder": folder, "images": objects(&all) }), || {
                table(&folder, &all)
            });
        }
        Some(ImageAction::Pull { names }) => {
            let mut all = Vec::new();
            for name in names {
                match is_manifest(name) {
                    true => all.extend(super::open(name.as_ref())?.images().cloned()),
                    false => all.push(store.pull(name)?),
                }
            }
            print_added(session, &all);
        }
        Some(ImageAction::Load { file, name }) => {
            let file = if file == "-" { Path::new("/dev/stdin") } else { file };
            print_added(session, &store.load(file, name.as_deref())?);
        }
        Some(ImageAction::Prune { names, all }) => {
            let (removed, used) = store.prune(match names.is_empty() {
                true => Prune::Unused(if *all { Duration::ZERO } else { UNUSED }),
                false => Prune::Named(names),
            })?;
            session.print(
                &json!({ "removed": objects(&removed), "in_use": objects(&used) }),
                || {
                    let kept = if used.is_empty() {
                        String::new()
                    } else {
                        table("in use, and kept", &used)
                    };
                    table("removed", &removed) + &kept
                },
            );
        }
    }
    Ok(Exit::Fine)
}

fn print_added(session: &mut Session, all: &[Image]) {
    let objects = Vec::from_iter(all.iter().map(|it| json!({ "name": it.name(), "id": it.id() })));
    session.print(&json!({ "images": objects }), || {
        all.iter().map(|it| format!("{}  {}\n", short(it.id()), shown_line(it.name()))).collect()
    });
}

/// The digits of an ID that `docker images` prints.
fn short(id: &str) -> &str {
    &id.trim_start_matches("sha256:")[..12]
}

fn last_use(image: &Cached) -> String {
    humantime::format_rfc3339_seconds(image.used).to_string()
}

fn objects(all: &[Cached]) -> Value {
    all.iter()
        .map(
            |it| json!({ "id": it.id, "names": it.names, "bytes": it.bytes, "used": last_use(it) }),
        )
        .collect()
}

fn table(title: &str, all: &[Cached]) -> String {
    let bytes = HumanBytes(all.iter().map(|image| image.bytes).sum());
    let mut text = format!("{title}: {}, {bytes}\n", counted(all.len() as u64, "image"));
    for image in all {
        let names =
            if image.names.is_empty() { "(replaced)".to_owned() } else { image.names.join(", ") };
        let (id, size, day) =
            (short(&image.id), HumanBytes(image.bytes).to_string(), &last_use(image)[..10]);
        let _ = write_line!(text, "  {id}  {size:>11}  used {day}  {names}");
    }
    text
}
