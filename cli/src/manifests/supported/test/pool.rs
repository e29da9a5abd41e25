//! Runs the steps of tests side by side, each in a child process.
//!
//! A child finds its step in a file, and so do the workers of its campaign. It writes its answer beside that file. It ends
//! early once its standard input is closed, so it also ends with its parent.

use std::fs::{self, File};
use std::io;
use std::num::NonZeroUsize;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};

use serde::Serialize;
use stormglass_campaign::internal::Limit;

use super::native::{POLL, no_temporary};
use super::step::{Answer, Step};
use super::verdict::{Status, Verdict};
use crate::exit::Exit;
use crate::problem::Problem;
use crate::session::Session;

/// The extensions of the files with a child's answer, and with its standard error.
const ANSWER: &str = "answer";
const ERRORS: &str = "errors";

pub(super) struct Pool<'p> {
    folder: &'p Path,
    /// Most children at a time. `None` if this program only embeds the command, and so cannot start it again.
    children: Option<NonZeroUsize>,
    limit: Limit,
    stop: &'static AtomicBool,
}

/// A child process with its step.
struct Running {
    position: usize,
    name: String,
    file: PathBuf,
    child: Child,
}

impl<'p> Pool<'p> {
    pub(super) fn new(
        session: &Session,
        folder: &'p Path,
        jobs: NonZeroUsize,
        limit: Limit,
    ) -> Self {
        let is_main = std::ptr::eq(session.interrupt, &crate::INTERRUPT);
        Pool { folder, children: is_main.then_some(jobs), limit, stop: session.interrupt.heed() }
    }

    /// Most steps at a time.
    pub(super) fn width(&self) -> usize {
        self.children.map_or(1, NonZeroUsize::get)
    }

    /// Makes so many steps, until the limit is reached or `take` returns false. Both functions get the position of a step.
    pub(super) fn run(
        &self,
        count: usize,
        step: &dyn Fn(usize) -> Step,
        take: &mut dyn FnMut(usize, Answer) -> bool,
    ) -> Result<(), Problem> {
        let (mut waiting, mut running, mut continues) = (0..count, Vec::<Running>::new(), true);
        loop {
            let has_room = continues && running.len() < self.width() && !self.limit.is_reached();
            match has_room.then(|| waiting.next()).flatten() {
                Some(nth) if self.children.is_none() => {
                    continues = take(nth, step(nth).make(self.stop));
                }
                Some(nth) => running.push(self.start(nth, &step(nth))?),
                None if running.is_empty() => return Ok(()),
                None => std::thread::park_timeout(POLL),
            }
            running.retain_mut(|one| {
                let Some(status) = one.child.try_wait().transpose() else { return true };
                let is_stopped = !continues || self.stop.load(Ordering::Relaxed);
                continues &= take(one.position, one.answer(status, is_stopped));
                false
            });
            if !continues || self.stop.load(Ordering::Relaxed) {
                running.iter_mut().for_each(|one| drop(one.child.stdin.take()));
            }
        }
    }

    fn start(&self, position: usize, step: &Step) -> Result<Running, Problem> {
        let file = self.folder.join(format!("step-{position}"));
        write(&file, step)?;
        let errors = File::create(file.with_extension(ERRORS)).map_err(|it| no_temporary(&it))?;
        // This is the very file that is running, even if another one has been built in its place since.
        let mut command = Command::new("/proc/self/exe");
        command.args(["test", "--step"]).arg(&file).stdin(Stdio::piped()).stdout(Stdio::null());
        if !step.shows_progress() {
            command.stderr(errors);
        }
        let child = command.spawn().map_err(|error| {
            Problem::new(format!("no process can be started: {error}; lower --jobs"))
        })?;
        Ok(Running { position, name: step.case.name.clone(), file, child })
    }
}

impl Running {
    fn answer(&self, status: io::Result<ExitStatus>, is_stopped: bool) -> Answer {
        let file = self.file.with_extension(ANSWER);
        let answer = fs::read(&file).ok().and_then(|json| serde_json::from_slice(&json).ok());
        // The next step with this position has the same file.
        let _ = fs::remove_file(file);
        answer.unwrap_or_else(|| {
            let errors = fs::read_to_string(self.file.with_extension(ERRORS)).unwrap_or_default();
            let end = status.map_or_else(|error| error.to_string(), |status| status.to_string());
            let reason = format!("the process that simulates it has ended ({end})\n{errors}");
            Answer::Judged(match is_stopped {
                true => Verdict::new(&self.name, Status::NotRun),
                false => Verdict::new(&self.name, Status::NotSimulated).because(reason.trim_end()),
            })
        })
    }
}

/// Makes the step of this child process.
pub(super) fn serve(session: &Session, file: &Path) -> Result<Exit, Problem> {
    let (step, stop) = (Step::read(file)?, session.interrupt.heed());
    std::thread::spawn(move || {
        // An error ends the input, too.
        let _ = io::copy(&mut io::stdin(), &mut io::sink());
        stop.store(true, Ordering::Relaxed);
    });
    write(&file.with_extension(ANSWER), &step.make(stop))?;
    Ok(Exit::Fine)
}

fn write(file: &Path, content: &impl Serialize) -> Result<(), Problem> {
    let json = serde_json::to_vec(content)
        .map_err(|error| Problem::new(format!("{error}; rename that file or folder")))?;
    fs::write(file, json).map_err(|error| no_temporary(&error))
}
