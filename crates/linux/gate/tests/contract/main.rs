//! Contract tests for `Gate`, run against both forms and observed by a client at the other end of a veth pair. Each
//! test runs in its own network namespaces; the gate owner, the service and the client are separate processes.

mod actor;
mod bridge;
mod cases;
mod client;
mod fixture;
mod frames;
mod frozen_renewal;
mod interference;
mod namespace;
mod owner;
mod service;

/// Generates one test per case and form.
macro_rules! contract {
    ($($module:ident :: $case:ident),* $(,)?) => {
        mod strict {
            $(#[test] fn $case() {
                crate::namespace::in_namespace(concat!("strict::", stringify!($case)), gate::Form::Strict, crate::$module::$case);
            })*
        }
        mod nftables {
            $(#[test] fn $case() {
                crate::namespace::in_namespace(concat!("nftables::", stringify!($case)), gate::Form::Nftables, crate::$module::$case);
            })*
        }
    };
}

contract!(
    cases::address_is_shut_after_guard_and_open_after_renewal,
    cases::gate_shuts_at_deadline_while_owner_is_stopped,
    cases::gate_stays_shut_after_owner_is_killed,
    cases::two_addresses_are_independent,
    cases::renewal_never_opens_past_its_deadline,
    cases::renewals_lose_no_packets,
    cases::unguarded_traffic_is_unaffected,
    cases::renewal_handles_100_addresses,
    cases::gates_with_different_names_are_independent,
    cases::invalid_calls_return_specific_errors,
    cases::removed_interface_causes_no_panic,
    cases::cleanup_succeeds_without_leftovers,
    cases::best_available_form_is_chosen,
    cases::ruleset_flush_opens_nothing,
    cases::ingress_qdisc_forces_nftables_fallback,
    bridge::bridge_is_gated_but_forwarded_traffic_is_not,
    frozen_renewal::frozen_renewal_opens_nothing,
    interference::later_filters_open_nothing,
    interference::new_interface_is_gated,
    interference::time_namespace_forces_nftables_fallback,
);

/// Not a test: the entry point of this binary when it runs as a child process of a test.
#[test]
fn role() {
    match std::env::var(actor::ROLE).as_deref() {
        Ok("owner") => owner::run(),
        Ok("client") => client::run(),
        Ok("service") => service::run(),
        _ => {}
    }
}
