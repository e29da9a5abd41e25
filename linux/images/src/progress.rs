use std::cell::Cell;

/// The state of a long operation on an image.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Progress<'p> {
    /// The name of the image.
    pub image: &'p str,
    /// The current part of the operation.
    pub stage: Stage,
    /// Number of bytes that the stage has handled.
    pub done: u64,
    /// Number of all its bytes; 0 if that is unknown.
    pub total: u64,
}

/// A part of the operation on an image.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Stage {
    /// Another process changes the cache.
    Waiting,
    /// The image is copied from a registry, an engine or a compressed archive.
    Fetching,
    /// Its layers become files.
    Unpacking,
    /// Its registry has asked for a pause.
    Throttled,
}

/// Gets each state, and `None` at the end of a stage.
pub(crate) type Observer = dyn Fn(Option<Progress>) + Send + Sync;

/// Reports the stages of one image.
#[derive(Clone, Copy)]
pub(crate) struct Reporter<'r> {
    pub(crate) image: &'r str,
    pub(crate) observer: &'r Observer,
}

/// Counts the bytes of a stage, which ends with it.
pub(crate) struct Meter<'m>(&'m Observer, Cell<Progress<'m>>);

impl<'r> Reporter<'r> {
    pub(crate) fn begin(self, stage: Stage, total: u64) -> Meter<'r> {
        let meter =
            Meter(self.observer, Progress { image: self.image, stage, done: 0, total }.into());
        meter.set(0);
        meter
    }
}

impl Meter<'_> {
    pub(crate) fn done(&self) -> u64 {
        self.1.get().done
    }

    pub(crate) fn set(&self, done: u64) {
        self.1.update(|old| Progress { done, ..old });
        self.0(Some(self.1.get()));
    }
}

impl Drop for Meter<'_> {
    fn drop(&mut self) {
        self.0(None);
    }
}
