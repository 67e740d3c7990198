//! Each canary breaks one rule, and the invariant of that rule has to catch it: no other one counts.
//!
//! `canary-seeds.txt` has a seed that catches each. When a change to the simulation outdates it, the test searches for another, which takes longer;
//! `UPDATE_CASES=1` records what it finds.

use crate::seeds::{CHAOS_MS, threads};
use simulator::Canary;
use simulator::run::{Conditions, run_seed, run_seeds};
use std::collections::BTreeMap;
use std::sync::Mutex;

const RECORDED: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/simulation/canary-seeds.txt");
/// Seeds that a broken rule may take to be seen here: failovers that count twice are rare in so short a time.
const CANARY_SEEDS: u64 = 500;
/// Simulated milliseconds with faults, for the rules of the hand-over.
const HAND_OVER_CHAOS_MS: u64 = 15_000;

/// Held while the file is read or written.
static FILE: Mutex<()> = Mutex::new(());

fn recorded() -> BTreeMap<String, u64> {
    let text = std::fs::read_to_string(RECORDED).expect("it is in the repository");
    let rows = text.lines().map(|line| line.split_once(' ').expect("a canary and a seed"));
    rows.map(|(canary, seed)| (canary.to_owned(), seed.parse().expect("a seed"))).collect()
}

fn caught(canary: Canary) {
    caught_within(CHAOS_MS, canary);
}

fn caught_within(chaos_ms: u64, canary: Canary) {
    let (name, conditions) = (format!("{canary:?}"), Conditions::new(chaos_ms, canary));
    let seed = FILE.lock().map(|_held| recorded().remove(&name)).unwrap();
    if seed.is_some_and(|seed| run_seed(seed, &conditions, false).is_err()) {
        return;
    }
    let failure = run_seeds(0, CANARY_SEEDS, &conditions, threads()).failure;
    let failure =
        failure.unwrap_or_else(|| panic!("{name} was not caught by {:?} in {CANARY_SEEDS} seeds", canary.caught_by()));
    if std::env::var_os("UPDATE_CASES").is_some() {
        let _held = FILE.lock().unwrap();
        let mut seeds = recorded();
        seeds.insert(name, failure.seed);
        let text: String = seeds.iter().map(|(canary, seed)| format!("{canary} {seed}\n")).collect();
        std::fs::write(RECORDED, text).expect("the file can be written");
    }
}

#[test]
fn a_group_that_moves_before_the_lease_has_ended_is_caught() {
    caught(Canary::RemoveBeforeLeaseEnd);
}

#[test]
fn a_grant_after_a_removal_was_proposed_is_caught() {
    caught(Canary::GrantWhileRemoving);
}

#[test]
fn an_agent_that_starts_before_it_applied_the_grants_index_is_caught() {
    caught(Canary::StartBeforeGrantIndex);
}

#[test]
fn a_resource_host_that_goes_on_without_a_lease_is_caught() {
    caught(Canary::HostIgnoresLease);
}

#[test]
fn a_resource_that_runs_without_its_providers_is_caught() {
    caught(Canary::IgnoreDependencies);
}

#[test]
fn enforced_anti_affinity_that_is_not_looked_at_is_caught() {
    caught(Canary::IgnoreAntiAffinity);
}

#[test]
fn a_forgotten_offline_request_is_caught() {
    caught(Canary::ForgetOffline);
}

#[test]
fn restarts_that_are_not_counted_are_caught() {
    caught(Canary::ForgetRestarts);
}

#[test]
fn a_child_that_outlives_its_application_unnoticed_is_caught() {
    caught(Canary::ForgetChildren);
}

#[test]
fn a_node_that_decides_otherwise_is_noticed_by_the_cluster() {
    caught(Canary::OneDecidesOtherwise);
}

/// Who is behind has some seconds, and what runs nowhere some more.
#[test]
fn a_node_that_does_not_keep_up_and_keeps_its_lease_is_caught() {
    caught_within(simulator::run::CHAOS_MS, Canary::GrantToWhoIsBehind);
}

#[test]
fn a_voter_that_answers_for_the_leader_is_caught() {
    caught(Canary::AnswerWhatIsBrought);
}

#[test]
fn a_node_that_starts_although_its_log_was_lost_is_caught() {
    caught(Canary::StartFromLostDisk);
}

#[test]
fn a_late_retry_that_is_taken_for_a_new_request_is_caught() {
    caught(Canary::RetryAsNew);
}

#[test]
fn a_queue_that_is_not_looked_at_again_is_caught() {
    caught(Canary::ForgetQueue);
}

#[test]
fn a_group_that_starts_before_its_providers_is_caught() {
    caught(Canary::IgnoreStartOrder);
}

/// It takes several failovers of one group.
#[test]
fn failovers_that_are_not_counted_are_caught() {
    caught_within(simulator::run::CHAOS_MS, Canary::ForgetFailovers);
}

#[test]
fn a_witness_that_votes_for_anybody_is_caught() {
    caught_within(simulator::run::CHAOS_MS, Canary::AnybodyGetsTheWitness);
}

#[test]
fn a_leader_that_counts_a_witness_without_its_vote_is_caught() {
    caught_within(simulator::run::CHAOS_MS, Canary::AnybodyCountsTheWitness);
}

/// Its groups move while it runs them.
#[test]
fn a_machine_that_is_on_again_and_counts_as_off_is_caught() {
    caught(Canary::EndAnyLife);
}

/// Its nodes run their groups beside the cluster that goes on without them.
#[test]
fn what_is_left_after_forced_quorum_and_goes_on_is_caught() {
    caught_within(simulator::run::CHAOS_MS, Canary::ForgetLeftBehind);
}

