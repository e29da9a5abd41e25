//! Generators of requests that also know simpler ones, as the strategies of proptest do.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::sync::{Mutex, MutexGuard, PoisonError};

/// Generates requests, and simplifies them within its own constraints.
///
/// A request is named by a key, and by the steps that have simplified it. `stormglass::checkers::strategy`
/// makes a generator of a proptest strategy.
pub trait Generator<R>: Send + Sync {
    /// The request for a random key.
    fn generate(&self, key: u64) -> R;

    /// Simpler requests than the one at a path, the boldest first. The empty path stands for the request of
    /// the key. Each further number is a position in the list that this function returns for the path before it.
    fn simpler(&self, key: u64, path: &[usize]) -> Vec<R>;
}

/// Most requests whose origins are kept.
const MOST_ORIGINS: usize = 1 << 17;

/// A generator with the origins of its requests, since logs hold only their values.
pub struct Generated<R> {
    pub(super) generator: Box<dyn Generator<R>>,
    /// The key and the path of each request, by its `Debug` form.
    origins: Mutex<BTreeMap<String, (u64, Vec<usize>)>>,
}

impl<R: Debug> Generated<R> {
    pub(super) fn new(generator: Box<dyn Generator<R>>) -> Self {
        Generated { generator, origins: Mutex::default() }
    }

    fn origins(&self) -> MutexGuard<'_, BTreeMap<String, (u64, Vec<usize>)>> {
        self.origins.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Makes room for the origins of another run.
    pub(super) fn trim(&self) {
        let mut origins = self.origins();
        if origins.len() > MOST_ORIGINS {
            origins.clear();
        }
    }

    /// Generates a request, and keeps its origin.
    pub(super) fn trace(&self, key: u64) -> R {
        let request = self.generator.generate(key);
        self.origins().insert(format!("{request:?}"), (key, Vec::new()));
        request
    }

    /// Simpler requests. There are none for a request of unknown origin.
    ///
    /// Each has a shorter text, or one that sorts earlier. So no request leads back to itself.
    pub(super) fn simpler(&self, request: &R) -> Vec<R> {
        let (mut origins, text) = (self.origins(), format!("{request:?}"));
        let Some((key, path)) = origins.get(&text).cloned() else { return Vec::new() };
        let mut simpler = Vec::new();
        for (position, other) in self.generator.simpler(key, &path).into_iter().enumerate() {
            let other_text = format!("{other:?}");
            if (other_text.len(), &other_text) < (text.len(), &text) {
                // Several paths may lead to a value. The shrinker is on the latest one.
                origins.insert(other_text, (key, [&path[..], &[position]].concat()));
                simpler.push(other);
            }
        }
        simpler
    }
}
