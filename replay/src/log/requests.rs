//! Requests in logs.
//!
//! Only the scenario knows their type. So they are read and written separately from the rest of a
//! log, whose code is compiled once.

use stormglass_simulator::Deviation;

use crate::log::format::Log;

impl<R> Log<R> {
    /// A copy with other deviations.
    pub(crate) fn with_deviations<Q>(&self, deviations: Vec<Deviation<Q>>) -> Log<Q> {
        Log {
            format: self.format,
            scenario: self.scenario.clone(),
            planted: self.planted.clone(),
            seed: self.seed,
            made_by: self.made_by.clone(),
            expected: self.expected.clone(),
            deviations,
            context: self.context.clone(),
            story: self.story.clone(),
        }
    }

    /// Separates a log from its requests.
    pub(crate) fn apart(&self) -> (Log<()>, Vec<&R>) {
        let requests = self.deviations.iter().filter_map(|one| match one {
            Deviation::Request { request, .. } => Some(request),
            _ => None,
        });
        let deviations = self.deviations.iter().map(Deviation::without_request).collect();
        (self.with_deviations(deviations), requests.collect())
    }
}

impl Log<()> {
    /// Puts these requests back in their order.
    pub(crate) fn with_requests<R>(mut self, requests: Vec<R>) -> Log<R> {
        let mut requests = requests.into_iter();
        let mut next = |()| requests.next().expect("there are as many as the log has");
        let deviations = self.deviations.drain(..).map(|one| one.with_request(&mut next)).collect();
        self.with_deviations(deviations)
    }
}

/// Converts the requests of a list, up to the first error.
pub(crate) fn try_map_requests<R, Q, E>(
    deviations: Vec<Deviation<R>>,
    mut convert: impl FnMut(R) -> Result<Q, E>,
) -> Result<Vec<Deviation<Q>>, E> {
    let converted = deviations.into_iter().map(|one| {
        let mut result = Ok(());
        let one = one.with_request(|from| convert(from).map_err(|error| result = Err(error)).ok());
        result.map(|()| one.with_request(|request| request.expect("there was no error")))
    });
    converted.collect()
}
