//! The life of a process that makes a run for an executor. It may become a snapshot, whose copies lead the same life.

use stormglass_simulator::Deviation;
use stormglass_simulator::internal::execution::{Fallback, RunSpec};
use stormglass_simulator::internal::{Link, Snapshots, Split};

use crate::child::wire::{receive, send};
use crate::dynamic::world::AnyWorld;
use crate::executor::interface::{Executed, Paused};
use crate::executor::protocol::{Done, Order, Reply, Task};
use crate::executor::traces::Traces;

/// The lane of the copies that cannot become snapshots.
pub(super) const LAST_COPY: u32 = 1;

/// The surroundings of such a process.
#[derive(Clone, Copy)]
pub(super) struct Server<'s> {
    pub(super) world: &'s dyn AnyWorld,
    pub(super) snapshots: &'s dyn Snapshots,
    /// Only the copies of a kept start have them.
    pub(super) traces: Option<&'s Traces>,
}

/// A task with its lists in the numbers of this world.
struct Read {
    task: Task,
    spec: RunSpec<Vec<Deviation>>,
}

impl Server<'_> {
    fn read(&self, task: Task) -> Read {
        Read { spec: self.numbered(&task.spec), task }
    }

    fn numbered(&self, spec: &RunSpec) -> RunSpec<Vec<Deviation>> {
        spec.with_list(|json| self.world.numbered(json))
    }

    /// Takes the first order of a process, which may have a warm-up.
    pub(super) fn serve(&self, link: &mut dyn Link, warm_up: Option<&mut dyn Paused>) {
        let order = receive(&mut *link, |_| {}).next();
        let (mut task, warm_up) = match (order, warm_up) {
            (Some(Order::Run(task)), warm_up) => (*task, warm_up),
            (Some(Order::Learn { is_whole }), Some(run)) => {
                let learned = run.learn(is_whole).map(Box::new);
                return send(&learned.map_or(Reply::Declined, Reply::Learned), link);
            }
            _ => return,
        };
        self.world.continue_after(&task.known);
        if let Some((sharing, profile)) =
            self.world.scenario().hooks().sharing().zip(task.profile.take())
        {
            sharing.profile.get_or_init(|| profile);
        }
        let (order, engine) = (self.read(task), self.world.runs().engine());
        let spec = &order.spec.borrowed();
        // Never dropped: the process ends after this, and machines may run long destructors.
        let run = match warm_up {
            Some(run) if run.can_become(spec) => return self.go_on(run, order, link),
            Some(_) => return send(&Reply::Declined, link),
            None if spec.list().is_some() || !engine.shares_start(spec) => {
                Box::leak(engine.begin(spec))
            }
            None => match engine.warm_up(&engine.start_for(spec)) {
                Some(run) => Box::leak(run),
                None => return send(&Reply::Failed(Fallback::WarmUp), link),
            },
        };
        self.go_on(run, order, link);
    }

    /// Continues a run to its end or to its next pause. There the process becomes a snapshot, and each of its copies
    /// continues with another order.
    fn go_on(&self, run: &mut dyn Paused, mut order: Read, first: &mut dyn Link) {
        let mut own: Option<Box<dyn Link>> = None;
        let mut release: Option<Box<dyn FnOnce()>> = None;
        while let Some(slot) = &order.task.slot
            && run
                .run_until_pause(&order.spec.borrowed(), &self.numbered(&slot.previous).borrowed())
        {
            run.freeze();
            let (reply, link) = (
                Reply::Paused(run.events(), self.snapshots.private_memory()),
                own.as_deref_mut().unwrap_or(first),
            );
            let Some(mut link) = self.snapshots.accept(&slot.name, &mut || send(&reply, link))
            else {
                return send(&Reply::Failed(Fallback::NoCopy), link);
            };
            release.take().into_iter().for_each(|release| release());
            let Some((next, releases)) = self.copy_for_each(run, &mut *link) else { return };
            (order, own, release) = (next, Some(link), Some(releases));
        }
        let reply = self.finish(run, &order).map_or(Reply::Declined, |executed| {
            Reply::Done(Box::new(Done { executed, totals: self.world.totals() }))
        });
        // The next run may be a copy of another snapshot, which does not wait for this process.
        release.iter().for_each(|_| self.snapshots.end_programs());
        send(&reply, own.as_deref_mut().unwrap_or(first));
        release.into_iter().for_each(|release| release());
    }

    /// The life of a snapshot. Returns in each copy, and with nothing in the snapshot itself at its end.
    fn copy_for_each(
        &self,
        run: &mut dyn Paused,
        link: &mut dyn Link,
    ) -> Option<(Read, Box<dyn FnOnce()>)> {
        loop {
            let Order::Run(task) = receive(&mut *link, |_| {}).next()? else {
                self.snapshots.end_programs();
                send(&Reply::Ended, link);
                return None;
            };
            let order = self.read(*task);
            if !run.can_become(&order.spec.borrowed()) {
                send(&Reply::Declined, link);
                continue;
            }
            let lane = order.task.slot.as_ref().map_or(LAST_COPY, |it| it.lane);
            match self.snapshots.split() {
                Split::Copy(release) if run.thaw(lane) => return Some((order, release)),
                Split::Copy(release) => {
                    send(&Reply::Failed(Fallback::NoCopy), link);
                    release();
                    return None;
                }
                Split::Original => {}
                Split::Failed(reason) => send(&Reply::Failed(reason), link),
            }
        }
    }

    fn finish(&self, run: &mut dyn Paused, Read { task, spec }: &Read) -> Option<Executed<String>> {
        self.traces.and_then(|it| it.get(&task.spec, &task.view)).or_else(|| {
            let executed = run.finish(&spec.borrowed(), &task.view)?;
            let executed = executed.with_lists(|list| self.world.portable(&list));
            self.traces.and_then(|it| it.add(&task.spec, &executed));
            Some(executed)
        })
    }
}
