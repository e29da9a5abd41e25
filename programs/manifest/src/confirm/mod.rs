//! Shows a finding on a real system: a proxy before its database breaks or holds one statement, while a flow is replayed.
//!
//! The client, the decoders and the checker of data are those of the simulator. A control without the fault comes first, and
//! must pass that checker.
#![allow(clippy::disallowed_methods, clippy::disallowed_types, reason = "this is no simulated run")]

mod proxy;
mod results;
mod sockets;
mod trial;

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use stormglass_decoders::secrets::{add_secret, masked};
use stormglass_findings::{Break, Harm, Recipe};
use stormglass_oracle::steps::StepId;
use stormglass_process::internal::Url;
use stormglass_stores::Address;

use self::proxy::Proxy;
pub use self::results::{ConfirmError, Confirmation};
use self::trial::Bench;
use crate::Manifest;
use crate::findings::Explained;
use crate::flows::Flows;
use crate::flows::study::Studied;

/// A running test system. No other address gets any traffic.
pub struct RealSystem {
    /// The URL of the application.
    pub url: String,
    /// The URL of its database, with a login.
    pub database: String,
    /// The address of the proxy, at which the application expects its database.
    pub listen: SocketAddr,
    /// The time for the start of the application, for each answer, and for its background work.
    pub wait: Duration,
    /// The fault comes before the control, for a bug of the first use.
    pub has_control_last: bool,
}

/// The recipe of a finding, if a proxy can make its fault and a client can see its harm.
fn recipe_of(Explained { finding, .. }: &Explained) -> Result<&Recipe, String> {
    const REMEDY: &str = "the Markdown file beside the log has steps for doing so by hand";
    let recipe = finding
        .recipe
        .as_ref()
        .ok_or("no single request causes this failure, so it cannot be confirmed")?;
    match (&recipe.fault, &finding.harm) {
        (Break::Other(words), _) if words.is_empty() => {
            Err(format!("this failure needs no fault that a proxy could make; {REMEDY}"))
        }
        (Break::Other(words), _) => {
            Err(format!("a proxy before the database cannot make this fault: {words}; {REMEDY}"))
        }
        (_, Harm::RepeatedCall(_) | Harm::Leak(_) | Harm::Flaw(_) | Harm::Other(_)) => {
            Err(format!(
                "this command sees only answers and rows, and cannot show that {}; {REMEDY}",
                finding.title
            ))
        }
        _ => Ok(recipe),
    }
}

/// The step of a recipe, if the flows are still those of its study.
fn step_of(flows: &Flows, studied: &Studied, recipe: &Recipe) -> Option<StepId> {
    let flow = flows
        .all()
        .position(|it| it.name() == recipe.flow && it.steps().len() >= recipe.steps.len())?;
    let step = StepId { flow, step: recipe.steps.len().checked_sub(1)? };
    let exists =
        |it: StepId| flows.all().nth(it.flow).is_some_and(|flow| it.step < flow.steps().len());
    (studied.readings.len() == flows.listed.len()
        && studied.knowledge.footprints.steps().all(exists)
        && flows.operation(step) == recipe.steps[step.step])
        .then_some(step)
}

impl Manifest {
    /// Repeats a finding on a real system, which gets new data. `say` gets a line before that, and one for each replay.
    ///
    /// # Errors
    ///
    /// If the fault cannot be made, the system cannot be reached, or the control fails.
    #[doc(hidden)]
    pub fn confirm(
        &self,
        explained: &Explained,
        system: &RealSystem,
        say: &mut dyn FnMut(&str),
    ) -> Result<Confirmation, ConfirmError> {
        const CHANGED: &str = "the flows have changed since this finding; run the campaign again";
        const URL_OF_DATABASE: &str = "--database: write a URL such as postgres://USER:PASSWORD@localhost:5433/NAME, or one with mysql or redis";
        let (recipe, mut flows) =
            (recipe_of(explained)?, Flows::clone(self.flows.as_ref().ok_or(CHANGED)?));
        let studied: Studied = serde_json::from_str(&explained.studied).map_err(|_| CHANGED)?;
        let step = step_of(&flows, &studied, recipe).ok_or(CHANGED)?;
        if flows.read_as(step.flow, &studied.readings[step.flow]).reads_mail() {
            return Err("the flow needs a link or a code from a mail, which this command cannot read; follow the steps \
                        in the Markdown file beside the log".into());
        }
        flows.site.url = Url::parse(&system.url)
            .map_err(|problem| ConfirmError::Argument(format!("--url: {problem}")))?;
        flows.site.hosts = vec![flows.site.url.host.clone()];
        let database = Address::parse(&system.database)
            .ok_or_else(|| ConfirmError::Argument(URL_OF_DATABASE.to_owned()))?;
        add_secret(&database.password);
        say(&format!(
            "This sends the flow `{}` to {}, which WRITES DATA to {database}.",
            recipe.flow, system.url
        ));
        let proxy = Proxy::start(system.listen, &database).map_err(ConfirmError::Argument)?;
        say(&format!(
            "The application must use {} as `{}`, without TLS.",
            system.listen, recipe.server
        ));
        sockets::await_server(&flows.site.url, system.wait).map_err(ConfirmError::Argument)?;
        let bench = Bench {
            manifest: self,
            flows: Arc::new(flows),
            explained,
            recipe,
            step,
            studied,
            database,
            proxy,
            wait: system.wait,
            is_first_use: system.has_control_last,
            has_started: false.into(),
        };
        if bench.patience() > system.wait {
            say(&format!(
                "A request counts as hanging after {}.",
                humantime::format_duration(bench.patience())
            ));
        }
        let result = match (system.has_control_last, &explained.finding.harm) {
            (false, _) => bench.control(say).and_then(|()| bench.trial(say)),
            (true, Harm::Stuck | Harm::Hang | Harm::MissingTimeout(..)) => {
                say(
                    "No control can follow this harm. Run the command without --first-use for one.",
                );
                bench.trial(say)
            }
            (true, _) => bench.trial(say).and_then(|it| bench.control(say).map(|()| it)),
        };
        result.map_err(|error| match error {
            ConfirmError::Argument(it) => ConfirmError::Argument(masked(&it)),
            ConfirmError::Finding(it) => ConfirmError::Finding(masked(&it)),
        })
    }
}
