//! `Cloud Witness`: a bucket or container that every node can reach.

use crate::built_in::{BuiltInType, CAN_BE_QUORUM};
use crate::declarations::{Data, Proof, Runs, Safeguards, SecretPlace, SecretRule, Serving, StopCase, StopProof};
use crate::leftover::{Leftover, LeftoverRule};
use model::property::row::text;

pub const TYPE: BuiltInType = BuiltInType {
    private: &[
        text("AccountName", "the storage account, or the id of an access key").required(),
        text("ContainerName", "the container or bucket; if empty, msft-cloud-witness"),
        text("EndpointInfo", "domain or URL of the service; if empty, the provider's default"),
        text("PrimaryKey", "the key; `quorate quorum set --cloud` stores it encrypted"),
        text("PrimaryToken", "a shared access signature, instead of a key"),
        text("Provider", "S3 for S3-compatible storage; otherwise Azure Blob Storage"),
        text("Region", "region of the bucket; if empty, us-east-1"),
    ],
    characteristics: CAN_BE_QUORUM,
    ..BuiltInType::new(CLOUD_WITNESS, "cloud-witness", SAFEGUARDS)
};

const SAFEGUARDS: Safeguards = Safeguards {
    stop_proof: StopProof {
        runs: Runs::Nothing,
        leftover: LeftoverRule::Always(Leftover::Nothing),
        cases: &[StopCase::usually("nothing", Proof::None("it runs nothing"))],
    },
    data: Data::None("the cluster service keeps the record of the witness"),
    secrets: SecretRule {
        place: SecretPlace::Encrypted(&["PrimaryKey", "PrimaryToken"]),
        command_lines: &[],
        harmless: &["AccountName", "ContainerName", "EndpointInfo", "Provider", "Region"],
    },
    serving: Serving::None("it has no clients; `quorate validate` tries the storage"),
};

pub const CLOUD_WITNESS: &str = "Cloud Witness";
