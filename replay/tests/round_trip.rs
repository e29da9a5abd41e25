//! Writing, reading and converting a log does not change it.

use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};
use std::time::Duration;

use proptest::collection::{btree_set, vec};
use proptest::prelude::*;
use serde::{Deserialize, Serialize};
use stormglass_machine::{Kind, NodeId};
use stormglass_replay::{Expected, FORMAT, Log, LogError, RawLog, write};
use stormglass_simulator::{
    Breakage, Broken, ClientLink, ClockStep, Clog, Crash, Cut, Degraded, Deviation,
    FailedWriteBack, FailingFlush, Fate, FullDisk, GrayFailure, Impaired, KnownFailure, LateTimer,
    LostFlush, MAX_DRIFT_PPM, MessageFault, MisdirectedWrite, Pause, Plane, Property, ReadError,
    ReplacedDisk, RottenRecord, Scenario, Shape, Signature, SiteFires, SlowDisk, SlowFlush,
    SlowLink, Throttle, TornRecord, Tuned, Upgrade, Way, WrongClock,
};

use crate::common::{Stateless, empty_log};

/// Requests of all shapes that serde supports.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Kind, Serialize, Deserialize)]
enum Request {
    Nothing,
    Number(u64),
    Pair(i64, Option<char>),
    Fields { text: String, bytes: Vec<u8>, nested: Box<Option<Request>> },
}

struct Idles;

const FEWEST: u32 = 2;
const MOST: u32 = 9;

impl Scenario for Idles {
    type Machine = Stateless<Request>;
    type Ghost = ();

    fn name(&self) -> &str {
        "idles"
    }

    fn nodes(&self) -> RangeInclusive<u32> {
        FEWEST..=MOST
    }

    fn machine(&self, _: NodeId, _: u32) -> Self::Machine {
        Stateless(|_| {})
    }

    fn properties(&self) -> Vec<Property<Self>> {
        Vec::new()
    }
}

/// A duration of up to a year.
fn span() -> impl Strategy<Value = Duration> {
    let year = 365 * 24 * 3600 * 1_000_000_000_u64;
    let odd = prop_oneof![Just(0), Just(1), Just(year), 0..1_000_000_000_u64, 0..=year];
    odd.prop_map(Duration::from_nanos)
}

fn node() -> impl Strategy<Value = NodeId> {
    (0..MOST).prop_map(NodeId)
}

fn nodes() -> impl Strategy<Value = Vec<NodeId>> {
    btree_set(node(), 1..5).prop_map(|nodes| nodes.into_iter().collect())
}

fn request() -> impl Strategy<Value = Request> {
    let leaf = prop_oneof![
        Just(Request::Nothing),
        any::<u64>().prop_map(Request::Number),
        any::<(i64, Option<char>)>().prop_map(|(number, letter)| Request::Pair(number, letter)),
    ];
    leaf.prop_recursive(3, 3, 1, |inner| {
        let inner = prop::option::of(inner).prop_map(Box::new);
        (any::<String>(), any::<Vec<u8>>(), inner)
            .prop_map(|(text, bytes, nested)| Request::Fields { text, bytes, nested })
    })
}

fn fate() -> impl Strategy<Value = Fate> {
    prop_oneof![
        Just(Fate::Dull),
        Just(Fate::Dropped),
        span().prop_map(|by| Fate::Delayed { by }),
        span().prop_map(|by| Fate::Duplicated { by }),
        any::<u64>().prop_map(|value| Fate::Corrupted { value }),
    ]
}

fn shape() -> impl Strategy<Value = Shape> {
    prop_oneof![
        nodes().prop_map(Shape::Split),
        nodes().prop_map(Shape::Mute),
        nodes().prop_map(Shape::Deaf),
        (nodes(), node()).prop_map(|(side, bridge)| Shape::Bridge { side, bridge }),
        Just(Shape::Ring),
        btree_set((node(), node()), 0..6)
            .prop_map(|links| Shape::Links(links.into_iter().collect())),
        node().prop_map(|hub| Shape::Star { hub }),
    ]
}

/// One of each fault of links.
fn impaired() -> impl Strategy<Value = Vec<Deviation<Request>>> {
    let values = (shape(), span(), span(), span(), any::<[String; 2]>());
    values.prop_map(|(shape, at, lasts, delay, [one, other])| {
        let cut = Cut { shape: shape.clone(), at, lasts };
        let clog = Clog { shape: shape.clone(), at, lasts };
        let plane = |name: String, is| Deviation::Plane(Plane { plane: name.into(), is });
        vec![
            plane(one, Impaired::Cut(cut.clone())),
            plane(other, Impaired::Clogged(clog.clone())),
            Deviation::Cut(cut),
            Deviation::Clog(clog),
            Deviation::Throttle(Throttle { shape: shape.clone(), at, lasts, every: delay }),
            Deviation::SlowLink(SlowLink { shape, at, lasts, by: delay }),
        ]
    })
}

