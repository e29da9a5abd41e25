//! A store of resources that can be started, stopped and watched.
//!
//! A watcher gets all changes since its registration, in the order in which they have happened. If
//! too many events wait for it, they are replaced by a reset and the present resources.

use alloc::collections::{BTreeMap, VecDeque};
use alloc::string::String;
use alloc::vec::Vec;

use super::{Resource, ResourceKey};

/// Maximal number of events that wait for a watcher.
const EVENTS_MAX: usize = 1024;

/// Identifies a watcher.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct WatchId(u64);

/// A change of the store.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Event {
    /// A new resource.
    Added(Resource),
    /// A resource with new content.
    Modified(Resource),
    /// A removed resource.
    Deleted(ResourceKey),
    /// All earlier events are void. The present resources follow as added.
    Reset,
}

/// The reason why a request fails.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum FaceError {
    /// The face is running.
    #[error("the face is already started")]
    AlreadyStarted,
    /// The face is not running.
    #[error("the face is not started")]
    NotStarted,
    /// There is no such resource.
    #[error("there is no such resource")]
    NotFound,
    /// The bytes are no snapshot.
    #[error("these bytes are not a snapshot of a face")]
    CorruptSnapshot,
    /// There is no watcher with this id.
    #[error("there is no such watcher")]
    NoSuchWatcher,
}

/// The state of a face.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub enum Lifecycle {
    /// Never started.
    #[default]
    Constructed,
    /// Started.
    Running,
    /// Stopped. It can be started again.
    Stopped,
}

/// The store of a face, with its state and its watchers.
#[derive(Clone, Debug, Default)]
pub struct FaceRuntime {
    state: Lifecycle,
    resources: BTreeMap<ResourceKey, Vec<u8>>,
    watchers: BTreeMap<WatchId, Watcher>,
    next_watcher: u64,
}

#[derive(Clone, Debug)]
struct Watcher {
    kind: String,
    namespace: Option<String>,
    events: VecDeque<Event>,
}

impl Watcher {
    fn wants(&self, key: &ResourceKey) -> bool {
        key.kind == self.kind && (self.namespace.is_none() || key.namespace == self.namespace)
    }

    /// Replaces the waiting events if there are too many, and adds a reset with the present
    /// resources.
    fn resend(&mut self, resources: &BTreeMap<ResourceKey, Vec<u8>>) {
        if self.events.len() + resources.len() >= EVENTS_MAX {
            self.events.clear();
        }
        self.events.push_back(Event::Reset);
        for (key, body) in resources {
            if self.wants(key) {
                let resource = Resource { key: key.clone(), body: body.clone() };
                self.events.push_back(Event::Added(resource));
            }
        }
    }
}

impl FaceRuntime {
    /// Starts the face.
    ///
    /// # Errors
    ///
    /// If it is running.
    pub fn start(&mut self) -> Result<(), FaceError> {
        if self.is_running() {
            return Err(FaceError::AlreadyStarted);
        }
        self.state = Lifecycle::Running;
        Ok(())
    }

    /// Stops the face. Its resources and watchers stay.
    ///
    /// # Errors
    ///
    /// If it is not running.
    pub fn stop(&mut self) -> Result<(), FaceError> {
        if !self.is_running() {
            return Err(FaceError::NotStarted);
        }
        self.state = Lifecycle::Stopped;
        Ok(())
    }

    /// The state of the face.
    pub fn state(&self) -> Lifecycle {
        self.state
    }

    /// True if the face is running.
    pub fn is_running(&self) -> bool {
        self.state == Lifecycle::Running
    }

    /// Adds or replaces a resource.
    pub fn apply(&mut self, resource: Resource) {
        let known = self.resources.insert(resource.key.clone(), resource.body.clone());
        let event = if known.is_some() { Event::Modified } else { Event::Added };
        self.notify(&resource.key, &event(resource.clone()));
    }

    /// Reads a resource.
    ///
    /// # Errors
    ///
    /// If it does not exist.
    pub fn get(&self, key: &ResourceKey) -> Result<Resource, FaceError> {
        let body = self.resources.get(key).ok_or(FaceError::NotFound)?;
        Ok(Resource { key: key.clone(), body: body.clone() })
    }

    /// All resources of a kind, in one namespace or in all, in order.
    pub fn list(&self, kind: &str, namespace: Option<&str>) -> Vec<Resource> {
        let wanted = |key: &ResourceKey| {
            key.kind == kind && (namespace.is_none() || key.namespace.as_deref() == namespace)
        };
        let all = self.resources.iter().filter(|(key, _)| wanted(key));
        all.map(|(key, body)| Resource { key: key.clone(), body: body.clone() }).collect()
    }

    /// Removes a resource.
    ///
    /// # Errors
    ///
    /// If it does not exist.
    pub fn delete(&mut self, key: &ResourceKey) -> Result<(), FaceError> {
        self.resources.remove(key).ok_or(FaceError::NotFound)?;
        self.notify(key, &Event::Deleted(key.clone()));
        Ok(())
    }

    /// Watches a kind of resource, in one namespace or in all. The first events are the present
    /// resources.
    pub fn watch(&mut self, kind: &str, namespace: Option<&str>) -> WatchId {
        let events = self.list(kind, namespace).into_iter().map(Event::Added).collect();
        let (kind, namespace) = (kind.into(), namespace.map(Into::into));
        let id = WatchId(self.next_watcher);
        self.next_watcher += 1;
        self.watchers.insert(id, Watcher { kind, namespace, events });
        id
    }

    /// Takes the waiting events of a watcher, oldest first.
    ///
    /// # Errors
    ///
    /// If there is no such watcher.
    pub fn events(&mut self, watcher: WatchId) -> Result<Vec<Event>, FaceError> {
        let watcher = self.watchers.get_mut(&watcher).ok_or(FaceError::NoSuchWatcher)?;
        Ok(watcher.events.drain(..).collect())
    }

    /// Removes a watcher.
    ///
    /// # Errors
    ///
    /// If there is no such watcher.
    pub fn unwatch(&mut self, watcher: WatchId) -> Result<(), FaceError> {
        self.watchers.remove(&watcher).map(drop).ok_or(FaceError::NoSuchWatcher)
    }

    /// The store as bytes. Equal stores have equal bytes.
    pub fn snapshot(&self) -> Vec<u8> {
        let all: Vec<_> = self.resources.iter().collect();
        serde_json::to_vec(&all).expect("a list of names and bytes can be serialised")
    }

    /// Replaces all resources by those of a [`snapshot`](FaceRuntime::snapshot), and notifies the
    /// watchers.
    ///
    /// # Errors
    ///
    /// If the bytes are no snapshot. Then nothing changes.
    pub fn restore(&mut self, snapshot: &[u8]) -> Result<(), FaceError> {
        let all: Vec<(ResourceKey, Vec<u8>)> =
            serde_json::from_slice(snapshot).map_err(|_| FaceError::CorruptSnapshot)?;
        let (count, resources) = (all.len(), all.into_iter().collect::<BTreeMap<_, _>>());
        if resources.len() != count {
            return Err(FaceError::CorruptSnapshot);
        }
        self.resources = resources;
        for watcher in self.watchers.values_mut() {
            watcher.resend(&self.resources);
        }
        Ok(())
    }

    fn notify(&mut self, key: &ResourceKey, event: &Event) {
        for watcher in self.watchers.values_mut().filter(|watcher| watcher.wants(key)) {
            if watcher.events.len() < EVENTS_MAX {
                watcher.events.push_back(event.clone());
            } else {
                watcher.resend(&self.resources);
            }
        }
    }
}
