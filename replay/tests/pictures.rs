//! Stories and pictures of a run with all kinds of faults, from a log with hostile text.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_machine::{Env, Input, Kind, Machine, NodeId, Time};
use stormglass_replay::{
    Form, LogOf, Picture, RawLog, StoredStory, Story, Verdict, log_of, misleads, replay, write,
};
use stormglass_simulator::{
    ClientLink, Clients, ClockStep, Clog, Crash, Cut, Deviation, Fate, FullDisk, LateTimer,
    MessageFault, Pause, Plain, Reply, Settings, Shape, SlowFlush, Way, World, WrongClock, ensure,
};

use crate::common::Stateless;

#[derive(Clone, Debug, PartialEq, Eq, Hash, Kind, Serialize, Deserialize)]
struct Said(String);

#[derive(Clone, Debug, Hash, Kind)]
enum Message {
    Say(String),
    Heard,
    Beat(u64),
}

/// Repeats requests to all nodes.
#[derive(Debug, Default)]
struct Parrot {
    heard: Vec<String>,
    beats: u64,
}

impl Machine for Parrot {
    type Message = Message;
    type Request = Said;
    type Response = usize;
    type Timer = &'static str;
    type Record = String;

    fn restore(&mut self, record: String) {
        self.heard.push(record);
    }

    fn state(&self) -> &'static str {
        if self.heard.is_empty() { "Silent" } else { "Talking" }
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        let next = NodeId((env.node().0 + 1) % NODES);
        match input {
            Input::Start => env.set_timer("Beat", BEAT),
            Input::Timer(_) => {
                self.beats += 1;
                env.send(next, Message::Beat(self.beats));
                env.set_timer("Beat", BEAT);
            }
            Input::Request { id, request: Said(text) } => {
                self.heard.push(text.clone());
                env.persist(text.clone());
                let own = env.node();
                for node in (0..NODES).map(NodeId).filter(|node| *node != own) {
                    env.send(node, Message::Say(text.clone()));
                }
                env.respond(id, self.heard.len());
            }
            Input::Message { from, message: Message::Say(text) } => {
                self.heard.push(text);
                env.send(from, Message::Heard);
            }
            Input::Message { .. } => {}
        }
    }
}

const NODES: u32 = 3;
const BEAT: Duration = Duration::from_millis(100);

/// Hostile text: markup, the end of a script, and a character that reverses the line.
const EVIL: &str = "</script><img src=x onerror=alert(1)>\u{202e}]]>--><!--";

fn parrots() -> Plain<Parrot> {
    let clients = Clients::new(|_, _| Reply::Done).repeat(|_| true);
    Plain::new("parrots", NODES, |_| Parrot::default())
        .clients(2, clients)
        .settings(Settings {
            flush: Duration::from_millis(2),
            storm: Duration::from_secs(2),
            calm: Duration::from_secs(1),
            ..Settings::default()
        })
        // A description may contain untrusted text.
        .describe(|parrot| format!("heard {}, beats {}", parrot.heard.join("|"), parrot.beats))
        .always("nobody beats eight times", |world, node| {
            ensure(world.machine(node).beats < 8, || format!("node {node} beats\n{EVIL}"))
        })
}

fn millis(millis: u64) -> Duration {
    Duration::from_millis(millis)
}

fn asks(client: u32, nth: u32, at: u64, node: u32) -> Deviation<Said> {
    let request = Said(EVIL.to_owned());
    Deviation::Request { client, nth, at: millis(at), node: NodeId(node), request }
}

fn message(from: u32, kind: &str, nth: u32, fate: Fate) -> Deviation<Said> {
    let (from, to) = (NodeId(from), NodeId((from + 1) % NODES));
    Deviation::Message(MessageFault { from, to, kind: kind.to_owned(), nth, fate })
}

