//! Chooses between the cache and the engines. A choice that may miss the user's latest build is an error.

use super::{Store, single};
use crate::cache::{Origin, Version};
use crate::computer::OFFLINE;
use crate::digest::Digest;
use crate::error::{Error, Result};
use crate::held::{Answers, Held};
use crate::reference::Reference;
use crate::{Computer, Image, archive, registry};

impl Store {
    /// The image of the cache or of an engine, or else the reasons why there is none.
    pub(super) fn local(
        &self,
        name: &str,
        reference: &Reference,
        pulls: bool,
    ) -> Result<Result<Image, Vec<String>>> {
        let cached = self.current(&reference.to_string());
        // A digest has only one meaning.
        if let Some(cached) = &cached
            && (self.reachable().is_none() || reference.digest.is_some())
        {
            return self.open(name, cached.clone()).map(Ok);
        }
        let answers = self.answers(reference);
        let doubtful = cached.as_ref().filter(|cached| match cached.origin {
            Origin::Engine(_) => !answers.include(cached.engine),
            // An image that may not be pulled is one that the user builds.
            Origin::Registry => !pulls && answers.held.is_empty() && !answers.failures.is_empty(),
            _ => false,
        });
        if let Some(cached) = doubtful {
            return Err(unconfirmed(name, cached).with_remarks(&answers.failures));
        }
        match (cached, self.of_engine(reference, &answers, pulls)?) {
            (Some(loaded), built) if loaded.origin == Origin::Loaded => match built {
                Some(built) if built.id != loaded.id => Err(Error::new(format!(
                    "the loaded image {} differs from that of {}, {}; run `stormglass images pull {name}` to test the \
                     second, or set {OFFLINE}=1 to test the first",
                    loaded.id.short(),
                    answers.held[0].engine,
                    answers.held[0].id.short(),
                ))),
                _ => self.open(name, loaded).map(Ok),
            },
            (_, Some(built)) => self.adopt(name, reference, built).map(Ok),
            (Some(Version { origin: Origin::Engine(_), .. }), None) => {
                let removed =
                    format!("its engine no longer has it; {OFFLINE}=1 tests the earlier copy");
                Ok(Err([answers.failures, vec![removed]].concat()))
            }
            (Some(pulled), None) => self.open(name, pulled).map(Ok),
            (None, None) => Ok(Err(answers.failures)),
        }
    }

    pub(super) fn answers(&self, reference: &Reference) -> Answers {
        let Some(computer) = self.reachable() else { return Answers::default() };
        let mut known = self.of_engines();
        let answers = known.entry(reference.to_string());
        answers.or_insert_with(|| Answers::of(computer, reference)).clone()
    }

    /// Copies the image of the engines into the cache, without a name.
    pub(super) fn of_engine(
        &self,
        reference: &Reference,
        answers: &Answers,
        pulls: bool,
    ) -> Result<Option<Version>> {
        let (Some(computer), [first, others @ ..]) = (self.reachable(), &answers.held[..]) else {
            return Ok(None);
        };
        let id = self.copy(computer, reference, first, pulls)?;
        for other in others {
            if self.copy(computer, reference, other, pulls)? != id {
                let (one, another) = (first.engine, other.engine);
                return Err(Error::new(format!(
                    "{one} and {another} have different images of this name, {} and {}; remove the outdated one with \
                     `{one} rmi {reference}` or `{another} rmi {reference}`",
                    first.id.short(),
                    other.id.short(),
                )));
            }
        }
        let version = Version::new(id, Origin::Engine(first.id.clone()));
        Ok(Some(Version { engine: Some(first.engine), ..version }))
    }

    /// Lets a name stand for the image of an engine.
    pub(super) fn adopt(&self, name: &str, reference: &Reference, built: Version) -> Result<Image> {
        let (key, engine) = (reference.to_string(), built.engine);
        if self.current(&key).is_none_or(|it| it.origin != built.origin || it.engine != engine) {
            self.writer(&key)?.name(&key, &built)?;
        }
        Ok(Image { engine, ..self.open(name, built)? })
    }

    /// Returns the ID of the image in the cache.
    fn copy(
        &self,
        computer: &Computer,
        reference: &Reference,
        held: &Held,
        pulls: bool,
    ) -> Result<Digest> {
        if let Some(id) = self.cache.id_for(&held.id) {
            return Ok(id);
        }
        let key = reference.to_string();
        let writer = self.writer(&key)?;
        let save = || writer.add(&single(archive::images(&held.save(computer, &writer)?)?)?);
        let id = save().or_else(|error| {
            let error = error.if_damaged(&format!("build or pull it again with {}", held.engine));
            // With the image store of containerd, Docker may lack layers of an image that it can run.
            let Some(digest) = held.digest.as_ref().filter(|_| pulls) else { return Err(error) };
            match registry::pull(computer, &reference.at(digest.clone()), &writer) {
                Ok(pulled) if [digest, &pulled.id].contains(&&held.id) => Ok(pulled.id),
                Ok(_) => Err(error),
                Err(other) => Err(error.with_remarks(&[format!("registry: {other}")])),
            }
        })?;
        writer.alias(&held.id, &id).map(|()| id)
    }
}

/// The error for a cached image of which a silent engine may have a newer build.
fn unconfirmed(name: &str, cached: &Version) -> Error {
    let engine = cached.engine.map_or("the engine".to_owned(), |it| format!("`{it}`"));
    Error::new(format!(
        "{engine} does not answer, and may have a newer build than the cached image {}; make it work, or set {OFFLINE}=1 \
         to test the cached image, or run `stormglass images prune {name}` to forget it",
        cached.id.short()
    ))
}
