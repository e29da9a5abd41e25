//! Runs the commands of a workload inside a node, several at a time, and each once.
//!
//! As with [orders](super::orders), the driver keeps the list in its ghost state, and shows it before each input.

mod state;

use std::time::Duration;

use stormglass_kernel::internal::CommandEnd;
use stormglass_machine::Time;

pub(crate) use self::state::Jobs;
use self::state::{Answer, State};
pub use self::state::{Job, JobEnd, Wanted};
use super::Program;
use crate::output::with_output;
use crate::running::{End, Running};
use crate::stop::Stop;

/// Time until a command starts. Those of one moment start in the same step, or each might end before the next began.
const LAUNCH: Duration = Duration::from_millis(1);

/// Interval at which a node with jobs looks at its list.
const POLL: Duration = Duration::from_millis(250);

/// Number of lines of output in the failure of a command.
const LAST_LINES: usize = 5;

const SIGABRT: i32 = 6;

const WITH_NODE: JobEnd = JobEnd::Interrupted("has ended with its node");

impl<Q: 'static, A: 'static> Program<Q, A> {
    /// Sets the jobs for its next step: all that it has not answered. `is_request` is true if the input asks for a job.
    #[doc(hidden)]
    pub fn list_jobs(&self, jobs: impl Iterator<Item = Job>, is_request: bool, answer: Answer<A>) {
        self.jobs.listed.borrow_mut().splice(.., jobs);
        self.jobs.answer.set(Some(answer));
        self.jobs.has_request.set(is_request);
    }

    /// Starts and kills commands, before the threads run.
    #[cold]
    pub(super) fn begin_jobs(&mut self, now: Time) {
        self.settle_jobs(|program, job| program.steer_job(job, now));
    }

    /// Answers the jobs that have ended, after the threads have run.
    #[cold]
    pub(super) fn collect_jobs(&mut self, now: Time) {
        self.settle_jobs(|program, job| match program.jobs.states.get(&job.request) {
            _ if program.end.is_some() => Some(WITH_NODE),
            Some(State::Lost) => Some(WITH_NODE),
            Some(&State::Running(process)) => {
                let end = program.kernel().take_command(process)?;
                Some(program.end_of_job(job, &end))
            }
            Some(State::StartsAt(_)) | None => None,
        });
        let starts = self
            .jobs
            .states
            .values()
            .filter_map(|it| if let State::StartsAt(time) = it { Some(*time) } else { None });
        let next = starts.chain(self.jobs.deadline).filter(|time| *time > now).min();
        self.jobs.deadline = self.jobs.are_listed().then(|| next.unwrap_or(now + POLL));
    }

    /// Answers and forgets each job for which a function returns an end.
    fn settle_jobs(&mut self, end_of: impl Fn(&mut Self, Job) -> Option<JobEnd>) {
        let mut listed = self.jobs.listed.take();
        listed.retain(|job| {
            let Some((end, answer)) = end_of(self, *job).zip(self.jobs.answer.get()) else {
                return true;
            };
            self.desk.answers.borrow_mut().push((job.request, answer(end)));
            self.jobs.states.remove(&job.request);
            false
        });
        self.jobs.listed.replace(listed);
    }

    fn steer_job(&mut self, job: Job, now: Time) -> Option<JobEnd> {
        let may_start = self.is_alive() && matches!(self.stop, Stop::None(_));
        let state = match (job.wanted, self.jobs.states.get(&job.request), &mut self.running) {
            (Wanted::Killed(reason), state, _) => {
                if let Some(&State::Running(process)) = state {
                    self.kernel().kill_command(process);
                    self.kernel().take_command(process);
                }
                return Some(JobEnd::Interrupted(reason));
            }
            (Wanted::Running, None, _) => State::StartsAt(now + LAUNCH),
            (_, Some(State::StartsAt(time)), Some(Running::Executable(processes)))
                if *time <= now && may_start =>
            {
                match processes.start_command(&self.boot.inner_commands[job.command]) {
                    Ok(process) => {
                        processes.kernel().publish_command(process);
                        State::Running(process)
                    }
                    Err(error) => return Some(JobEnd::Failed(format!("has not started: {error}"))),
                }
            }
            _ => return None,
        };
        self.jobs.states.insert(job.request, state);
        None
    }

    fn end_of_job(&mut self, job: Job, CommandEnd { status, output, .. }: &CommandEnd) -> JobEnd {
        let may_stop = !self.boot.common.rules.must_survive_disk_errors;
        match End::of_status(*status) {
            _ if matches!(self.stop, Stop::Signalled(_) | Stop::Done) => WITH_NODE,
            End::Exited(0) => {
                if job.is_durable {
                    self.kernel().sync();
                }
                JobEnd::Succeeded
            }
            End::Exited(_) | End::Killed(SIGABRT)
                if may_stop && self.kernel().stops_for_disk(false) =>
            {
                JobEnd::Interrupted("has stopped for an error of its disk")
            }
            end => JobEnd::Failed(with_output(
                &end.to_string(),
                &String::from_utf8_lossy(output),
                LAST_LINES,
            )),
        }
    }
}
