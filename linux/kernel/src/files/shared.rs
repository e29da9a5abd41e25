//! Parts of a tree that its copies share.

use std::hash::{Hash, Hasher};
use std::ops::Deref;
use std::sync::{Arc, OnceLock};

use stormglass_machine::internal::hash_of;

/// A value that is copied only when it changes, and hashed only once after each change.
///
/// So the cost of a checkpoint does not depend on the files that have stayed the same.
#[derive(Clone, Default)]
pub(super) struct Shared<T>(Arc<(T, OnceLock<u64>)>);

impl<T: Clone> Shared<T> {
    pub(super) fn new(value: T) -> Self {
        Shared(Arc::new((value, OnceLock::new())))
    }

    /// The value, which is copied first if it is shared.
    pub(super) fn make_mut(&mut self) -> &mut T {
        let (value, hash) = Arc::make_mut(&mut self.0);
        hash.take();
        value
    }
}

impl<T> Deref for Shared<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.0.0
    }
}

impl<T: Eq> PartialEq for Shared<T> {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0) || **self == **other
    }
}

impl<T: Eq> Eq for Shared<T> {}

impl<T: Hash> Hash for Shared<T> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        hasher.write_u64(*self.0.1.get_or_init(|| hash_of(&**self)));
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use super::*;

    /// Stored logs depend on this value.
    #[test]
    fn the_hash_of_a_name_never_changes() {
        assert_eq!(hash_of((7_u64, &b"/data/log"[..])), 0x3e288c94eafb6039);
    }

    /// Counts how often it is hashed.
    #[derive(Clone)]
    struct Counted<'a>(u8, &'a Cell<u32>);

    impl Hash for Counted<'_> {
        fn hash<H: Hasher>(&self, hasher: &mut H) {
            self.1.set(self.1.get() + 1);
            self.0.hash(hasher);
        }
    }

    #[test]
    fn a_value_is_hashed_once_after_each_change() {
        let count = Cell::new(0);
        let first = Shared::new(Counted(1, &count));
        let mut second = first.clone();
        assert_eq!((hash_of(&first), count.get()), (hash_of(&second), 1));
        second.make_mut().0 = 2;
        assert_ne!(hash_of(&first), hash_of(&second));
        second.make_mut().0 = 1;
        assert_eq!((hash_of(&first) == hash_of(&second), count.get()), (true, 3));
    }
}
