//! Blackouts: a fact that only lives in the memory of all.

use stormglass_history::Outcome;
use stormglass_machine::NodeId;
use stormglass_simulator::{Clients, Faults, Reply, ensure};

use crate::only::{only_finds, without_other_crashes};
use crate::toy::{Behaviour, Env, Input, MS, Named, SECOND, from_fn, toys, under};

/// Each of three nodes can be told a fact. It tells the others until they know, and then answers.
/// All that know the fact repeat it. It is written down; with the bug, it is only remembered.
fn member(planted: bool) -> impl Behaviour<Named> {
    let (mut known_by, mut asked) = ([false; 3], None);
    from_fn(move |fact, input, env| {
        let own = env.node();
        let mut others = (0..3).map(NodeId).filter(|node| *node != own);
        let mut learn = |env: &mut Env<Named>| {
            if *fact == 0 && !planted {
                env.persist(1);
            }
            *fact = 1;
        };
        match input {
            Input::Request { id, .. } => {
                learn(env);
                asked = Some(id);
            }
            Input::Message { from, message: Named("Fact", _) } => {
                learn(env);
                env.send(from, Named("Known", 1));
            }
            Input::Message { from, .. } => {
                known_by[from.index()] = true;
                if let Some(id) = asked.take_if(|_| others.all(|node| known_by[node.index()])) {
                    env.respond(id, 0);
                }
            }
            Input::Start | Input::Timer(_) => {
                if *fact == 1 {
                    others.for_each(|node| env.send(node, Named("Fact", 1)));
                }
                env.set_timer("tick", 100 * MS);
            }
        }
    })
}

#[test]
#[ignore = "slow"]
fn only_blackout_finds_a_fact_that_only_lives_in_the_memory_of_all() {
    only_finds("blackout", 0..200, |faults, planted| {
        // Crashes of some can take down all, one after the other.
        let blackout = faults.blackout;
        let faults = Faults { crash: false, blackout, ..without_other_crashes(faults) };
        toys(3, under(faults), move || member(planted))
            .ask(3, |_| 0)
            .clients(3, Clients::new(|_, _| Reply::Done).timeout(20 * SECOND))
            .finally("what was answered is known", |world| {
                let mut outcomes = world.history().calls().iter().map(|call| &call.outcome);
                let answered = outcomes.any(|outcome| matches!(outcome, Outcome::Completed { .. }));
                let known = world.live().any(|(_, member)| member.number() == 1);
                ensure(known || !answered, || "no node knows it")
            })
    });
}
