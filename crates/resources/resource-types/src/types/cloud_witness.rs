//! `Cloud Witness`: a bucket or container that every node can reach. The resource is only a placeholder: the service
//! writes the witness data (docs/decisions/0015-witness.md), and `quorate validate` checks that the storage responds.

use crate::Context;
use crate::built_in::{BuiltInType, CAN_BE_QUORUM};
use crate::leftover::{Leftover, LeftoverRule};
use crate::placeholder::Placeholder;
use model::property::row::text;

pub const CLOUD_WITNESS: &str = "Cloud Witness";

pub(super) const TYPE: BuiltInType = BuiltInType {
    private: &[
        text("AccountName", "the storage account, or the id of an access key").required(),
        text("ContainerName", "the container or bucket; if empty, msft-cloud-witness"),
        text("EndpointInfo", "domain or URL of the service; if empty, the provider's default"),
        text("PrimaryKey", "the key; `quorate quorum set --cloud` stores it encrypted"),
        text("PrimaryToken", "a shared access signature, instead of a key"),
        text("Provider", "S3 for S3-compatible storage; otherwise Azure Blob Storage"),
        text("Region", "region of the bucket; if empty, us-east-1"),
    ],
    level: 2,
    characteristics: CAN_BE_QUORUM,
    ..BuiltInType::new(CLOUD_WITNESS, "cloud-witness", LeftoverRule::Always(Leftover::Nothing), || {
        Box::new(Placeholder(check))
    })
};

fn check(context: &Context) -> Result<(), String> {
    match context.start.text("AccountName") {
        "" => Err("AccountName is not set".into()),
        _ => Ok(()),
    }
}
