//! The images that Docker and Podman hold. Their commands know the user's contexts and sockets.

use std::fmt;
use std::fs::File;
use std::io::ErrorKind;
use std::path::PathBuf;

use serde_json::Value;

use crate::cache::Writer;
use crate::computer::{Computer, ask, run};
use crate::digest::Digest;
use crate::engine::Engine;
use crate::error::{Error, Result};
use crate::progress::Stage;
use crate::reference::Reference;

/// An image that an engine has.
#[derive(Clone)]
pub(crate) struct Held {
    pub(crate) engine: Engine,
    /// Its ID in the engine, which may be the digest of a manifest.
    pub(crate) id: Digest,
    /// A digest under which a registry may have it.
    pub(crate) digest: Option<Digest>,
}

/// The answers of the installed engines for one name.
#[derive(Clone, Default)]
pub(crate) struct Answers {
    pub(crate) held: Vec<Held>,
    /// The engines that certainly lack the image.
    lacking: Vec<Engine>,
    /// The messages of the engines that cannot tell, for example without their daemon.
    pub(crate) failures: Vec<String>,
}

impl Answers {
    pub(crate) fn of(computer: &Computer, name: &Reference) -> Answers {
        let (mut answers, name) = (Answers::default(), name.to_string());
        for engine in Engine::ALL {
            let ask = |words: &[&str]| {
                Some(ask(computer.command(engine.program())?.args(words).arg(&name), ""))
            };
            match ask(&["image", "inspect"]).map(|answer| answer.map(|it| Held::read(engine, &it)))
            {
                None => {}
                Some(Ok(Some(held))) => answers.held.push(held),
                Some(Ok(None)) => answers.failures.push(format!("{engine}: it prints no ID")),
                Some(Err(error)) if error.kind() == ErrorKind::TimedOut => {
                    answers.failures.push(format!("{engine}: {error}"));
                }
                // `inspect` fails in the same way for a missing image and a missing daemon, but `ls` does not.
                Some(Err(error)) => match ask(&["image", "ls", "--quiet"]) {
                    Some(Ok(ids)) if ids.trim_ascii().is_empty() => answers.lacking.push(engine),
                    _ => answers.failures.push(format!("{engine}: {error}")),
                },
            }
        }
        answers
    }

    /// True if this engine has told whether it has the image. `None` stands for any engine.
    pub(crate) fn include(&self, engine: Option<Engine>) -> bool {
        let mut certain = self.held.iter().map(|it| &it.engine).chain(&self.lacking);
        certain.any(|it| engine.is_none_or(|engine| engine == *it))
    }
}

impl Held {
    /// Reads the output of `image inspect`.
    fn read(engine: Engine, output: &[u8]) -> Option<Held> {
        let image = &serde_json::from_slice::<Value>(output).ok()?[0];
        let id = Digest::from_hex(image["Id"].as_str()?.trim_start_matches("sha256:"))?;
        let digest = image["RepoDigests"][0].as_str().and_then(|it| it.split_once('@'));
        Some(Held { engine, id, digest: digest.and_then(|it| Digest::parse(it.1)) })
    }

    /// Writes the image to a temporary archive.
    pub(crate) fn save(&self, computer: &Computer, writer: &Writer) -> Result<PathBuf> {
        let (engine, path) = (self.engine, writer.work.join("saved.tar"));
        let failed = |problem: &dyn fmt::Display| {
            Error::damaged(format!("`{engine} image save` fails: {problem}"))
        };
        let mut command =
            computer.command(engine.program()).ok_or_else(|| failed(&"it is gone"))?;
        let file = File::create(&path).map_err(Error::of_cache(&path))?;
        let meter = writer.reporter.begin(Stage::Fetching, 0);
        let saved = run(command.args(["image", "save", self.id.hex()]), "", &file, |_| {
            meter.set(file.metadata().map_or(0, |it| it.len()));
            true
        });
        saved.map(|()| path).map_err(|error| failed(&error))
    }
}