fn client_link() -> impl Strategy<Value = Deviation<Request>> {
    let fate = prop_oneof![Just(Fate::Dropped), span().prop_map(|by| Fate::Delayed { by })];
    let way = prop_oneof![Just(Way::Request), Just(Way::Answer)];
    (any::<[u32; 3]>(), way, fate).prop_map(|([client, nth, attempt], way, fate)| {
        Deviation::ClientLink(ClientLink { client, nth, attempt, way, fate })
    })
}

/// One of each fault of disks, and permissions to destroy any data and to continue after that.
fn faults_of_disks() -> impl Strategy<Value = Vec<Deviation<Request>>> {
    let named = (node(), any::<u32>(), any::<u32>(), 0..=1_000_u32);
    let timed = (node(), span(), span(), span());
    (named, timed).prop_map(|((node, nth, other, times), (at_node, at, lasts, slow))| {
        vec![
            Deviation::FailingFlush(FailingFlush { node, nth, times, lose: other }),
            Deviation::LostFlush(LostFlush { node, nth }),
            Deviation::TornRecord(TornRecord { node, nth }),
            Deviation::RottenRecord(RottenRecord { node, nth }),
            Deviation::MisdirectedWrite(MisdirectedWrite { node, nth, back: other }),
            Deviation::FullDisk(FullDisk { node: at_node, at, lasts }),
            Deviation::SlowDisk(SlowDisk { node: at_node, at, lasts, slow }),
            Deviation::ReplacedDisk(ReplacedDisk { node: at_node, at, down: lasts }),
            Deviation::FailedWriteBack(FailedWriteBack { node, nth, times }),
            Deviation::ReadError(ReadError { node, nth }),
            Deviation::Beyond,
            Deviation::KnownFailure(KnownFailure(Signature {
                property: "durable".into(),
                cause: nth.to_string(),
            })),
        ]
    })
}

/// One of each fault that outlasts the fault phase.
fn lasting() -> impl Strategy<Value = Vec<Deviation<Request>>> {
    let how = prop_oneof![Just(Breakage::Down), Just(Breakage::CutOff)];
    let broken = (nodes(), how).prop_map(|(nodes, how)| Broken { nodes, how });
    (broken, node(), btree_set(node(), 0..6), span()).prop_map(|(broken, node, others, by)| {
        let others = others.into_iter().filter(|other| *other != node);
        let links: Vec<_> = others.map(|other| (node, other)).collect();
        let degraded = [
            Degraded::CutLinks(links.clone()),
            Degraded::SlowLinks { links, by },
            Degraded::FullDisk,
            Degraded::SlowDisk { by },
        ];
        let gray = degraded.map(|degraded| GrayFailure { node, degraded });
        let gray = gray.into_iter().map(Deviation::GrayFailure);
        gray.chain([Deviation::Broken(broken)]).collect()
    })
}

/// One of each other deviation, except for the number of nodes, which may occur only once.
fn one_of_each() -> impl Strategy<Value = Vec<Deviation<Request>>> {
    let year = 365 * 24 * 3600 * 1_000_000_000_i64;
    let named = (node(), node(), any::<String>(), any::<[u32; 2]>());
    let timed = (span(), span(), -year..=year, -MAX_DRIFT_PPM..=MAX_DRIFT_PPM);
    let others = (request(), fate(), nodes(), any::<Option<u32>>(), any::<u64>());
    (named, timed, others).prop_map(|(named, timed, others)| {
        let (node, to, name, [nth, other]) = named;
        let (at, lasts, ahead_ns, drift_ppm) = timed;
        let (request, fate, nodes, after_effects, value) = others;
        vec![
            Deviation::Request { client: other, nth, at, node, request },
            Deviation::Message(MessageFault { from: node, to, kind: name.clone(), nth, fate }),
            Deviation::Timer(LateTimer { node, kind: name.clone(), nth, late: lasts }),
            Deviation::Flush(SlowFlush { node, nth, slow: lasts }),
            Deviation::Crash(Crash { nodes, at, after_effects, down: lasts, lose: other }),
            Deviation::Pause(Pause { node, at, lasts }),
            Deviation::Clock(WrongClock { node, ahead_ns, drift_ppm }),
            Deviation::ClockStep(ClockStep { node, at, ahead_ns }),
            Deviation::Knob(Tuned { name: name.clone(), value }),
            Deviation::Site(SiteFires { node, site: name.clone(), nth }),
            Deviation::Upgrade(Upgrade { node, at, version: name, down: lasts }),
        ]
    })
}

