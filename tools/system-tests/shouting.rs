//! Scenarios whose texts have line breaks, escape sequences and commands of CI servers. `FORGED` follows each
//! line break, except those of a violation's detail.

use stormglass_campaign::Registry;
use stormglass_machine::{Env, Input, Kind, Machine, NodeId};
use stormglass_simulator::{Plain, Violation};

const TEXT: &str = "::error::a \u{1b}[31m ##[error]b\r\nFORGED\n::error::c";

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Shout;

impl Kind for Shout {
    fn kind(&self) -> &'static str {
        TEXT
    }
}

#[derive(Default)]
struct Crier {
    has_heard: bool,
}

impl Machine for Crier {
    type Message = Shout;
    type Request = u64;
    type Response = ();
    type Timer = ();
    type Record = ();

    fn restore(&mut self, (): ()) {}

    fn state(&self) -> &'static str {
        if self.has_heard { TEXT } else { "Quiet" }
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        match input {
            Input::Request { .. } => env.send(NodeId(1 - env.node().0), Shout),
            Input::Message { .. } => self.has_heard = true,
            Input::Start | Input::Timer(()) => {}
        }
    }
}

fn violation() -> Violation {
    // Wherever a line is wrapped, the next one begins with a command.
    Violation::new(format!("{}\n::error::d\u{1b}[0m", "::error::e ".repeat(30)))
}

fn criers<const HAS_CAUSE: bool>(name: &'static str, property: &'static str) -> Plain<Crier> {
    Plain::new(name, 2, |_| Crier::default())
        .ask(2, |rng| rng.below(10))
        .describe(|_| TEXT.repeat(5))
        .sometimes("::error::f\nFORGED", |_, _| false)
        .always(property, |world, node| match world.machine(node).has_heard {
            true => Err(violation().because(if HAS_CAUSE { TEXT } else { "" })),
            false => Ok(()),
        })
}

pub fn add_to(registry: Registry) -> Registry {
    registry
        .with(TEXT, TEXT, || criers::<true>(TEXT, TEXT))
        .with("Выборы", "", || criers::<false>("Выборы", "один лидер"))
        .with("日誌", "", || criers::<false>("日誌", "長".repeat(200).leak()))
        .with("→", "", || criers::<false>("→", "≠"))
        .with("_Plain name", "", || criers::<false>("_Plain name", "it's OK!"))
}