fn deviations() -> Vec<Deviation<Said>> {
    let shape = || Shape::Split(vec![NodeId(2)]);
    let crash = |node, at, down, after_effects| {
        let nodes = vec![NodeId(node)];
        let (at, down) = (millis(at), millis(down));
        Deviation::Crash(Crash { nodes, at, after_effects, down, lose: 1 })
    };
    vec![
        asks(0, 0, 5, 0),
        asks(1, 0, 150, 1),
        asks(0, 1, 210, 0),
        message(0, "Beat", 0, Fate::Dropped),
        message(0, "Beat", 1, Fate::Delayed { by: millis(130) }),
        message(1, "Beat", 2, Fate::Duplicated { by: millis(30) }),
        message(1, "Beat", 1, Fate::Corrupted { value: 1 }),
        Deviation::Timer(LateTimer {
            node: NodeId(1),
            kind: "Beat".to_owned(),
            nth: 2,
            late: millis(20),
        }),
        Deviation::Flush(SlowFlush { node: NodeId(0), nth: 0, slow: millis(15) }),
        crash(2, 95, 60, None),
        crash(1, 600, 20, Some(1)),
        Deviation::Pause(Pause { node: NodeId(0), at: millis(310), lasts: millis(60) }),
        Deviation::Cut(Cut { shape: shape(), at: millis(400), lasts: millis(120) }),
        Deviation::Clog(Clog { shape: shape(), at: millis(500), lasts: millis(70) }),
        Deviation::Clock(WrongClock { node: NodeId(2), ahead_ns: -5_000_000, drift_ppm: 40 }),
        Deviation::ClockStep(ClockStep { node: NodeId(2), at: millis(700), ahead_ns: 9_000_000 }),
        Deviation::FullDisk(FullDisk { node: NodeId(0), at: millis(640), lasts: millis(90) }),
        Deviation::ClientLink(ClientLink {
            client: 1,
            nth: 0,
            attempt: 0,
            way: Way::Answer,
            fate: Fate::Dropped,
        }),
    ]
}

fn log() -> LogOf<Plain<Parrot>> {
    log_of(&parrots(), 0, deviations()).expect("it fails")
}

#[test]
fn hostile_text_in_a_log_is_escaped() {
    let log = LogOf::<Plain<Parrot>> { planted: Some(EVIL.to_owned()), ..log() };
    let picture = Picture::of(&parrots(), &log);
    let (html, svg) = (picture.html(), picture.svg());
    for text in [&html, &svg] {
        assert!(text.contains("&lt;/script&gt;"), "it tells what was asked");
        assert!(!text.contains("<img"));
        assert_eq!(text.chars().find(|letter| misleads(*letter) && *letter != '\n'), None);
    }
    // There are three script elements, two with data and the script, and none ends early.
    assert_eq!(html.matches("</script").count(), 3);
    assert_eq!(html.matches("<script").count(), 3);
    assert_eq!(html.matches("<!--").count(), 0);
    assert_eq!(svg.matches("<script").count(), 0);
    for line in &log.story {
        assert_eq!(line.chars().find(|letter| misleads(*letter)), None, "{line}");
    }
}

#[test]
fn the_story_in_a_log_is_read_without_its_scenario() {
    let folder = tempfile::tempdir().expect("there is room for a folder");
    let stored = |name: &str, log: &LogOf<Plain<Parrot>>| {
        let path = folder.path().join(name);
        write(&path, log).expect("it can be written");
        StoredStory::read(&RawLog::open(&path).expect("it has a head"))
    };
    let log = LogOf::<Plain<Parrot>> { planted: Some(EVIL.to_owned()), ..log() };
    let story = stored("log.json", &log).expect("it is a log");
    assert_eq!(story.lines(), log.story);
    let page = story.html();
    assert!(page.contains("&lt;/script&gt;") && page.contains("nobody beats eight times"));
    assert!(!page.contains("<script") && !page.contains("<img"));
    assert_eq!(page.chars().find(|letter| misleads(*letter) && *letter != '\n'), None);

    // A compact log does not say where a request ends.
    let refused = stored("log.bin", &log).expect_err("it has requests").to_string();
    assert!(refused.contains("log.bin") && refused.contains(".json"), "{refused}");
    let without = LogOf::<Plain<Parrot>> { deviations: Vec::new(), context: None, ..log.clone() };
    assert_eq!(stored("without.bin", &without).expect("it is a log").lines(), log.story);
}

