//! `File Share Witness`: a directory on a share that every node has mounted.

use crate::built_in::{BuiltInType, CAN_BE_QUORUM};
use crate::declarations::{Data, Proof, Runs, Safeguards, SecretRule, Serving, StopCase, StopProof};
use crate::leftover::{Leftover, LeftoverRule};
use model::property::Range::Within;
use model::property::row::{SWITCH, dword, text};

pub const TYPE: BuiltInType = BuiltInType {
    private: &[
        dword("ArbitrationDelay", 6, Within(0, 60), "no effect; kept for old clients").unit("s"),
        dword("ImpersonateCNO", 1, SWITCH, "no effect; kept for old clients").read_only(),
        text(SHARE_PATH, "the directory, with the same path on every node").required(),
    ],
    characteristics: CAN_BE_QUORUM,
    ..BuiltInType::new(FILE_SHARE_WITNESS, "file-share-witness", SAFEGUARDS)
};

const SAFEGUARDS: Safeguards = Safeguards {
    stop_proof: StopProof {
        runs: Runs::Nothing,
        leftover: LeftoverRule::Always(Leftover::Nothing),
        cases: &[StopCase::usually("nothing", Proof::None("it runs nothing"))],
    },
    data: Data::None("the cluster service keeps the record of the witness"),
    secrets: SecretRule::none("the nodes mount the share themselves", &["SharePath"]),
    serving: Serving::BuiltIn("the directory is writable"),
};

/// The name of the type.
pub const FILE_SHARE_WITNESS: &str = "File Share Witness";
/// The property that names the directory.
pub const SHARE_PATH: &str = "SharePath";
