//! The dates that matter to the programs of a system: changes of their zones, and the ends of their certificates.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::path::Path;
use std::time::{Duration, UNIX_EPOCH};

use stormglass_kernel::internal::{Dated, DatedFile};
use stormglass_kernel::{Packet, Segment};
use stormglass_machine::{NodeId, Time};

use super::certificates;
use super::zones::Zone;
use crate::Program;

/// A node that opens more zones than this only lists them.
const MOST_ZONES: usize = 8;
/// A node that opens more certificates of one folder than this only loads a store of trusted roots.
const MOST_CERTIFICATES: usize = 8;
/// The first bytes of a handshake record of TLS.
const HANDSHAKE: [u8; 2] = [22, 3];
/// The beginning of 2200, after which no run starts.
pub(super) const LATEST: i64 = 7_258_118_400;

/// The zones and certificates that programs have opened.
#[derive(Default)]
pub(crate) struct Dates {
    files: BTreeMap<NodeId, BTreeSet<DatedFile>>,
    /// The nodes that have taken part in a handshake of TLS.
    with_handshakes: BTreeSet<NodeId>,
}

impl Dates {
    /// Takes the files that a program has noted.
    pub(crate) fn collect<Q: 'static, A: 'static>(&mut self, program: &Program<Q, A>) {
        let files = program.inspection.dated_files.take().unwrap_or_default();
        if !files.is_empty() {
            self.files.entry(program.node()).or_default().extend(files);
        }
    }

    /// Notes both nodes of a packet that begins with a handshake.
    pub(crate) fn note_packet(&mut self, nodes: [NodeId; 2], packet: &Packet) {
        if matches!(&packet.segment, Segment::Data { bytes, .. } if bytes.starts_with(&HANDSHAKE)) {
            self.with_handshakes.extend(nodes);
        }
    }

    /// The zones in use other than UTC, by their names.
    pub(super) fn zones(&self, from: i64) -> BTreeMap<&str, Zone> {
        let mut zones = BTreeMap::new();
        for files in self.files.values() {
            let own = Vec::from_iter(files.iter().filter_map(|DatedFile { path, content }| {
                let Dated::Zone(bytes) = content else { return None };
                let name = path.rsplit_once("zoneinfo/").map_or(&**path, |(_, name)| name);
                Some((name, Zone::read(bytes, from).filter(|zone| !zone.is_utc())?))
            }));
            if own.len() <= MOST_ZONES {
                zones.extend(own);
            }
        }
        zones
    }

    /// Each file of certificates that one of these nodes has chosen, with the validities of those.
    pub(super) fn certificates(
        &self,
        counts: impl Fn(&NodeId) -> bool,
    ) -> BTreeMap<&str, Vec<Range<i64>>> {
        let mut folders = BTreeMap::<_, Vec<_>>::new();
        for (node, files) in self.files.iter().filter(|(node, _)| counts(node)) {
            for DatedFile { path, content } in files {
                let Dated::Certificates(text) = content else { continue };
                folders.entry((node, Path::new(path).parent())).or_default().push((&**path, text));
            }
        }
        let chosen = folders.into_values().filter(|files| files.len() <= MOST_CERTIFICATES);
        chosen
            .flatten()
            .map(|(path, text)| (path, certificates::validities(text).collect()))
            .collect()
    }

    /// A sentence for each file that has a certificate of the future, or only expired ones. Unless they may explain a
    /// failure, only the certificates of nodes that use TLS count.
    pub(super) fn invalid_certificates(&self, now: i64, has_failed: bool) -> Vec<String> {
        let hint = |(path, all): (&str, Vec<Range<i64>>)| {
            let (begin, end) =
                (all.iter().map(|it| it.start).max()?, all.iter().map(|it| it.end).max()?);
            let (problem, time) = match now {
                _ if now < begin => ("is not valid before", begin),
                _ if now >= end => ("has expired on", end),
                _ => return None,
            };
            let (time, now) = (in_words(time), in_words(now));
            // Clocks may be behind.
            let date = in_words(begin + 3_600);
            Some(format!(
                "the certificate in {path} {problem} {time}, but the date of the run is {now} (set `start_date` to {date})"
            ))
        };
        let may_use = |node: &NodeId| has_failed || self.with_handshakes.contains(node);
        self.certificates(may_use).into_iter().filter_map(hint).collect()
    }
}

pub(super) fn unix_time(time: Time) -> i64 {
    time.since(Time::ZERO).as_secs() as i64
}

fn in_words(time: i64) -> String {
    let since_epoch = Duration::from_secs(time.clamp(0, LATEST) as u64);
    humantime::format_rfc3339(UNIX_EPOCH + since_epoch).to_string()
}

/// Further lines of an error, with the invalid certificates that a program has noted.
pub(crate) fn invalid_certificates<Q: 'static, A: 'static>(program: &mut Program<Q, A>) -> String {
    let Some(running) = &mut program.running else { return String::new() };
    let ([_, wall], mut dates) = (running.kernel().clocks(), Dates::default());
    dates.collect(program);
    let hints = dates.invalid_certificates(wall.as_secs() as i64, true);
    hints.iter().flat_map(|hint| ["\nNote that ", hint, "."]).collect()
}