#[test]
fn all_faults_are_drawn() {
    let log = log();
    let picture = Picture::of(&parrots(), &log);
    assert_eq!(picture.verdict(), Verdict::Exact);
    assert_eq!(replay(&parrots(), &log).unmatched, [0; 0], "all of it happens");
    let svg = picture.svg();
    let fates = ["ontime", "late", "doubled", "corrupt", "lost", "cutoff", "missed", "underway"];
    for fate in fates {
        assert!(svg.contains(&format!("class=\"arrow {fate}")), "{fate}\n{}", log.story.join("\n"));
    }
    for lasting in ["down", "paused", "flushing", "disk", "clock"] {
        assert!(svg.contains(&format!("class=\"span {lasting}\"")), "{lasting}");
    }
    for network in ["cut", "clogged"] {
        assert!(svg.contains(&format!("class=\"network {network}\"")), "{network}");
    }
    for lane in ["client 0", "client 1", "node 0", "node 1", "node 2"] {
        assert!(svg.contains(&format!(">{lane}</text>")), "{lane}");
    }
    assert_eq!((svg.clone(), picture.html()), {
        let again = Picture::of(&parrots(), &log);
        (again.svg(), again.html())
    });
}

/// The text between these two.
fn between<'t>(text: &'t str, begin: &str, end: &str) -> &'t str {
    let (_, rest) = text.split_once(begin).expect("it begins");
    rest.split_once(end).expect("it ends").0
}

/// The arrows of a picture: the number of the first entry, and the title.
fn arrows(svg: &str) -> Vec<(&str, &str)> {
    let arrows = svg.split("<g class=\"arrow ").skip(1);
    // Arrows of the legend have no entries.
    arrows
        .filter(|arrow| arrow.contains("data-from="))
        .map(|arrow| (between(arrow, "data-from=\"", "\""), between(arrow, "<title>", "</title>")))
        .collect()
}

#[test]
fn an_answer_in_flight_at_the_end_is_not_a_missed_one() {
    let far = Clients::new(|_, _| Reply::Done).latency(millis(300));
    let scenario = parrots().clients(2, far);
    let down = Crash {
        nodes: vec![NodeId(2)],
        at: millis(95),
        after_effects: None,
        down: millis(500),
        lose: 0,
    };
    let deviations = vec![asks(0, 0, 400, 0), asks(1, 0, 90, 2), Deviation::Crash(down)];
    let log = log_of(&scenario, 0, deviations).expect("it fails");
    let svg = Picture::of(&scenario, &log).svg();
    let titles = arrows(&svg).into_iter().map(|(_, title)| title);
    let mut fates: Vec<_> = titles.filter(|title| title.starts_with(['1', 'r'])).collect();
    fates.sort_unstable();
    let expected = ["1 is still in flight", "request {…} arrives", "request {…} is not received"];
    assert_eq!(fates, expected);
}

/// Parrots whose run fails at its end.
fn ending_after(storm: Duration, latency: Duration) -> Plain<Parrot> {
    Plain::new("parrots", NODES, |_| Parrot::default())
        .settings(Settings { latency, storm, calm: Duration::ZERO, ..Settings::default() })
        .finally("it ends", |world| ensure(world.now() < Time::ZERO, || "it has ended"))
}

/// The page of a run of `storm` milliseconds.
fn page(storm: u64, latency: u64, deviations: Vec<Deviation<Said>>) -> String {
    let scenario = ending_after(millis(storm), millis(latency));
    let log = log_of(&scenario, 0, deviations).expect("it fails");
    Picture::of(&scenario, &log).html()
}

