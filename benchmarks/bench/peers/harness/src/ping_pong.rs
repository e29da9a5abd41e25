//! The work: five games of ping-pong among five nodes.
//!
//! Each node plays with its right and with its left neighbour. It opens the game with the right one
//! by sending 0. A node that receives a number answers with the next one, until the game has
//! reached its number of messages. So each game has one message in flight. Each node counts the
//! messages that it has received.

/// Number of nodes, which is also that of games and of messages in flight.
pub const NODES: usize = 5;

/// The right neighbour of a node, with which the node opens a game.
pub fn right(node: usize) -> usize {
    (node + 1) % NODES
}

/// Length of the games.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Rules {
    /// Messages of each game. Each node receives as many in total: every other message of the game
    /// to its right, from the second on, and every other one of the game to its left, from the
    /// first on.
    pub share: u64,
}

impl Rules {
    /// The answer to a number, unless the game ends with it.
    ///
    /// # Panics
    ///
    /// If no message of the game has that number.
    #[inline]
    pub fn answer(self, number: u64) -> Option<u64> {
        assert!(number < self.share, "{number} is not in a game of {} messages", self.share);
        (number + 1 < self.share).then_some(number + 1)
    }

    /// Total number of received messages.
    ///
    /// # Panics
    ///
    /// If a node has not received its share.
    pub fn delivered(self, received: &[u64]) -> u64 {
        assert_eq!(received, [self.share; NODES], "each node receives its share");
        received.iter().sum()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_node_receives_its_share() {
        for share in [1, 2, 7, 8] {
            let rules = Rules { share };
            let mut received = [0; NODES];
            for node in 0..NODES {
                let (mut from, mut to, mut number) = (node, right(node), Some(0));
                while let Some(current) = number {
                    received[to] += 1;
                    number = rules.answer(current);
                    (from, to) = (to, from);
                }
            }
            assert_eq!(rules.delivered(&received), share * NODES as u64);
        }
    }

    #[test]
    #[should_panic = "each node receives its share"]
    fn a_missing_message_panics() {
        Rules { share: 8 }.delivered(&[8, 8, 7, 8, 8]);
    }
}
