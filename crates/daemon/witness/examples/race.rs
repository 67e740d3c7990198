//! Races several nodes to replace a witness's record, each through its own mount of one share or its own path to one
//! disk.
//!
//! On each node, run `race PLACE NUMBER-OF-THE-NODE VERSIONS`. `PLACE` is a directory, or the ID of a disk after `race
//! resource-disk '{"Claim":{"disk":"sdb","owner":"race"}}'`. Each node prints the versions that it wrote; every version
//! must be printed by exactly one node.

use block_device::{DiskOperation, SubprocessBlocks};
use consensus::io::{Record, WitnessRequest, WitnessResponse, WitnessVote};
use model::{Guid, NodeId, VoterId};
use std::process::{Command, ExitCode};
use std::sync::Arc;
use witness::{AnyWitnessStore, FileShare, SharedDisk, WitnessStoreError, execute};

const CLUSTER: Guid = Guid([7; 16]);
/// The `quorate` subcommand that accesses disks. This example includes it, because it is much smaller than the whole
/// binary.
const DISK: &str = "resource-disk";

fn open_store(name: &str) -> AnyWitnessStore {
    if name.starts_with('/') {
        return Box::new(FileShare::new(name, CLUSTER, 1));
    }
    let command = |order: &DiskOperation| {
        let mut command = Command::new(std::env::current_exe()?);
        command.arg(DISK).args(order.to_args());
        Ok(command)
    };
    Box::new(SharedDisk::new(Arc::new(SubprocessBlocks { disk: name.into(), command }), "race", CLUSTER, 1))
}

fn main() -> Result<ExitCode, Box<dyn std::error::Error>> {
    let args: Vec<String> = std::env::args().skip(1).collect();
    if args.first().is_some_and(|arg| arg == DISK) {
        return Ok(block_device::subcommand::run(std::env::args_os().skip(2)));
    }
    let [name, node, versions] = &args[..] else { return Err("race PLACE NODE VERSIONS".into()) };
    let (node, versions) = (VoterId { node: NodeId(node.parse()?), storage: 1 }, versions.parse::<u64>()?);
    let mut store = open_store(name);
    let found = |response: WitnessResponse| match response {
        WitnessResponse::Found { version, record } => Ok((version, record)),
        _ => Err(WitnessStoreError::new("no record")),
    };
    // One of the nodes wins the first write.
    store.write(1, Record::default(), Record::default())?;
    let mut latest = found(execute(&mut *store, WitnessRequest::Read)?)?;
    while latest.0 < versions {
        let (version, before) = latest;
        let record = Record { term: version + 1, vote: WitnessVote::Held(node) };
        latest = match execute(&mut *store, WitnessRequest::Replace { version: version + 1, before, record })? {
            WitnessResponse::Written => {
                println!("{}", version + 1);
                (version + 1, record)
            }
            other => found(other)?,
        };
    }
    Ok(ExitCode::SUCCESS)
}