#[test]
fn epochs_that_are_given_again_after_forced_quorum_are_caught() {
    caught_within(simulator::run::CHAOS_MS, Canary::ForgetEpochs);
}

#[test]
fn a_voter_that_answers_an_earlier_leader_is_caught() {
    caught_within(simulator::run::CHAOS_MS, Canary::AcknowledgeLowerTerms);
}

#[test]
fn a_removal_that_forgets_renewals_is_caught() {
    caught(Canary::ForgetRenewals);
}

#[test]
fn a_last_word_that_is_believed_without_its_signature_is_caught() {
    caught(Canary::BelieveAnyLastWord);
}

#[test]
fn a_distant_node_that_is_removed_as_if_it_were_near_is_caught() {
    caught(Canary::ForgetDistance);
}

#[test]
fn a_node_that_stays_on_one_network_is_caught() {
    caught(Canary::StayOnOneNetwork);
}

#[test]
fn a_witness_that_is_asked_without_need_is_caught() {
    caught(Canary::AlwaysTakeTheWitness);
}

#[test]
fn a_witness_that_follows_an_earlier_leader_is_caught() {
    caught_within(simulator::run::CHAOS_MS, Canary::AnyLeaderGetsTheWitness);
}

#[test]
fn a_witness_that_is_created_twice_is_caught() {
    caught_within(simulator::run::CHAOS_MS, Canary::CreateTheWitnessAgain);
}

#[test]
fn a_bucket_that_ignores_conditions_is_caught() {
    caught_within(simulator::run::CHAOS_MS, Canary::WitnessIgnoresConditions);
}

#[test]
fn a_survivor_that_stays_in_quarantine_is_caught() {
    caught_within(2 * simulator::run::CHAOS_MS, Canary::QuarantineTheSurvivor);
}

#[test]
fn a_long_wait_for_a_node_that_was_just_lost_is_caught() {
    caught_within(simulator::run::CHAOS_MS, Canary::ForgetLostLease);
}

#[test]
fn a_witness_in_a_bare_mount_point_is_caught() {
    caught_within(simulator::run::CHAOS_MS, Canary::TrustOwnMountPoint);
}

#[test]
fn a_leader_that_counts_on_a_hung_disk_is_caught() {
    caught_within(simulator::run::CHAOS_MS, Canary::CountStalledVoters);
}

#[test]
fn a_leader_that_counts_on_a_follower_without_datagrams_is_caught() {
    caught_within(simulator::run::CHAOS_MS, Canary::CountUnresponsiveVoters);
}

#[test]
fn a_candidate_that_does_not_wait_for_the_witness_is_caught() {
    caught_within(simulator::run::CHAOS_MS, Canary::CampaignDuringACall);
}

#[test]
fn a_lease_that_is_too_short_for_the_witness_is_caught() {
    caught_within(simulator::run::CHAOS_MS, Canary::IgnoreWitnessLatency);
}

#[test]
fn a_record_that_stays_behind_the_log_is_caught() {
    caught_within(2 * simulator::run::CHAOS_MS, Canary::NeverAdvanceTheWitness);
}

#[test]
fn a_copy_of_a_node_that_campaigns_is_caught() {
    caught_within(simulator::run::CHAOS_MS, Canary::CampaignFromAnyAddress);
}

#[test]
fn a_503_that_is_not_retried_is_caught() {
    caught_within(simulator::run::CHAOS_MS, Canary::GiveUpOnABusyWitness);
}

#[test]
fn a_mistyped_witness_that_replaces_the_working_one_is_caught() {
    caught_within(2 * simulator::run::CHAOS_MS, Canary::DropTheOldWitnessEarly);
}

#[test]
fn a_hung_share_that_delays_its_successor_is_caught() {
    caught_within(2 * simulator::run::CHAOS_MS, Canary::OneThreadForAllWitnesses);
}

#[test]
fn an_unreported_split_brain_is_caught() {
    caught_within(simulator::run::CHAOS_MS, Canary::IgnoreOtherCluster);
}

#[test]
fn an_older_host_that_refuses_without_advice_is_caught() {
    caught(Canary::IgnoreOlderHost);
}

#[test]
fn a_second_vote_that_anybody_has_is_caught() {
    caught(Canary::AnybodyHasSecondVotes);
}

#[test]
fn a_successor_that_believes_a_grant_for_its_predecessors_renewal_is_caught() {
    caught_within(HAND_OVER_CHAOS_MS, Canary::BelievePredecessorsGrant);
}

#[test]
fn a_leader_that_grants_a_longer_lease_before_it_has_applied_that_it_may_is_caught() {
    caught_within(HAND_OVER_CHAOS_MS, Canary::GrantBeforeApplied);
}

#[test]
fn a_removal_that_forgets_the_longer_lease_is_caught() {
    caught_within(HAND_OVER_CHAOS_MS, Canary::IgnoreOwnLeases);
}

#[test]
fn a_successor_that_does_not_tell_of_its_long_lease_is_caught() {
    caught_within(simulator::run::CHAOS_MS, Canary::ForgetLongLease);
}

#[test]
fn a_successor_that_does_not_know_what_it_started_is_caught() {
    caught_within(HAND_OVER_CHAOS_MS, Canary::ForgetAttempts);
}

/// It has forgotten what the first one acknowledged after it was forked off.
#[test]
fn a_second_process_beside_the_first_is_caught() {
    caught_within(HAND_OVER_CHAOS_MS, Canary::SecondProcess);
}
