//! Requests that wait for their entry to be applied, and reads that wait for an index.

use crate::effects::ClientResponse;
use crate::input::Ticket;
use model::RequestId;
use std::collections::BTreeMap;

#[derive(Default)]
pub(crate) struct PendingRequests {
    waiting: BTreeMap<RequestId, Vec<Ticket>>,
}

impl PendingRequests {
    pub(crate) fn register(&mut self, request: RequestId, ticket: Ticket) {
        self.waiting.entry(request).or_default().push(ticket);
    }

    pub(crate) fn respond(
        &mut self,
        request: RequestId,
        response: &ClientResponse,
        responses: &mut Vec<(Ticket, ClientResponse)>,
    ) {
        for ticket in self.waiting.remove(&request).unwrap_or_default() {
            responses.push((ticket, response.clone()));
        }
    }

    /// Fails all pending requests with `Retry` after a loss of leadership. This node cannot know whether their entries
    /// survive.
    pub(crate) fn fail_all(&mut self, responses: &mut Vec<(Ticket, ClientResponse)>) {
        for ticket in std::mem::take(&mut self.waiting).into_values().flatten() {
            responses.push((ticket, ClientResponse::Retry));
        }
    }
}

/// Pending linearizable reads. All reads that arrive during one round share the next round, so the cost of the quorum
/// check does not grow with the number of clients.
#[derive(Default)]
pub(crate) struct PendingReads {
    next_round: u64,
    /// Reads that wait for the next round.
    queued: Vec<Ticket>,
    in_flight: Option<(u64, Vec<Ticket>)>,
    /// Reads whose read index is confirmed but not applied yet.
    confirmed: Vec<(u64, Vec<Ticket>)>,
}

impl PendingReads {
    pub(crate) fn queue(&mut self, ticket: Ticket) {
        self.queued.push(ticket);
    }

    /// Starts a round and returns its number, if reads are queued and no round is in flight.
    pub(crate) fn start_round(&mut self) -> Option<u64> {
        if self.in_flight.is_some() || self.queued.is_empty() {
            return None;
        }
        self.next_round += 1;
        self.in_flight = Some((self.next_round, std::mem::take(&mut self.queued)));
        Some(self.next_round)
    }

    pub(crate) fn confirm(&mut self, round: u64, index: u64) {
        if let Some((number, tickets)) = self.in_flight.take_if(|(number, _)| *number == round) {
            debug_assert_eq!(number, round);
            self.confirmed.push((index, tickets));
        }
    }

    pub(crate) fn fail(&mut self, round: u64, responses: &mut Vec<(Ticket, ClientResponse)>) {
        if let Some((_, tickets)) = self.in_flight.take_if(|(number, _)| *number == round) {
            responses.extend(tickets.into_iter().map(|ticket| (ticket, ClientResponse::Retry)));
        }
    }

    /// Responds to the reads whose index is at most `applied`.
    pub(crate) fn release(&mut self, applied: u64, responses: &mut Vec<(Ticket, ClientResponse)>) {
        self.confirmed.retain_mut(|(index, tickets)| {
            if *index > applied {
                return true;
            }
            responses.extend(tickets.drain(..).map(|ticket| (ticket, ClientResponse::Readable)));
            false
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_ticket_gets_exactly_one_response() {
        let (mut requests, mut responses) = (PendingRequests::default(), Vec::new());
        let request = RequestId(5);
        requests.register(request, 1);
        requests.register(request, 2);
        requests.register(RequestId(6), 3);
        requests.respond(request, &ClientResponse::Readable, &mut responses);
        requests.respond(request, &ClientResponse::Readable, &mut responses);
        assert_eq!(responses, [(1, ClientResponse::Readable), (2, ClientResponse::Readable)]);
        responses.clear();
        requests.fail_all(&mut responses);
        requests.fail_all(&mut responses);
        assert_eq!(responses, [(3, ClientResponse::Retry)]);
    }

    #[test]
    fn reads_arriving_during_a_round_wait_for_the_next() {
        let (mut reads, mut responses) = (PendingReads::default(), Vec::new());
        assert_eq!(reads.start_round(), None);
        reads.queue(1);
        let first = reads.start_round().expect("somebody reads");
        reads.queue(2);
        assert_eq!(reads.start_round(), None, "one round at a time");
        reads.confirm(first, 10);
        let second = reads.start_round().expect("somebody came later");
        assert_ne!(first, second);
        // A confirmation of an earlier round does not confirm a later one.
        reads.confirm(first, 12);
        reads.release(9, &mut responses);
        assert_eq!(responses, [], "the state is older than the read");
        reads.release(10, &mut responses);
        reads.release(11, &mut responses);
        assert_eq!(responses, [(1, ClientResponse::Readable)]);
        responses.clear();
        reads.fail(first, &mut responses);
        assert_eq!(responses, []);
        reads.fail(second, &mut responses);
        assert_eq!(responses, [(2, ClientResponse::Retry)]);
    }
}
