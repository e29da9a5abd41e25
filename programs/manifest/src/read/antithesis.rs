//! The key `antithesis`, the defaults of such a set-up, and the label that spares a node.

use std::path::Path;
use std::time::Duration;

use stormglass_kernel::internal::{Family, Label};
use stormglass_machine::FaultSwitch;
use stormglass_process::Executable;
use stormglass_simulator::Faults;
use stormglass_simulator::internal::strategy::NodeFaults;

use super::bounds::TIMES;
use super::values::{Table, Value};
use crate::antithesis::{SetUp, TEMPLATES, find_commands, has_conventions};
use crate::change::Change;
use crate::manifest::Group;
use crate::{Error, Manifest};

const KEYS: &[&str] = &["templates", "drivers", "within", "must_end", "more_faults"];
const EXCLUSIONS: &str = "com.antithesis.exclude_from_faults";

const LASTS: Duration = Duration::from_secs(30);
const WITHIN: Duration = Duration::from_secs(120);
const DRIVERS: u32 = 20;

/// The statuses with which a container may exit: success, `SIGKILL` and `SIGTERM`.
const EXITS: [i32; 3] = [0, 137, 143];

/// The usual families of programs that these set-ups have never met.
const UNEXPECTED: [Family; 3] =
    [Family::CONNECTION_RESET, Family::CONNECTION_FORGOTTEN, Family::INTERRUPTED_WAIT];

/// The key `antithesis` of a set-up, if it is a table.
pub(super) struct Wishes<'m>(Option<Table<'m>>);

/// `None` if the manifest is no set-up for Antithesis.
pub(super) fn detect<'m>(
    top: &Table<'m>,
    servers: &[(&str, Table)],
    groups: &[Group],
    folder: &Path,
) -> Result<Option<Wishes<'m>>, Error> {
    let is_set_up = match top.get("antithesis") {
        Some(value) if value.is_table() => return Ok(Some(Wishes(Some(value.table(KEYS)?)))),
        Some(value) => value.boolean()?,
        None => servers.iter().zip(groups).any(|((_, table), group)| {
            exclusions(table).is_some() || group.nodes.iter().any(|it| has_conventions(it, folder))
        }),
    };
    Ok(is_set_up.then_some(Wishes(None)))
}

impl Wishes<'_> {
    fn read<T>(
        &self,
        key: &str,
        usual: T,
        read: impl FnOnce(&Value) -> Result<T, Error>,
    ) -> Result<T, Error> {
        self.0.as_ref().and_then(|it| it.get(key)).map_or(Ok(usual), read)
    }

    /// The faults to which the table `[faults]` applies.
    pub(super) fn faults(&self) -> Result<(Faults, Vec<FaultSwitch>), Error> {
        let more = self.read("more_faults", false, |it| it.boolean())?;
        let faults = Faults {
            crash: more,
            crash_loop: more,
            blackout: more,
            domain: more,
            lose_unflushed: more,
            torn_record: more,
            full_disk: more,
            failing_flush: more,
            slow_flush: more,
            slow_disk: more,
            // All containers have the clock of one computer.
            clock_drift_ppm: 0,
            clock_offset: Duration::ZERO,
            clock_step: Duration::ZERO,
            ..Faults::ALL
        };
        Ok((faults, UNEXPECTED.map(|it| it.row().switch(false)).into()))
    }

    /// Makes a finished manifest a set-up. `faults` is its table of that name.
    pub(super) fn complete(
        &self,
        manifest: &mut Manifest,
        servers: &[(&str, Table)],
        faults: Option<&Table>,
    ) -> Result<(), Error> {
        let listed = self.0.as_ref().map(|it| it.items("templates")).unwrap_or_default();
        let wanted: Vec<_> = listed.iter().map(Value::string).collect::<Result<_, _>>()?;
        let commands = find_commands(&mut manifest.groups, &wanted, &manifest.folder)
            .map_err(|problem| Error::new(&manifest.file, None, problem))?;
        manifest.set_up = Some(SetUp {
            commands,
            drivers: self.read("drivers", DRIVERS, |it| it.number(1..=1_000))?,
            within: self.read("within", WITHIN, |it| it.duration(TIMES))?,
            must_end: self.read("must_end", false, |it| it.boolean())?,
        });
        if faults.is_none_or(|it| it.get("lasts").is_none()) {
            manifest.phases.faults = LASTS;
        }
        // The last command may destroy the system.
        manifest.operators.healthy.clear();
        manifest.operators.recovering.clear();
        let servers = manifest.groups.iter_mut().zip(servers);
        for (node, table) in servers
            .flat_map(|(group, (_, table))| group.nodes.iter_mut().map(move |it| (it, table)))
        {
            let has_commands = node.inner.iter().any(|it| it.words[0].starts_with(TEMPLATES));
            // A new container would lose the state that commands share.
            let lasting = has_commands.then(|| Change::new(false, Executable::recreate));
            let surroundings = Change::new((), |it: Executable, ()| it.of_antithesis());
            node.options =
                lasting.into_iter().chain([node.options.clone(), surroundings]).collect();
            if table.read("restart", Value::boolean)? != Some(true) {
                node.rules.allowed_exits.extend(EXITS);
            }
            // A container that only hosts commands may wait for ever in any way.
            node.rules.allows_deadlock |= has_commands && table.get("allow_deadlock").is_none();
        }
        Ok(())
    }
}

fn exclusions<'m>(group: &Table<'m>) -> Option<Value<'m>> {
    group.get("labels")?.entry(EXCLUSIONS)
}

/// Removes the faults that the label of a group excludes.
pub(super) fn exclude(
    group: &Table,
    NodeFaults { faults, spared }: &mut NodeFaults,
) -> Result<(), Error> {
    group.read("labels", Value::entries)?;
    let Some(label) = exclusions(group) else { return Ok(()) };
    for word in label.string()?.split(',').map(str::trim).filter(|it| !it.is_empty()) {
        let Faults {
            delay,
            drop,
            duplicate,
            corrupt,
            cut,
            clog,
            throttle,
            slow_link,
            plane,
            crash,
            pause,
            late_timer,
            ..
        } = faults;
        let (flags, kind) = match word {
            "network" => (
                vec![delay, drop, duplicate, corrupt, cut, clog, throttle, slow_link, plane],
                Some(Label::Network),
            ),
            "kill" => (vec![crash], None),
            "stop" => (vec![], Some(Label::Stops)),
            "pause" => (vec![pause, late_timer], Some(Label::Pauses)),
            _ => {
                return Err(label.error(format!(
                    "`{word}` is no kind of fault; list some of: network,kill,pause,stop"
                )));
            }
        };
        flags.into_iter().for_each(|flag| *flag = false);
        let rows = Family::ALL.iter().map(|it| it.row());
        spared.extend(
            rows.filter(|row| kind.is_some() && row.label == kind).map(|row| row.switch(false)),
        );
    }
    Ok(())
}
