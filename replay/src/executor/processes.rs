//! The executor of a scenario whose runs take place in processes of their own.
//!
//! The world in this process has the requests and the totals. Lists go to the other processes as JSON, since the number of a
//! request is valid in one world only.

use std::cell::{Cell, OnceCell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use stormglass_machine::internal::hash_of;
use stormglass_simulator::internal::cancel;
use stormglass_simulator::internal::execution::{
    End, Fallback, Observed, Plan, RunSpec, Spec, Start,
};
use stormglass_simulator::{Isolation, Outcome, Signature};

use crate::child::events::Reported;
use crate::dynamic::pause::Pause;
use crate::dynamic::totals::Totals;
use crate::dynamic::world::{AnyWorld, Simulate};
use crate::executor::fresh::{Fresh, prepare_own_start};
use crate::executor::interface::{Engine, Executed, Executor, Seen, View};
use crate::executor::kept::Starts;
use crate::executor::protocol::{Done, Order, Reply, Task};
use crate::executor::rewound::Rewound;
use crate::executor::serve::Server;
use crate::executor::tree::{Made, Origin, Purpose, Tree};

/// Number of copies that may fail before all runs begin at the start. A machine that ends its process makes them fail.
const MOST_FAILURES: u32 = 3;
/// Most deviations of a list whose run is remembered.
const LONGEST_REMEMBERED: usize = 200;

pub(crate) struct Processes<'s> {
    scenario: &'s dyn Simulate,
    isolation: &'s dyn Isolation,
    beyond: bool,
    /// Has the requests, and never runs.
    pub(crate) here: Rc<dyn AnyWorld + 's>,
    /// Draws plans, to learn their starts.
    draws: OnceCell<Box<dyn AnyWorld + 's>>,
    /// The failures after which the runs of seeds continue.
    known: RefCell<Vec<Signature>>,
    /// The results of all runs.
    pub(crate) totals: RefCell<Totals>,
    tree: Option<RefCell<Tree<'s>>>,
    rewound: Option<RefCell<Rewound<'s>>>,
    starts: Cell<Option<Starts<'s>>>,
    /// See [`Executor::use_snapshots`].
    reuses_processes: Cell<bool>,
    has_learned: Cell<bool>,
    /// Number of the copies that have failed, and the reason of the last one.
    failures: Cell<(u32, Option<Fallback>)>,
    /// The digests of the starts whose warm-ups cannot be shared.
    unshared: RefCell<BTreeSet<u64>>,
    /// The whole runs that an expensive scenario has made from snapshots, by their seeds and lists.
    remembered: RefCell<BTreeMap<(u64, String), Observed>>,
}

impl<'s> Processes<'s> {
    pub(crate) fn new(
        scenario: &'s dyn Simulate,
        isolation: &'s dyn Isolation,
        beyond: bool,
        here: Rc<dyn AnyWorld + 's>,
    ) -> Self {
        Processes {
            scenario,
            isolation,
            beyond,
            totals: here.totals().into(),
            here,
            draws: OnceCell::new(),
            known: RefCell::default(),
            tree: isolation.snapshots().map(|it| Tree::new(it).into()),
            rewound: Rewound::new(scenario, beyond).map(RefCell::new),
            starts: Starts::of(scenario).filter(|_| !beyond).into(),
            reuses_processes: false.into(),
            has_learned: false.into(),
            failures: Cell::default(),
            unshared: RefCell::default(),
            remembered: RefCell::default(),
        }
    }

    /// See [`AnyWorld::continue_after`].
    pub(crate) fn continue_after(&self, known: &[Signature]) {
        self.known.replace(known.to_vec());
        self.remembered.take();
        self.tree.iter().for_each(|tree| tree.borrow_mut().clear());
        self.rewound.iter().for_each(|rewound| rewound.borrow_mut().clear());
    }

    /// The description of a run for another process. If a seed draws a part of it, the scenario first learns its profile, so
    /// that the processes of all runs inherit it.
    fn export(&self, spec: &Spec<'_>) -> RunSpec {
        if spec.list().is_none() || spec.further.is_some() {
            self.starts.get().and_then(|starts| starts.learn(false));
            if self.scenario.hooks().profile().is_some() && !self.has_learned.replace(true) {
                self.tree.iter().for_each(|tree| tree.borrow_mut().clear());
            }
        }
        spec.with_list(|list| self.here.portable(list))
    }