fn deviations() -> impl Strategy<Value = Vec<Deviation<Request>>> {
    let round = (one_of_each(), impaired(), client_link())
        .prop_map(|(others, impaired, link)| [others, impaired, vec![link]].concat());
    (vec(round, 1..4), faults_of_disks(), lasting()).prop_map(|(rounds, of_disks, lasting)| {
        [rounds.concat(), of_disks, vec![Deviation::Nodes { count: MOST }], lasting].concat()
    })
}

fn log() -> impl Strategy<Value = Log<Request>> {
    let expected =
        (any::<[String; 3]>(), any::<u64>(), any::<u64>()).prop_map(|(texts, event, chain)| {
            let [property, cause, detail] = texts;
            Expected { property, cause, detail, event, chain }
        });
    let texts = (any::<Option<String>>(), any::<String>(), any::<Vec<String>>());
    (texts, any::<u64>(), expected, deviations().prop_shuffle()).prop_map(
        |((planted, made_by, story), seed, expected, deviations)| Log {
            format: FORMAT,
            scenario: "idles".to_owned(),
            planted: planted.map(|bug| bug.chars().take(50).collect()),
            seed,
            made_by,
            expected,
            deviations,
            context: None,
            story,
        },
    )
}

fn read(path: &Path) -> Result<Log<Request>, LogError> {
    RawLog::open(path)?.read(&Idles)
}

fn bytes(path: &Path) -> Vec<u8> {
    std::fs::read(path).expect("it was written")
}

proptest! {
    #[test]
    #[ignore = "slow"]
    fn both_forms_and_all_conversions_preserve_a_log(log in log()) {
        let folder = tempfile::tempdir().expect("there is room for a folder");
        let file = |name: &str| -> PathBuf { folder.path().join(name) };
        let (json, compact) = (file("a.json"), file("a.bin"));
        for path in [&json, &compact] {
            write(path, &log).expect("it can be written");
            prop_assert_eq!(&read(path).expect("it can be read"), &log);
        }
        // A converted log equals one that was written in that form directly.
        let converted = [(&json, file("b.bin"), &compact), (&compact, file("b.json"), &json)];
        for (from, to, direct) in converted {
            write(&to, &read(from).expect("it can be read")).expect("it can be written");
            prop_assert_eq!(bytes(&to), bytes(direct));
        }
    }
}

proptest! {
    // Each log is read a dozen times.
    #![proptest_config(ProptestConfig::with_cases(16))]

    #[test]
    #[ignore = "slow"]
    fn a_log_is_read_in_all_encodings_and_with_sorted_keys(log in log()) {
        let folder = tempfile::tempdir().expect("there is room for a folder");
        let path = folder.path().join("a.json");
        write(&path, &log).expect("it can be written");
        // This type sorts the keys.
        let mut sorted: serde_json::Value = serde_json::from_slice(&bytes(&path)).expect("JSON");
        for format in [1, FORMAT] {
            sorted["format"] = format.into();
            let text = sorted.to_string();
            let utf_16 = |mark: &[u8], unit: fn(u16) -> [u8; 2]| {
                mark.iter().copied().chain(text.encode_utf16().flat_map(unit)).collect()
            };
            let saved: [Vec<u8>; 6] = [
                text.clone().into_bytes(),
                format!("\u{feff}{text}").into_bytes(),
                utf_16(&[0xff, 0xfe], u16::to_le_bytes),
                utf_16(&[0xfe, 0xff], u16::to_be_bytes),
                utf_16(&[], u16::to_le_bytes),
                utf_16(&[], u16::to_be_bytes),
            ];
            for bytes in saved {
                let read = RawLog::parse(path.clone(), bytes).and_then(|raw| raw.read(&Idles));
                prop_assert_eq!(&read.expect("it can be read"), &log);
            }
        }
    }
}

/// A small log, in its compact form.
fn compact(planted: &str) -> Vec<u8> {
    let folder = tempfile::tempdir().expect("there is room for a folder");
    let path = folder.path().join("a.bin");
    let log = Log::<Request> { planted: Some(planted.to_owned()), ..empty_log() };
    write(&path, &log).expect("it can be written");
    bytes(&path)
}

#[test]
fn a_compact_log_whose_head_differs_from_its_body_is_refused() {
    let (left, right) = (compact("left"), compact("also"));
    assert_eq!(left.len(), right.len());
    let head = left.windows(4).position(|four| four == b"left").expect("the head names it") + 4;
    let read = |bytes| RawLog::parse("a.bin".into(), bytes)?.read(&Idles);
    assert!(read(left.clone()).is_ok());
    let error = read([&left[..head], &right[head..]].concat()).expect_err("they differ");
    assert!(error.to_string().contains("different scenarios or bugs"), "{error}");
}