#[test]
fn a_lost_message_is_an_arrow_even_if_the_step_that_sent_it_is_not_drawn() {
    // There are five entries every tenth of a second: the steps, and the messages that are cut off.
    // So the last part that is drawn, which has twelve entries, begins with such a message.
    let links = vec![(NodeId(0), NodeId(1)), (NodeId(1), NodeId(2))];
    let cut = Cut { shape: Shape::Links(links), at: Duration::ZERO, lasts: millis(3_999) };
    let page = page(4_000, 5_000, vec![Deviation::Cut(cut)]);
    let steps = between(&page, "id=\"steps\">", "</script>");
    let steps: Vec<serde_json::Value> = serde_json::from_str(steps).expect("it is JSON");
    let is_cut_off =
        |step: &&serde_json::Value| step["given"].as_str().expect("a text").ends_with("is cut off");
    let drawn = arrows(&page);
    let mut without_step = 0;
    for step in steps.iter().filter(is_cut_off) {
        let sent = &step["cause"][0];
        assert!(drawn.contains(&(&sent.to_string(), "Beat is cut off")), "{step}: {drawn:?}");
        without_step += usize::from(!steps.iter().any(|step| step["number"] == *sent));
    }
    assert!(without_step > 0, "no such message was tested");
}

#[test]
fn a_page_with_too_many_arrows_first_shows_the_causal_chain_only() {
    let begins = |latency| {
        let page = page(1_400, latency, vec![asks(0, 0, 5, 0)]);
        ["<body class=\"", "id=\"show-chain\" aria-pressed=\""]
            .map(|begin| between(&page, begin, "\"").to_owned())
    };
    assert_eq!(begins(10), ["", "false"]);
    assert_eq!(begins(1_500), ["only-chain", "true"]);
}

#[test]
fn the_whole_description_of_a_violation_is_above_the_picture() {
    let scenario = parrots().always("nobody starts", |_, _| {
        let words: Vec<_> = (0..80).map(|number| format!("word{number}")).collect();
        ensure(false, || words.join(" "))
    });
    let svg = Picture::of(&scenario, &log_of(&scenario, 0, Vec::new()).expect("it fails")).svg();
    let lines = svg.split("<text class=\"seen\"").skip(1).map(|line| between(line, ">", "</text>"));
    let words = lines.flat_map(str::split_whitespace).count();
    assert_eq!(words, 80);
}

/// The numbers and sentences of the listed entries.
fn numbered(story: &[String]) -> Vec<(usize, String)> {
    let mut told: Vec<(usize, String)> = Vec::new();
    for line in story.iter().take_while(|line| !line.is_empty()) {
        let number = line.get(15..).and_then(|rest| rest.split_whitespace().next());
        let begins = line.get(..14).is_some_and(|time| time.trim_end().ends_with('s'));
        match number.and_then(|number| number.parse().ok()).filter(|_| begins) {
            Some(number) => told.push((number, line[19..].trim().to_owned())),
            None if !begins && !told.is_empty() => {
                let (_, last) = told.last_mut().expect("there is one");
                last.push(' ');
                last.push_str(line.trim());
            }
            None => {}
        }
    }
    told
}

#[test]
fn the_cause_of_a_received_message_is_the_step_that_sent_it() {
    let scenario = parrots();
    let deviations = deviations();
    let mut story = Story::new(&scenario, &deviations);
    let outcome =
        World::new(&scenario).replay_watched(0, &deviations, u64::MAX, &mut story).outcome;
    let form = Form { full: true, ..Form::default() };
    let lines = story.render_in(outcome.failure.as_ref(), outcome.time, form);
    let told = numbered(&lines);
    let mut heard = 0;
    for (_, sentence) in &told {
        // "node 1 [Silent] receives from 0: Beat(3) (sent in 17)"
        let Some((_, rest)) = sentence.split_once(" receives from ") else { continue };
        let (from, rest) = rest.split_once(": ").expect("it says what");
        let (_, cause) = rest.split_once("(sent in ").expect("it says where it was sent");
        let cause: usize = cause.split(')').next().expect("it ends").parse().expect("a number");
        let Some((_, sent)) = told.iter().find(|(number, _)| *number == cause) else { continue };
        assert!(sent.starts_with(&format!("node {from} ")), "{sentence}\n{sent}");
        if let Some(beat) = rest.split_whitespace().next().filter(|word| word.starts_with("Beat")) {
            assert!(sent.contains(&format!("sends {beat} to ")), "{sentence}\n{sent}");
        }
        heard += 1;
    }
    assert!(heard > 3, "{}", lines.join("\n"));
}

