//! Lets a log follow its hosts by name. A deviation has the number of its node, which shifts if a test gets another node.

use stormglass_machine::NodeId;
use stormglass_simulator::Deviation;
use stormglass_simulator::internal::Names;

use crate::log::context::Place;
use crate::log::format::{Log, Misfit};
use crate::log::inputs::{HOSTS, inputs_in};
use crate::log::name::StepName;

impl<R> Log<R> {
    /// Gives the nodes and clients of its deviations the numbers that they have now.
    pub(crate) fn follow_hosts(&mut self, now: &Names) -> Result<(), Misfit> {
        let stored = inputs_in(&self.made_by).find(|(name, _)| name == HOSTS);
        let then = stored.and_then(|(_, text)| serde_json::from_str::<Names>(&text).ok());
        let (Some(then), Some(count)) =
            (then.filter(|it| it != now && it.count().is_some()), now.count())
        else {
            return Ok(());
        };
        let numbers = then.nodes_in(now);
        let follow =
            |node: &mut NodeId| numbers.get(node.index()).copied().flatten().map(|new| *node = new);
        for (position, deviation) in self.deviations.iter_mut().enumerate() {
            let mut gone = None;
            deviation.renumber(&mut |node| {
                follow(node).unwrap_or_else(|| gone = Some(then.node(*node)))
            });
            if let (Deviation::Request { client, node, .. }, None) = (deviation, &gone) {
                match then.client_in(now, *client, *node) {
                    Some(new) => *client = new,
                    None => gone = Some(then.client(*client)),
                }
            }
            if let Some(name) = gone {
                let problem = format!(
                    "the log needs {name}, which the test no longer has; restore it, or delete the log"
                );
                return Err(Misfit { place: format!("deviations[{position}]"), problem });
            }
        }
        if let Some(context) = &mut self.context {
            context.fewest = count;
            context.places.iter_mut().for_each(|place| place.follow(&follow));
        }
        self.replace_hosts(now);
        Ok(())
    }
}

impl Place {
    /// Forgets the steps of nodes that are gone.
    fn follow(&mut self, follow: &dyn Fn(&mut NodeId) -> Option<()>) {
        let exists = |step: &mut StepName| {
            step.from.iter_mut().chain([&mut step.node]).all(|node| follow(node).is_some())
        };
        self.begins.retain_mut(|it| exists(&mut it.step));
        self.ends.retain_mut(|it| exists(&mut it.step));
        self.step.take_if(|step| !exists(step));
        self.effect.take_if(|effect| effect.to.as_mut().is_some_and(|to| follow(to).is_none()));
    }
}
