//! Finds the work of a run that has certain source files on its stacks.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use stormglass_findings::account::{Account, Act, ActId};
use stormglass_replay::AnyWorld;
use stormglass_replay::internal::View;
use stormglass_simulator::internal::execution::{Job, Spec};

use crate::Manifest;
use crate::manifest::Role;

fn account_of(world: &dyn AnyWorld, run: &Spec<'_>, asked: &[ActId]) -> Option<Account> {
    let executed = world.runs().execute(run, &View::Account(serde_json::to_string(asked).ok()?));
    let (account, _): (Account, String) = serde_json::from_str(executed.account()?).ok()?;
    Some(account)
}

#[doc(hidden)]
impl Manifest {
    /// The jobs of a run with one flow that send a statement from one of these real files, each with its name. It takes two runs.
    pub fn jobs_in(
        &self,
        files: &BTreeSet<String>,
        world: &dyn AnyWorld,
        run: &Spec<'_>,
    ) -> BTreeMap<Job, String> {
        let (acts, mut kinds) =
            (account_of(world, run, &[]).unwrap_or_default().acts, BTreeSet::new());
        let firsts = acts.iter().filter(|it| kinds.insert((it.request, &it.node, it.key)));
        let asked = Vec::from_iter(firsts.map(|it| it.id));
        let Account { acts, requests, .. } = account_of(world, run, &asked).unwrap_or_default();
        let files =
            BTreeSet::from_iter(files.iter().filter_map(|it| Path::new(it).canonicalize().ok()));
        let named = BTreeSet::from_iter(acts.iter().flat_map(|it| &it.stack).map(|it| &it.file));
        let is_changed = |file: &&String| {
            self.folder.join(file).canonicalize().is_ok_and(|it| files.contains(&it))
        };
        let changed = BTreeSet::from_iter(named.into_iter().filter(is_changed));
        let mut jobs = BTreeMap::new();
        for Act { request, node: group, .. } in
            acts.iter().filter(|act| act.stack.iter().any(|it| changed.contains(&it.file)))
        {
            if let Some(position) = *request {
                jobs.insert(Job::Request(position as u32), requests[position].label.clone());
                continue;
            }
            let nodes = self
                .nodes_of(Role::Server)
                .into_iter()
                .filter(|it| self.group_of(*it).name == *group);
            jobs.extend(
                nodes.map(|it| (Job::Background(it), format!("the background work of {group}"))),
            );
        }
        jobs
    }
}
