//! A shop whose flow places an order and pays it, with its study.

use std::collections::BTreeSet;
use std::sync::Arc;

use serde_json::json;
use stormglass_flows::{Flow, Replay, WrittenBody, WrittenStep};
use stormglass_oracle::data::census::{Column, ONE};
use stormglass_oracle::data::snapshot::Snapshot;
use stormglass_oracle::footprints::commits::{Behaviour, Course};
use stormglass_oracle::footprints::learning::Trials;
use stormglass_oracle::knowledge::Knowledge;
use stormglass_oracle::ledger::Ledger;
use stormglass_oracle::references::columns::{Columns, Lessons};
use stormglass_oracle::references::values::Texts;
use stormglass_oracle::references::{OfFlow, Reference};
use stormglass_oracle::rules::{Context, Judgement, Observation, Run};
use stormglass_oracle::steps::{StepId, Steps};
use stormglass_stores::{Cell, Contents, Table};

pub const ORDER: StepId = StepId { flow: 0, step: 0 };
pub const PAY: StepId = StepId { flow: 0, step: 1 };

pub fn number(value: i128) -> Cell {
    Cell::Number(value * ONE)
}

pub fn text(value: &str) -> Cell {
    Cell::Text(value.to_owned())
}

fn flow() -> Arc<Flow> {
    let post = |path: &str, body| WrittenStep {
        method: "POST".to_owned(),
        path: path.to_owned(),
        body: Some(WrittenBody::Json(body)),
        ..WrittenStep::default()
    };
    let steps = vec![post("/orders", json!({ "note": "Note {fresh}" })), post("/pay", json!({}))];
    Flow::written("buy", steps).expect("it is valid").into()
}

#[derive(Clone)]
pub struct Shop {
    pub data: Contents,
    pub ledger: Ledger,
    /// The id of the latest order. A rollback skips one.
    pub last_id: i128,
    seconds: i128,
}

impl Shop {
    pub fn new() -> Shop {
        let table = |columns: &[&str], rows| Table {
            columns: columns.iter().map(|it| it.to_string()).collect(),
            rows,
            ..Table::default()
        };
        let mut data = Contents::default();
        data.tables.insert(
            "orders".into(),
            table(&["id", "note", "cents", "state", "made", "tries"], vec![]),
        );
        data.tables.insert("invoices".into(), table(&["serial", "note", "cents"], vec![]));
        data.tables.insert(
            "stock".into(),
            table(&["item", "amount"], vec![vec![text("hat"), number(900)]]),
        );
        Shop { data, ledger: Ledger::default(), last_id: 0, seconds: 1_800_000_000 }
    }

    pub fn rows(&mut self, table: &str) -> &mut Vec<Vec<Cell>> {
        &mut self.data.tables.get_mut(table).expect("it exists").rows
    }

    /// A cell of the latest row of a table.
    pub fn cell(&mut self, table: &str, column: &str) -> &mut Cell {
        let position = self.data.tables[table].columns.iter().position(|it| it == column);
        &mut self.rows(table).last_mut().expect("it has a row")[position.expect("it exists")]
    }

    pub fn add_stock(&mut self, amount: i128) {
        let Cell::Number(stock) = self.cell("stock", "amount") else { unreachable!() };
        *stock += amount * ONE;
    }

    /// Does the work of a step for the user with a number, without a request.
    pub fn work(&mut self, step: StepId, user: u64) {
        let note = text(&replay(user).texts()[0].1);
        if step == ORDER {
            (self.last_id, self.seconds) = (self.last_id + 1, self.seconds + 7);
            let row = vec![
                number(self.last_id),
                note,
                number(1999),
                text("new"),
                number(self.seconds),
                number(1),
            ];
            self.rows("orders").push(row);
            self.add_stock(-1);
        } else {
            self.rows("orders")
                .iter_mut()
                .filter(|row| row[1] == note)
                .for_each(|row| row[3] = text("paid"));
            let serial = text(&format!("INV-{:04}", self.rows("invoices").len()));
            self.rows("invoices").push(vec![serial, note, number(1999)]);
        }
    }

    pub fn answer(&mut self, step: StepId, user: u64) {
        self.work(step, user);
        self.ledger.tally(step, user).answered += 1;
    }

