//! The memory of a client.

use stormglass_history::{Call, ClientId};

/// The operations that a client has completed so far. See [`Clients::recall`](crate::Clients::recall).
pub struct Earlier<'a, Q, A> {
    pub(super) client: ClientId,
    pub(super) calls: &'a [Call<Q, A>],
}

impl<'a, Q, A> Earlier<'a, Q, A> {
    /// The requests of this client with their answers, the newest first.
    pub fn answers(&self) -> impl Iterator<Item = (&'a Q, &'a A)> + Clone + use<'a, Q, A> {
        let client = self.client;
        let own = self.calls.iter().rev().filter(move |call| call.client == client);
        own.filter_map(|call| Some((&call.operation, call.result()?)))
    }

    /// The newest value that `find` gets from a request and its answer, such as the last version of a key.
    pub fn last<T>(&self, find: impl Fn(&'a Q, &'a A) -> Option<T>) -> Option<T> {
        self.answers().find_map(|(request, answer)| find(request, answer))
    }

    /// One of the values that `find` gets, such as a handle. Any `choice` selects one if there is one, and 0
    /// the newest. So a request stays valid when the shrinker removes earlier ones.
    pub fn choose<T>(&self, choice: u64, find: impl Fn(&'a Q, &'a A) -> Option<T>) -> Option<T> {
        let found = || self.answers().filter_map(|(request, answer)| find(request, answer));
        found().nth(choice.checked_rem(found().count() as u64)? as usize)
    }
}
