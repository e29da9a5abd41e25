//! NATS JetStream as the exchange of a campaign. It needs a server of version 2.9 or later.
//!
//! ```no_run
//! use stormglass_exchange::{Exchange, ExchangeError, Status};
//! use stormglass_nats::Nats;
//!
//! let exchange = Nats::connect("nats://127.0.0.1:4222", None)?;
//! for campaign in exchange.campaigns()? {
//!     println!("{}", Status::read(&exchange, campaign)?);
//! }
//! # Ok::<(), ExchangeError>(())
//! ```
//!
//! | stream | subjects | retention |
//! |---|---|---|
//! | `STORMGLASS_WORK` | `stormglass.work.BUILD.JOBS.NAME` | a work queue, with a pull consumer for each build |
//! | `STORMGLASS_RESULTS` | `stormglass.results.BUILD.JOBS` | seven days |
//!
//! A lease is the consumer's ack wait. The crate sends JetStream's requests itself, since the client's typed
//! interface also asks for information that a worker has no permission to read.

#![forbid(unsafe_code)]

mod connection;

use std::time::Duration;

use serde_json::{Value, json};
use stormglass_exchange::{CampaignId, Cursor, Exchange, ExchangeError, Lease};

use crate::connection::Connection;

const WORK: &str = "STORMGLASS_WORK";
const RESULTS: &str = "STORMGLASS_RESULTS";
const WORK_SUBJECT: &str = "stormglass.work";
const RESULTS_SUBJECT: &str = "stormglass.results";

/// Time after which the server removes messages and unused consumers.
const KEPT: Duration = Duration::from_hours(7 * 24);

/// An exchange on a NATS server.
pub struct Nats(Connection);

impl Nats {
    /// Connects to `nats://HOST:PORT` or `tls://HOST:PORT`, with a user and a password if the server needs them.
    ///
    /// # Errors
    ///
    /// If the address is invalid or contains a password, or if the server cannot be reached or refuses the login.
    pub fn connect(url: &str, login: Option<(String, String)>) -> Result<Nats, ExchangeError> {
        Connection::open(url, login).map(Nats)
    }

    fn api(&self, operation: &str, arguments: &Value) -> Result<Value, ExchangeError> {
        self.0.call(format!("$JS.API.{operation}"), arguments.to_string().into())
    }

    /// Creates a stream unless it exists: an operator may have changed its limits or its replicas.
    fn create(&self, stream: &str, subject: &str, retention: &str) -> Result<(), ExchangeError> {
        if self.api(&format!("STREAM.INFO.{stream}"), &json!({}))?.is_null() {
            let config = json!({
                "name": stream,
                "subjects": [format!("{subject}.>")],
                "retention": retention,
                "storage": "file",
                "max_age": KEPT.as_nanos() as u64,
                // By default, a full stream would drop the oldest results.
                "discard": "new",
                "allow_direct": true,
            });
            self.api(&format!("STREAM.CREATE.{stream}"), &config)?;
        }
        Ok(())
    }

    /// The subjects of a stream's messages that have a prefix, without it.
    fn subjects(&self, stream: &str, prefix: &str) -> Result<Vec<String>, ExchangeError> {
        let filter = json!({ "subjects_filter": format!("{prefix}>") });
        let info = self.api(&format!("STREAM.INFO.{stream}"), &filter)?;
        let subjects = info["state"]["subjects"].as_object().into_iter().flatten();
        Ok(subjects
            .filter_map(|(subject, _)| Some(subject.strip_prefix(prefix)?.to_owned()))
            .collect())
    }

    /// Reads the first message of a subject after a position, and advances that.
    fn next(
        &self,
        stream: &str,
        subject: &str,
        position: &mut u64,
    ) -> Result<Option<Vec<u8>>, ExchangeError> {
        let next = json!({ "seq": *position + 1, "next_by_subj": subject });
        let answer =
            self.0.request(format!("$JS.API.DIRECT.GET.{stream}"), next.to_string().into())?;
        let answer = answer.ok_or_else(|| self.0.no_jetstream())?;
        let sequence = answer.headers.as_ref().and_then(|headers| headers.get("Nats-Sequence"));
        Ok(sequence.and_then(|number| number.as_str().parse().ok()).map(|sequence| {
            *position = sequence;
            answer.payload.into()
        }))
    }

    fn acknowledge(&self, lease: &Lease, word: &str) -> Result<(), ExchangeError> {
        self.0.request(lease.receipt.clone(), word.into()).map(drop)
    }
}