    pub fn serve(mut self, users: impl IntoIterator<Item = u64>) -> Shop {
        for user in users {
            self.answer(ORDER, user);
            self.answer(PAY, user);
        }
        self
    }

    pub fn snapshot(&self) -> Snapshot {
        let (mut data, mut snapshot) = (self.data.clone(), Snapshot::default());
        data.tables.values_mut().for_each(|table| table.rows.sort());
        snapshot.add("db".to_owned(), data, true);
        snapshot
    }

    pub fn observation(&self) -> Observation {
        Observation {
            ledger: self.ledger.clone(),
            snapshot: self.snapshot(),
            ..Observation::default()
        }
    }
}

pub fn replay(user: u64) -> Replay {
    Replay::new(flow(), user)
}

pub struct Study {
    pub knowledge: Knowledge,
    pub accepted: Vec<&'static str>,
    /// The snapshot of the reference runs.
    start: Shop,
}

impl Study {
    pub fn new() -> Study {
        let (mut shop, base) = (Shop::new(), Shop::new().snapshot());
        let (mut trials, mut behaviour) = (Trials::default(), Behaviour::default());
        for (user, step) in (100..108).flat_map(|user| [(user, ORDER), (user, PAY)]) {
            let before = shop.snapshot();
            shop.work(step, user);
            let change = shop.snapshot().since(&before, &base);
            behaviour.seen.add(&change, false);
            behaviour.add(
                step,
                &Course { prompt: vec![change.clone()], later: Vec::new(), typed: Vec::new() },
            );
            trials.is_repeating = user > 100;
            trials.add_step(step, change);
        }
        let footprints = trials.footprints(&behaviour, &base, &BTreeSet::new());
        let knowledge = Knowledge { footprints, ..Knowledge::default() };
        let mut study = Study { knowledge, accepted: Vec::new(), start: shop };
        let orders: [&[StepId]; 4] = [&[], &[ORDER], &[ORDER, PAY], &[ORDER, PAY, PAY]];
        let mut usual = Vec::from(orders.map(|steps| study.reference(steps)));
        let users = Vec::from_iter((100..108).map(replay));
        let columns = Columns::learn(&Lessons {
            footprints: &study.knowledge.footprints,
            start: &study.start.snapshot(),
            usual: usual.iter().map(|it| &it.rows).collect(),
            others: &Texts::of(&users).new_rows(&study.start.snapshot().written_since(&base)),
            updated: &[Column::new("stock", "amount")].into(),
        });
        usual.iter_mut().for_each(|it| columns.reduce(&mut it.rows));
        let references = &mut study.knowledge.references;
        (references.columns, references.are_users_independent) = (columns, true);
        references.flows.push(OfFlow { writes: vec![0, 1], usual, ..OfFlow::default() });
        study
    }

    /// The run of one user who makes these steps.
    fn reference(&self, steps: &[StepId]) -> Reference {
        let (mut shop, start, texts) =
            (self.start.clone(), self.start.snapshot(), Texts::of([&replay(200)]));
        steps.iter().for_each(|step| shop.work(*step, 200));
        Reference {
            successes: steps.iter().map(|it| (0, it.step)).collect(),
            rows: texts.new_rows(&shop.snapshot().written_since(&start)),
            texts: texts.places(&shop.snapshot(), |_| true),
            ..Reference::default()
        }
    }

    pub fn ask<T>(&self, observation: &Observation, ask: impl FnOnce(&Run<'_>) -> T) -> T {
        let steps = &Steps(vec![flow()]);
        let (base, accepts) =
            (&Shop::new().snapshot(), &|name: &str| self.accepted.contains(&name));
        ask(&Run::new(
            Context { steps, read: steps, knowledge: &self.knowledge, base, accepts },
            observation,
        ))
    }

    pub fn judge(&self, shop: &Shop) -> Judgement {
        self.ask(&shop.observation(), |run| run.judge())
    }

    /// The names of the findings of a run.
    pub fn findings(&self, shop: &Shop) -> Vec<String> {
        self.judge(shop).findings.into_iter().map(|it| it.name).collect()
    }
}
