//! `Primary Role` and `Standby Role`: tie a group to the primary copy of a replicated resource, or to a standby.
//!
//! No resource host runs them. The state machine derives their states from that of the copy on their owner.

use crate::built_in::BuiltInType;
use crate::declarations::{Data, Proof, Runs, Safeguards, SecretRule, Serving, StopCase, StopProof};
use crate::leftover::{Leftover, LeftoverRule};
use model::property::Property;
use model::property::row::{qword, text};

pub const PRIMARY_TYPE: BuiltInType = role("Primary Role", "primary-role");
pub const STANDBY_TYPE: BuiltInType = role("Standby Role", "standby-role");

/// Every copy of a replicated resource has these private properties, whatever its type.
pub const REPLICA_ROLE: Property = text("ReplicaRole", "Primary, Standby, Joining or Stopped").read_only();
pub const REPLICA_LAG: Property =
    qword("ReplicaLag", u64::MAX, "how much of the primary's log it lacks; all bits set if that is unknown")
        .unit("bytes")
        .read_only();

const fn role(name: &'static str, implementation: &'static str) -> BuiltInType {
    BuiltInType::new(name, implementation, SAFEGUARDS)
}

const SAFEGUARDS: Safeguards = Safeguards {
    stop_proof: StopProof {
        runs: Runs::Anywhere,
        leftover: LeftoverRule::Always(Leftover::Nothing),
        cases: &[StopCase::usually("whatever its copy leaves", Proof::None("the proof of that copy counts"))],
    },
    data: Data::None("its copy has the data"),
    secrets: SecretRule::none("it has no properties", &[]),
    serving: Serving::None("its state follows that of its copy"),
};