    fn with_fresh<T>(&self, work: impl FnOnce(Fresh<'_>) -> T) -> T {
        let Processes { scenario, isolation, beyond, .. } = *self;
        work(Fresh { scenario, isolation, beyond, known: &self.known.borrow() })
    }

    fn start_for(&self, spec: &Spec<'_>) -> Start {
        let world = self.draws.get_or_init(|| self.scenario.world_here(self.beyond));
        world.continue_after(&self.known.borrow());
        world.runs().engine().start_for(spec)
    }

    /// True if similar runs will follow, so that a run should use and leave snapshots.
    fn wants_tree(&self, spec: &Spec<'_>, view: &View) -> bool {
        matches!(view, View::Outcome | View::Search)
            && spec.overlooked.is_empty()
            && match spec.plan {
                _ if !spec.faults.is_empty() => true,
                Plan::Listed(..) => self.reuses_processes.get(),
                _ => self.engine().shares_start(spec),
            }
    }

    /// Makes a run in a copy of a snapshot or of a kept start.
    fn in_copy(&self, (spec, exported): (&Spec<'_>, &RunSpec), view: &View) -> Made {
        let tree = self.tree.as_ref().filter(|_| self.wants_tree(spec, view));
        let is_watched = matches!(view, View::Candidates | View::Transcript(_) | View::Orders);
        let starts = self.starts.get().filter(|_| !is_watched && self.engine().shares_start(spec));
        if matches!(spec.end, End::Fatal(_)) || tree.is_none() && starts.is_none() {
            return Err(None);
        }
        let start = self.start_for(spec);
        let digest = hash_of(&start);
        match self.failures.get() {
            (MOST_FAILURES, reason) => return Err(reason),
            _ if self.unshared.borrow().contains(&digest) && spec.list().is_none() => {
                return Err(Some(Fallback::WarmUp));
            }
            _ => {}
        }
        let (spec, view, known) = (exported.clone(), view.clone(), self.known.borrow().clone());
        let task = Task { spec, view, known, profile: None, slot: None };
        let made = match tree {
            Some(tree) => self.in_tree(&mut tree.borrow_mut(), (&start, starts), task),
            None => self.in_kept_copy(&start, starts, task),
        };
        match made {
            Err(Some(Fallback::WarmUp)) => _ = self.unshared.borrow_mut().insert(digest),
            Err(Some(reason)) => {
                cancel::check();
                self.failures.update(|(count, _)| (count + 1, Some(reason)));
            }
            Ok(_) | Err(None) => {}
        }
        made
    }

    fn in_kept_copy(&self, start: &Start, starts: Option<Starts<'_>>, task: Task) -> Made {
        let (mut link, task) = kept_copy(start, starts, &task).ok_or(None)?;
        match Order::Run(Box::new(task)).ask(&mut *link) {
            Some(Reply::Done(done)) => Ok(*done),
            Some(_) => Err(None),
            None => Err(Some(Fallback::CopyDied)),
        }
    }

    fn in_tree(
        &self,
        tree: &mut Tree<'_>,
        (start, starts): (&Start, Option<Starts<'_>>),
        task: Task,
    ) -> Made {
        let (digest, purpose) = (hash_of(start), Purpose::of(&task.spec));
        if let Some(made) = tree.resume(digest, &task) {
            return made;
        }
        if let Some((link, task)) = kept_copy(start, starts, &task) {
            return tree.grow(digest, &task, Origin { link, has_own_start: false, purpose });
        }
        tree.end_own_start(purpose);
        prepare_own_start(self.scenario);
        let snapshots = self.isolation.snapshots().ok_or(None)?;
        let link = snapshots.start(&mut |link| {
            // Never dropped: machines may run long destructors.
            let world = &*Box::leak(self.scenario.world_here(self.beyond));
            Server { world, snapshots, traces: None }.serve(link, None);
        });
        tree.grow(
            digest,
            &task,
            Origin { link: link.map_err(|_| Fallback::NoCopy)?, has_own_start: true, purpose },
        )
    }

    /// Makes a run of a search in the process that is rewound.
    fn in_rewound(&self, spec: &RunSpec, view: &View) -> Option<Done> {
        let rewound = self.rewound.as_ref().filter(|_| self.reuses_processes.get())?;
        rewound.borrow_mut().make(spec, view, &self.known.borrow())
    }

    fn make(&self, spec: (&Spec<'_>, &RunSpec), view: &View) -> Executed<String> {
        let (Done { mut executed, totals }, fallback) = match self.in_copy(spec, view) {
            Ok(done) => (done, None),
            Err(reason) => {
                let fresh = || self.with_fresh(|it| it.execute(spec.1, view));
                (self.in_rewound(spec.1, view).unwrap_or_else(fresh), reason)
            }
        };
        executed.observed.fallback = fallback;
        let mut all = self.totals.borrow_mut();
        // The runs of searchers change no figure of the seeds.
        if *view != View::Outcome || spec.0.list().is_some() {
            all.add(totals);
        }
        fallback.inspect(|reason| all.counters.add(&reason.to_string(), 1));
        executed
    }

    /// The key under which the run is remembered, since shrinking tries some lists twice.
    fn key_of(
        &self,
        (spec, exported): (&Spec<'_>, &RunSpec),
        view: &View,
    ) -> Option<(u64, String)> {
        let is_worth = *view == View::Outcome
            && self.reuses_processes.get()
            && self.scenario.hooks().is_expensive()
            && matches!(spec.end, End::Within(_))
            && spec.plain_list()?.len() <= LONGEST_REMEMBERED;
        exported.list().filter(|_| is_worth).map(|list| (spec.seed, list.clone()))
    }
}

/// A new copy of a kept start, and the task for it.
fn kept_copy(
    start: &Start,
    starts: Option<Starts<'_>>,
    task: &Task,
) -> Option<(Box<dyn stormglass_simulator::internal::Link>, Task)> {
    let profile = starts?.sharing.profile.get().cloned();
    Some((starts?.copy(start)?, Task { profile, ..task.clone() }))
}

impl Executor for Processes<'_> {
    fn execute(&self, spec: &Spec<'_>, view: &View) -> Executed {
        let both = (spec, &self.export(spec));
        let key = self.key_of(both, view);
        let is_whole = |it: &Observed| it.outcome.events < spec.end.most_events();
        let earlier = key.as_ref().and_then(|it| self.remembered.borrow().get(it).cloned());
        let executed = match earlier.filter(is_whole) {
            Some(observed) => Executed { observed, seen: Seen::Nothing },
            None => self.make(both, view),
        };
        if let Some(key) = key.filter(|_| is_whole(&executed.observed)) {
            self.remembered.borrow_mut().insert(key, executed.observed.clone());
        }
        executed.with_lists(|json| self.here.numbered(&json))
    }

    fn follow(&self, spec: &Spec<'_>, each: &mut dyn FnMut(Reported<'_>)) -> Outcome {
        let exported = self.export(spec);
        match self.with_fresh(|it| it.follow(&exported, each)) {
            Ok((outcome, totals)) => {
                self.totals.borrow_mut().add(totals);
                outcome
            }
            Err(fatal) => {
                self.execute(&spec.clone().ending(End::Fatal(fatal)), &View::Outcome)
                    .observed
                    .outcome
            }
        }
    }

    fn pause_at(&self, spec: &Spec<'_>, input: u64, pause: Pause) {
        let exported = self.export(spec);
        // The debugger may end the process.
        let _ = self.with_fresh(|it| {
            it.call(
                &exported,
                &|world, spec, _| world.runs().pause_at(spec, input, pause.clone()),
                &mut |_| {},
            )
        });
    }

    fn engine(&self) -> &dyn Engine {
        self.here.runs().engine()
    }

    fn use_snapshots(&self) {
        self.reuses_processes.set(true);
    }

    fn avoid_kept_starts(&self) {
        self.starts.set(None);
    }

    fn skipped_events(&self) -> u64 {
        self.tree.as_ref().map_or(0, |tree| tree.borrow().skipped)
    }

    fn reset_totals(&self) -> bool {
        self.totals.replace(self.here.totals());
        true
    }
}
