//! One pass through a flow.

mod scripts;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use crate::cookies::Jar;
use crate::csrf::Tokens;
use crate::document::Document;
use crate::expected::Difference;
use crate::flow::Flow;
use crate::fresh::{Draw, fresh};
use crate::fresh_values::FreshValues;
use crate::locator::Found;
use crate::mail::Inbox;
use crate::reading::Mend;
use crate::source::{Channel, Choice, Source};
use crate::step::Step;
use crate::template::{Piece, Place, Slot, Template};
use crate::words::{is_csrf_key, is_email};
use crate::{Headers, header, url};

/// How long a step waits for a polled answer.
const POLLING_LIMIT: Duration = Duration::from_secs(120);
const FIRST_PAUSE: Duration = Duration::from_millis(250);
const LONGEST_PAUSE: Duration = Duration::from_secs(10);

/// The state of one pass through a flow.
#[derive(Clone, Debug)]
pub struct Replay {
    flow: Arc<Flow>,
    draw: Draw,
    /// For [another item](Replay::another): its first step, and the draw of the values that the steps before have typed.
    stem: Option<(usize, Draw)>,
    step: usize,
    /// The sum of the pauses in which the current step has polled.
    waited: Duration,
    /// The pause before the current step is over, or does not apply.
    has_paused: bool,
    /// The browser of each user.
    browsers: Vec<Browser>,
    inbox: Inbox,
    /// The seconds since 1970.
    time: u64,
    /// The target that the server has asked for in place of the current step's.
    corrected: Option<String>,
    /// It names the same items in the opposite order.
    is_reversed: bool,
    /// The values of the flow's sources, by index.
    taken: BTreeMap<usize, Found>,
    /// For sources that take a new value, the values that existed before.
    old: BTreeMap<usize, Vec<String>>,
}

#[derive(Clone, Debug, Default)]
struct Browser {
    jar: Jar,
    tokens: Tokens,
}

/// A request of HTTP/1.1.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Request {
    /// Such as `POST`.
    pub method: String,
    /// The path with its query.
    pub target: String,
    /// All headers, including `Host`, and `Content-Length` if the request needs it.
    pub headers: Vec<(String, String)>,
    /// Empty if the request has no body.
    pub body: Vec<u8>,
}

/// What an answer means for a replay.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Progress {
    /// The answer is as recorded, and the replay has advanced.
    Next,
    /// A polled answer has not yet come. Send the request again after this pause.
    Again(Duration),
    /// The replay stays at its step.
    Differs(Difference),
}

impl Replay {
    /// Begins at the first step. Replays with different numbers have different fresh values.
    pub fn new(flow: Arc<Flow>, number: u64) -> Self {
        let draw = Draw { number, needs_digit: !flow.reading.0.contains(&Mend::NoDigits) };
        let browsers =
            vec![Browser::default(); flow.steps().iter().map(|it| it.user + 1).max().unwrap_or(0)];
        let built = |(index, source): (usize, &Source)| {
            flow.reading.0.iter().rev().find_map(|it| match it {
                Mend::Built(place, value)
                    if source.channel == Channel::Script && *place == source.locator =>
                {
                    Some((index, Found::text(value, 0)))
                }
                _ => None,
            })
        };
        let taken = flow.plan.sources.iter().enumerate().filter_map(built).collect();
        Self {
            flow,
            draw,
            stem: None,
            step: 0,
            waited: Duration::ZERO,
            has_paused: false,
            browsers,
            inbox: Inbox::default(),
            time: 0,
            corrected: None,
            is_reversed: false,
            taken,
            old: BTreeMap::new(),
        }
    }

    /// The number that decides its fresh values.
    pub fn number(&self) -> u64 {
        self.draw.number
    }

    pub(crate) fn taken(&self, source: usize) -> Option<&str> {
        Some(&self.taken.get(&source)?.value)
    }

