//! Clients that are functions, each on a node of its own.

use std::fmt::{self, Debug};
use std::hash::Hash;
use std::ops::Range;
use std::sync::Arc;

use stormglass_machine::Kind;
use stormglass_simulator::internal::builder::Receivers;
use stormglass_simulator::{Checker, LoggedRequest, Reply};
use stormglass_symbols::internal::import;
use tokio::task::spawn_local;

use crate::driver::Driver;
use crate::executable::block_on;
use crate::programs::Client;
use crate::{Program, Programs};

/// Takes the answers to one request of a [streaming client](Programs::streaming_clients).
pub struct Answers<A>(Box<dyn Fn(A)>);

impl<A> Answers<A> {
    /// Gives an answer. The first one completes the operation. Further ones are
    /// [in the history](stormglass_simulator::Cluster::history), unless the operation has failed or timed out.
    pub fn send(&self, answer: A) {
        self.0(answer);
    }
}

impl<A> Debug for Answers<A> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Answers").finish_non_exhaustive()
    }
}

impl Programs {
    /// Adds `count` nodes with a client each. `client` handles one request, by asking the other nodes
    /// with whatever library real clients use. Some seeds [cancel](crate::faults::CANCELLATION) its future.
    ///
    /// Each node has its own statics. So `client` captures no more than a program of [`new`](Programs::new) may,
    /// and no request or answer may have a reference into a changeable static, such as a `OnceLock`.
    ///
    /// # Panics
    ///
    /// If it is called after a method whose function takes the [`World`](stormglass_simulator::World).
    #[must_use]
    #[track_caller]
    pub fn clients<Q, A, F>(
        self,
        count: u32,
        client: impl Fn(Q) -> F + Clone + Send + Sync + 'static,
    ) -> Programs<Q, A>
    where
        Q: LoggedRequest + Kind + Clone + Hash + Debug + 'static,
        A: Clone + Hash + Debug + 'static,
        F: Future<Output = A> + 'static,
    {
        self.streaming_clients(count, move |request, answers| {
            let answer = client(request);
            async move { answers.send(answer.await) }
        })
    }

    /// Like [`clients`](Programs::clients), for requests with several answers, such as watches. `client` may run
    /// on after its first answer, beside the next requests.
    ///
    /// # Panics
    ///
    /// If it is called after a method whose function takes the [`World`](stormglass_simulator::World).
    #[must_use]
    #[track_caller]
    pub fn streaming_clients<Q, A, F>(
        self,
        count: u32,
        client: impl Fn(Q, Answers<A>) -> F + Send + Sync + 'static,
    ) -> Programs<Q, A>
    where
        Q: LoggedRequest + Kind + Clone + Hash + Debug + 'static,
        A: Clone + Hash + Debug + 'static,
        F: Future<Output = ()> + 'static,
    {
        self.assert_no_world_is_taken();
        let client = Arc::new(client);
        let client: Client<Q, A> = Arc::new(move |desk| {
            block_on(|| async {
                let client = import(&client);
                loop {
                    let (id, request, cancellation) = desk.next().await;
                    let (answering, desk) = (desk.clone(), desk.clone());
                    let answers = Answers(Box::new(move |answer| answering.answer(id, answer)));
                    let call = client(request, answers);
                    match cancellation {
                        Some(it) => spawn_local(it.cut_short(call, move || desk.give_up(id))),
                        None => spawn_local(call),
                    };
                }
            })
        });
        let mut workload = self.workload.with_other_requests();
        workload.clients = Some(count);
        workload.receivers = Receivers::After { servers: self.setup.nodes, clients: count };
        Programs::of(self.setup, workload, self.servers, Some(client), |_, _| Reply::Done)
    }

    /// Lets a driver make the requests. Changes the type of the scenario, as [`clients`](Programs::clients) does.
    /// `clients` are the nodes that get a steady load. All nodes before them are servers.
    #[doc(hidden)]
    #[must_use]
    pub fn driven<Q, A, C>(
        self,
        driver: Arc<dyn Driver<Q, A, C>>,
        clients: Range<u32>,
        reply: fn(&Q, &A) -> Reply,
    ) -> Programs<Q, A, C>
    where
        Q: LoggedRequest + Kind + Clone + Hash + Debug + 'static,
        A: Clone + Hash + Debug + 'static,
        C: Checker<Program<Q, A>>,
    {
        self.assert_no_world_is_taken();
        let mut workload = self.workload.with_other_requests();
        workload.receivers =
            Receivers::After { servers: clients.start, clients: clients.len() as u32 };
        let mut programs = Programs::of(self.setup, workload, self.servers, None, reply);
        programs.driver = Some(driver);
        programs
    }
}