impl Exchange for Nats {
    fn prepare(&self, campaign: &CampaignId, lease: Duration) -> Result<(), ExchangeError> {
        self.create(WORK, WORK_SUBJECT, "workqueue")?;
        self.create(RESULTS, RESULTS_SUBJECT, "limits")?;
        let build = campaign.build();
        let config = json!({
            "durable_name": build,
            "filter_subject": format!("{WORK_SUBJECT}.{build}.>"),
            "ack_policy": "explicit",
            "ack_wait": lease.as_nanos() as u64,
            // The defaults would limit the number of workers.
            "max_ack_pending": -1,
            "max_waiting": 100_000,
            "inactive_threshold": KEPT.as_nanos() as u64,
        });
        let consumer = json!({ "stream_name": WORK, "config": config });
        self.api(&format!("CONSUMER.DURABLE.CREATE.{WORK}.{build}"), &consumer).map(drop)
    }

    fn offer(&self, campaign: &CampaignId, name: &str, task: &[u8]) -> Result<(), ExchangeError> {
        self.0.call(format!("{WORK_SUBJECT}.{campaign}.{name}"), task.into()).map(drop)
    }

    fn queued(&self, campaign: &CampaignId) -> Result<Vec<String>, ExchangeError> {
        self.subjects(WORK, &format!("{WORK_SUBJECT}.{campaign}."))
    }

    fn withdraw(&self, campaign: &CampaignId) -> Result<(), ExchangeError> {
        // One by one: after a purge, version 2.9 also skips the tasks of other campaigns.
        let (subject, mut position) = (format!("{WORK_SUBJECT}.{campaign}.>"), 0);
        while self.next(WORK, &subject, &mut position)?.is_some() {
            let message = json!({ "seq": position, "no_erase": true });
            // The answer is an error if a worker has just finished the task.
            self.0
                .request(format!("$JS.API.STREAM.MSG.DELETE.{WORK}"), message.to_string().into())?;
        }
        Ok(())
    }

    fn take(&self, build: &str) -> Result<Option<Lease>, ExchangeError> {
        let subject = format!("$JS.API.CONSUMER.MSG.NEXT.{WORK}.{build}");
        let next = json!({ "batch": 1, "no_wait": true });
        let answer = self.0.request(subject, next.to_string().into())?;
        Ok(answer.and_then(|message| {
            let receipt = message.reply?.to_string();
            let redelivered = deliveries(&receipt, build)? > 1;
            Some(Lease { task: message.payload.into(), redelivered, receipt })
        }))
    }

    fn renew(&self, lease: &Lease) -> Result<(), ExchangeError> {
        self.acknowledge(lease, "+WPI")
    }

    fn finish(&self, lease: &Lease) -> Result<(), ExchangeError> {
        self.acknowledge(lease, "+ACK")
    }

    fn append(&self, campaign: &CampaignId, record: &[u8]) -> Result<(), ExchangeError> {
        self.0.call(format!("{RESULTS_SUBJECT}.{campaign}"), record.into()).map(drop)
    }

    fn read(
        &self,
        campaign: &CampaignId,
        cursor: &mut Cursor,
        each: &mut dyn FnMut(&[u8]),
    ) -> Result<(), ExchangeError> {
        let info = self.api(&format!("STREAM.INFO.{RESULTS}"), &json!({}))?;
        let last = info["state"]["last_seq"].as_u64().unwrap_or_default();
        let position = cursor.entry(RESULTS.to_owned()).or_default();
        if last < *position {
            // The server has lost messages, and uses their numbers again.
            *position = 0;
        }
        let subject = format!("{RESULTS_SUBJECT}.{campaign}");
        while *position < last
            && let Some(record) = self.next(RESULTS, &subject, position)?
        {
            each(&record);
        }
        Ok(())
    }

    fn campaigns(&self) -> Result<Vec<CampaignId>, ExchangeError> {
        let names = self.subjects(RESULTS, &format!("{RESULTS_SUBJECT}."))?;
        Ok(names.into_iter().filter_map(|name| name.try_into().ok()).collect())
    }
}

/// Number of deliveries of a message. In the subject for its acknowledgement, it follows the consumer.
fn deliveries(receipt: &str, consumer: &str) -> Option<u64> {
    receipt.split('.').skip_while(|token| *token != consumer).nth(1)?.parse().ok()
}