    pub(crate) fn own_mail<'m>(&self, all: &'m [Arc<str>], fresh: &FreshValues) -> Vec<&'m str> {
        let own = self.fresh_values();
        let others = fresh.iter().filter(|it| !own.contains(it)).map(|it| it.to_lowercase());
        self.inbox.own(all, &self.flow.plan.typed, &Vec::from_iter(others))
    }

    /// Takes the seconds since 1970, all mail and the fresh values of all replays so far, before each request.
    /// [`Progress::Next`] means that it can be sent.
    pub fn prepare(
        &mut self,
        clock: &mut dyn FnMut() -> u64,
        mail: &[Arc<str>],
        fresh: &FreshValues,
    ) -> Progress {
        self.inbox.earlier.get_or_insert(mail.len());
        let step = self.flow.steps().get(self.step);
        if let Some(wait) = step.map(|it| it.wait).filter(|it| !it.is_zero() && !self.has_paused) {
            self.has_paused = true;
            return Progress::Again(wait);
        }
        if step.is_some_and(|it| it.signature.is_some() || it.pieces().any(|it| *it == Piece::Time))
        {
            self.time = clock();
        }
        let sources = &Arc::clone(&self.flow).plan.sources;
        while let Some(index) = self.lacking(self.step) {
            let source = &sources[index];
            let unknown = Difference::Unknown(source.describe(&self.flow));
            if source.channel != Channel::Mail {
                return Progress::Differs(unknown);
            }
            // A second code comes in a second mail.
            let is_used = |new: &Found| {
                self.taken.iter().any(|(nth, it)| {
                    sources[*nth].locator == source.locator && it.value == new.value
                })
            };
            let mut own = self.own_mail(mail, fresh).into_iter();
            match own
                .find_map(|it| source.take(&Document::of_mail(it), |it| self.fresh(it), &[]))
                .filter(|it| !is_used(it))
            {
                Some(found) => _ = self.taken.insert(index, found),
                None => return self.pause_or(unknown),
            }
        }
        Progress::Next
    }

    /// The first source whose value a step needs, and that has none yet.
    fn lacking(&self, step: usize) -> Option<usize> {
        let lacks = |slot: &Slot, piece: &Piece| match *piece {
            Piece::Taken(it) if !self.taken.contains_key(&it) && slot.place != Place::Referer => {
                Some(it).filter(|it| {
                    self.flow.plan.sources[*it].channel != Channel::Answer
                        || !is_csrf_key(slot.name())
                })
            }
            _ => None,
        };
        self.flow
            .steps()
            .get(step)?
            .slots()
            .find_map(|slot| slot.pieces.iter().find_map(|it| lacks(slot, it)))
    }

    fn pause_or(&mut self, difference: Difference) -> Progress {
        if self.waited >= POLLING_LIMIT {
            return Progress::Differs(difference);
        }
        let pause = self.waited.clamp(FIRST_PAUSE, LONGEST_PAUSE);
        self.waited += pause;
        Progress::Again(pause)
    }

    fn browser(&self) -> &Browser {
        &self.browsers[self.flow.steps().get(self.step).map_or(0, |it| it.user)]
    }

    fn text_of(&self, slot: &Slot) -> String {
        slot.pieces.iter().map(|it| self.fill(slot, it, "").value).collect()
    }

    fn target(&self) -> String {
        let target =
            self.flow.steps()[self.step].target.render(&|slot, it| self.fill(slot, it, ""));
        String::from_utf8_lossy(&target).into_owned()
    }

    /// The flow that is replayed.
    pub fn flow(&self) -> &Arc<Flow> {
        &self.flow
    }

    /// The index of the current step, or `None` at the end.
    pub fn step(&self) -> Option<usize> {
        (self.step < self.flow.steps().len()).then_some(self.step)
    }

    /// The fresh values of all steps, in the same order for each replay of the flow.
    pub fn fresh_values(&self) -> Vec<String> {
        self.flow.plan.typed.iter().map(|typed| self.fresh(typed)).collect()
    }

    /// The current step's request to a host and port. It is the same until the replay advances.
    ///
    /// # Panics
    /// If the replay has ended.
    pub fn request(&self, authority: &str) -> Request {
        let step = &self.flow.steps()[self.sent_step()];
        let fill = |slot: &Slot, piece: &Piece| self.fill(slot, piece, authority);
        // A value from an answer must not add lines to the head.
        let line = |template: &Template| {
            String::from_utf8_lossy(&template.render(&fill)).replace(['\r', '\n', '\0'], " ")
        };
        let target =
            url::encode_target(&self.corrected.clone().unwrap_or_else(|| line(&step.target)));
        let mut headers: Vec<_> = step.headers.iter().map(|(k, v)| (k.clone(), line(v))).collect();
        if header(&headers, "host").is_none() {
            headers.insert(0, ("Host".to_owned(), authority.to_owned()));
        }
        let stored = self.browser().jar.sent_to(&target);
        let own = step.cookies.iter().filter(|(name, _)| stored.iter().all(|(key, _)| key != name));
        let cookies: Vec<String> = (stored.iter().map(|(name, value)| format!("{name}={value}")))
            .chain(own.map(|(name, value)| format!("{name}={}", line(value))))
            .collect();
        if !cookies.is_empty() {
            headers.push(("Cookie".to_owned(), cookies.join("; ").replace(['\r', '\n'], " ")));
        }
        let body = self.ordered(step.body.render(&fill));
        let mut request = Request { method: step.method.clone(), target, headers, body };
        if self.flow.recording.is_none() && !step.is_read() {
            self.add_csrf_token(step, &mut request);
        }
        step.signature
            .iter()
            .for_each(|it| it.apply(&mut request.headers, &request.body, self.time));
        request.headers.retain(|(name, _)| !name.eq_ignore_ascii_case("content-length"));
        if !request.body.is_empty() || !step.is_read() {
            request.headers.push(("Content-Length".to_owned(), request.body.len().to_string()));
        }
        request
    }

    fn fill(&self, slot: &Slot, piece: &Piece, authority: &str) -> Found {
        let text = match piece {
            Piece::Taken(source) if let Some(found) = self.taken.get(source) => {
                return found.clone();
            }
            // A step that is sent ahead of its page has the token of an earlier page.
            Piece::Taken(_) if !is_csrf_key(slot.name()) => None,
            Piece::Time => {
                return Found { is_bare: true, ..Found::text(&self.time.to_string(), 0) };
            }
            Piece::Text(text) => Some(text.clone()),
            Piece::Fresh(recorded) if self.is_new_text(slot) => Some(fresh(recorded, self.draw)),
            Piece::Fresh(recorded) => Some(self.fresh(recorded)),
            Piece::Origin => Some(format!("http://{authority}")),
            Piece::Csrf | Piece::Taken(_) => {
                self.browser().tokens.get(slot.name(), &self.browser().jar)
            }
            Piece::Cookie { name, is_decoded } => {
                (self.browser().jar.all().find(|(key, _)| key == name)).map(|(_, value)| {
                    if *is_decoded { url::decode(value) } else { value.to_owned() }
                })
            }
        };
        Found::text(text.as_ref().unwrap_or(&slot.value), 0)
    }

    /// Does for a written step what a page does for a user.
    fn add_csrf_token(&self, step: &Step, request: &mut Request) {
        if step.slots().any(|slot| is_csrf_key(slot.name())) {
            return;
        }
        let kind = header(&request.headers, "content-type").unwrap_or_default();
        match &self.browser().tokens.input {
            Some((name, token)) if kind.contains("x-www-form-urlencoded") => {
                let separator = if request.body.is_empty() { "" } else { "&" };
                let field = format!("{separator}{}={}", url::encode(name), url::encode(token));
                request.body.extend(field.bytes());
            }
            _ => {
                let token = self.browser().tokens.header(&self.browser().jar);
                request.headers.extend(token.filter(|(_, token)| !token.contains(['\r', '\n'])));
            }
        }
    }

    /// Compares the answer to the current step with the recorded one. The body is not compressed.
    pub fn answer(&mut self, status: u16, headers: &Headers, body: &[u8]) -> Progress {
        let flow = Arc::clone(&self.flow);
        let Some(step) = flow.steps().get(self.step) else { return Progress::Next };
        let expected = &step.expected;
        // The recording saw work in progress that this replay finds finished.
        let is_early = step.is_read() && (status, expected.status) == (200, Some(202));
        let text = stormglass_http::body::text(body);
        let document = Document::of(headers, &text);
        let compared = match is_early {
            true => Ok(()),
            false => expected.compare(status, &document, &|it| flow.plan.varies(it)),
        };
        let Err(difference) = compared.and_then(|()| self.advance(&document)) else {
            return Progress::Next;
        };
        let may_come = match difference {
            // Next.js corrects a parameter that its scripts compute from the headers.
            Difference::Status { given: 307 | 308, .. }
                if let Some(place) =
                    document.location().filter(|_| self.corrected.is_none() && step.is_read())
                    && url::path(place) == url::path(&self.target()) =>
            {
                self.corrected = Some(url::split_origin(place).1.to_owned());
                return Progress::Again(Duration::ZERO);
            }
            Difference::Error(_) | Difference::Unknown(_) => false,
            Difference::Pending { .. } => true,
            Difference::Status { .. } => {
                step.is_read() && status == 202
                    || expected.is_polled && (status < 300 || [404, 409, 425].contains(&status))
            }
            Difference::Missing { .. } | Difference::Redirect { .. } => expected.is_polled,
        };
        if may_come { self.pause_or(difference) } else { Progress::Differs(difference) }
    }

    /// Like [`answer`](Self::answer), for a request that was repeated after an unknown outcome.
    ///
    /// The first attempt may have had its effect, so 200 is accepted in place of 201.
    pub fn answer_to_retry(&mut self, status: u16, headers: &Headers, body: &[u8]) -> Progress {
        let expected = self.flow.steps().get(self.step).and_then(|step| step.expected.status);
        self.answer(
            if (status, expected) == (200, Some(201)) { 201 } else { status },
            headers,
            body,
        )
    }

    /// Keeps what later steps need from the answer. Changes nothing if a value is missing.
    fn advance(&mut self, document: &Document) -> Result<(), Difference> {
        let sources = self.flow.plan.sources.iter().enumerate();
        let mut taken = Vec::new();
        for (index, source) in sources
            .clone()
            .filter(|(_, source)| (source.channel, source.step) == (Channel::Answer, self.step))
        {
            let old = self.old.get(&index).map_or(&[][..], Vec::as_slice);
            let found = source.take(document, |it| self.fresh(it), old).ok_or_else(|| {
                let (value, needed_by) =
                    (source.wanted(document), self.flow.number(source.needed_by));
                Difference::Missing { value, needed_by }
            })?;
            taken.push((index, found));
        }
        for (index, source) in sources {
            if matches!(source.choice, Choice::NewSince { step, .. } if step == self.step) {
                self.old.insert(index, source.all(document));
            }
        }
        let (step, target) = (&self.flow.steps()[self.step], self.target());
        let typed =
            step.slots().filter(|it| it.is_fresh()).map(|it| self.text_of(it).to_lowercase());
        let addresses = Vec::from_iter(typed.filter(|it| is_email(it)));
        self.inbox.addresses.extend(addresses);
        let Browser { jar, tokens } = &mut self.browsers[step.user];
        jar.update(&target, document.headers);
        tokens.update(document);
        self.taken.extend(taken);
        self.step += 1;
        (self.waited, self.has_paused, self.corrected) = (Duration::ZERO, false, None);
        Ok(())
    }
}
