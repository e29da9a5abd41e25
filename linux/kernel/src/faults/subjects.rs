//! The subjects of faults, and their names in logs.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::sync::OnceLock;

use stormglass_machine::internal::Point;

use crate::StreamFaults;
use crate::internal::Family;
use crate::network::kinds::port_in;

/// Decides a fault. Returns its parameters if it happens.
pub(crate) type Fires<'a> = dyn FnMut(&Point) -> Option<[u64; 4]> + 'a;

/// Most subjects with descriptions of their own. Further ones share those of the families.
const MOST_SUBJECTS: usize = 8192;

/// Stands between a subject and the description of its fault.
const SEPARATOR: &str = ": ";

/// The subject of all mail, and the descriptions that have the codes of SMTP in place of those of HTTP.
const MAIL: &str = "mail";
const OF_MAIL: [(Family, &str); 2] = [
    (Family::RATE_LIMIT, "the provider refuses it with 450"),
    (Family::UNAVAILABLE_PROVIDER, "the provider refuses it with 451"),
];

/// A fault of a program, read from the text that logs and events have for it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NamedFault {
    /// Its row in the table of faults.
    pub family: Family,
    /// The port of the connection that it has hit, if its subject names one.
    pub port: Option<u16>,
}

impl NamedFault {
    /// Reads a description, with or without the values of its parameters. `None` for a program's own buggify point.
    pub fn read(site: &str) -> Option<NamedFault> {
        let (subject, description) = site.rsplit_once(SEPARATOR).unwrap_or(("", site));
        let is_described = |family: &Family| {
            without_values(description_of(*family, subject)).eq(without_values(description))
        };
        let family = Family::ALL.iter().copied().find(is_described)?;
        Some(NamedFault { family, port: port_in(subject).filter(|_| family.row().has_port) })
    }
}

fn description_of(family: Family, subject: &str) -> &'static str {
    let of_mail = OF_MAIL.iter().find(|(own, _)| *own == family && subject == MAIL);
    of_mail.map_or(family.row().point.description, |(_, description)| description)
}

/// The parts of a description that lie outside of braces.
fn without_values(description: &str) -> impl Iterator<Item = &str> {
    description.split(['{', '}']).step_by(2)
}

/// A kind of packet, a port, a file or a call. Its faults are named, numbered and counted apart from those of others.
pub(crate) struct Subject {
    /// `None` if its faults have the descriptions of their families.
    pub(crate) name: Option<&'static str>,
    pub(super) points: [OnceLock<Box<Point>>; Family::ALL.len()],
    pub(super) of_streams: OnceLock<StreamFaults>,
}

impl Subject {
    fn new(name: Option<&'static str>) -> &'static Subject {
        let points = [const { OnceLock::new() }; _];
        Box::leak(Box::new(Subject { name, points, of_streams: OnceLock::new() }))
    }

    /// The subject with a name, or that without one.
    pub(crate) fn of(name: Option<&str>) -> &'static Subject {
        type Kept = BTreeMap<Option<&'static str>, &'static Subject>;
        // No lock: a process that another thread forks would find it taken.
        thread_local!(static KEPT: RefCell<Kept> = RefCell::default());
        KEPT.with_borrow_mut(|kept| {
            let known = (kept as &BTreeMap<Option<&str>, &'static Subject>).get(&name).copied();
            known.unwrap_or_else(|| {
                let name = name.filter(|_| kept.len() < MOST_SUBJECTS);
                let name = name.map(|name| &*name.to_owned().leak());
                kept.entry(name).or_insert_with(|| Subject::new(name))
            })
        })
    }

    /// Its point of a family, described as in `GET /orders: the program wakes {} ms late`.
    #[inline]
    pub(crate) fn point(&self, family: Family) -> &Point {
        self.points[family as usize].get_or_init(|| {
            let mut point = Box::new(*family.row().point);
            if let Some(mut name) = self.name.map(str::to_owned) {
                // Braces stand for parameters.
                if point.description.contains("{}") {
                    name = name.replace('{', "(").replace('}', ")");
                }
                let description = description_of(family, &name);
                point.description = format!("{name}{SEPARATOR}{description}").leak();
            }
            point
        })
    }

    pub(crate) fn stream_faults(&self) -> &StreamFaults {
        self.of_streams.get_or_init(|| StreamFaults {
            reset: self.point(Family::CONNECTION_RESET).description,
            forget: self.point(Family::CONNECTION_FORGOTTEN).description,
            split: self.point(Family::SPLIT_SEGMENT).description,
        })
    }
}

#[cfg(test)]
mod tests {
    use stormglass_machine::{NodeId, Rng};

    use super::*;
    use crate::Kernel;
    use crate::internal::Families;

    #[test]
    fn each_fault_is_read_as_it_is_written() {
        for &family in Family::ALL {
            let written = Subject::of(Some("to 80")).point(family).description.replace("{}", "{7}");
            let port = family.row().has_port.then_some(80);
            assert_eq!(NamedFault::read(&written), Some(NamedFault { family, port }));
        }
        assert_eq!(NamedFault::read("connection reset: the cache is skipped"), None);
    }

    #[test]
    fn braces_in_a_subject_are_no_parameters() {
        let mut logged = String::new();
        let kernel = Kernel::new(NodeId(0), 1, Rng::new(0, "", 0))
            .with_faults(Families::default().with(Family::LATE_WAKE, true));
        let values =
            kernel.ask(Family::LATE_WAKE, Subject::of(Some("GET /{}/{7}")), &mut |point| {
                logged = point.logged(&[3]).into_owned();
                Some([3, 0, 0, 0])
            });
        assert_eq!(
            (values, &*logged),
            (Some([3, 0, 0, 0]), "GET /()/(7): the program wakes {3} ms late")
        );
    }
}