#[test]
fn a_story_ends_with_the_final_states_and_the_causal_chain() {
    let timeline = replay(&parrots(), &log()).timeline;
    let story = timeline.story(Form { full: true, ..Form::default() });
    let after =
        story.iter().position(|line| line == "  final states:").expect("it tells of the nodes");
    assert!(story[after + 1].starts_with("    node 0  Talking  heard "), "{}", story[after + 1]);
    let chain = story.iter().position(|line| line == "  causal chain:");
    let chain = &story[chain.expect("it tells of the chain") + 1..];
    let first = chain.iter().take_while(|line| !line.contains("VIOLATED")).count();
    let path = chain[..=first].join(" ");
    assert!(path.contains(" starts") && path.contains("timer \"Beat\" → VIOLATED"), "{path}");
    assert!(chain.iter().any(|line| line.contains("Beat from 0 to 1 is lost")), "{chain:#?}");
}

#[test]
fn a_story_has_the_wanted_width_and_prints_long_values_on_demand() {
    let log = log();
    let timeline = replay(&parrots(), &log).timeline;
    assert_eq!(timeline.story(Form::default()), log.story);
    let widest = |width| {
        let story = timeline.story(Form { width, full: false });
        let steps = story.iter().take_while(|line| !line.contains("VIOLATED"));
        steps.map(|line| line.chars().count()).max().expect("there are steps")
    };
    assert!((70..=84).contains(&widest(80)), "{}", widest(80));
    assert!((180..=204).contains(&widest(200)), "{}", widest(200));
    let answers = |full| timeline.story(Form { width: 10_000, full }).join("\n");
    let whole = "sends Say(\"</script><img src=x onerror=alert(1)>\\u{202e}]]>--><!--\") to 1";
    assert_eq!([false, true].map(|full| answers(full).contains(whole)), [false, true]);
}

#[test]
fn a_log_with_another_wording_of_its_story_is_exact() {
    let log = LogOf::<Plain<Parrot>> { story: vec!["Once upon a time.".to_owned()], ..log() };
    let compared = replay(&parrots(), &log);
    assert_eq!(compared.verdict, Verdict::Exact);
    assert_eq!(compared.first_difference, None);
}

#[test]
#[ignore = "slow"]
fn stories_and_pages_of_long_runs_are_shortened() {
    let scenario = ending_after(Duration::from_secs(2_000), Settings::default().latency);
    let log = log_of(&scenario, 0, Vec::new()).expect("it fails");
    assert!(log.expected.event > 100_000);
    assert!(log.story.len() < 3_000, "{} lines", log.story.len());
    let html = Picture::of(&scenario, &log).html();
    assert!(html.contains("This is a part of the run: "));
    assert!(html.len() < 4_000_000, "{} bytes", html.len());
}

#[test]
fn a_message_to_a_missing_node_is_described_and_drawn_at_any_latency() {
    for latency in [Duration::ZERO, millis(10)] {
        let scenario =
            Plain::new("lost", NODES, |_| Stateless::<()>(|env| env.send(NodeId(7), ())))
                .settings(Settings { latency, ..Settings::default() });
        let log = log_of(&scenario, 0, Vec::new()).expect("it fails");
        assert!(log.story.iter().any(|line| line.contains("to node 7")), "{:?}", log.story);
        assert!(Picture::of(&scenario, &log).svg().contains("() is still in flight"));
    }
}
