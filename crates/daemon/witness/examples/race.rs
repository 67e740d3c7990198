//! Several nodes replace the record of a witness at the same time, each through its own mount of one share, or its own path to one disk. On each of
//! them: `race PLACE NUMBER-OF-THE-NODE VERSIONS`, where the place is a directory, or a disk by its ID, after `race resource-disk claim DEVICE race`. The
//! versions that it has written are printed. Each has to be printed by exactly one of them.

use block_device::{AskedBlocks, Order};
use consensus::io::{Record, WitnessAnswer, WitnessStep, WitnessVote};
use model::{Guid, NodeId, VoterId};
use std::process::{Command, ExitCode};
use std::sync::Arc;
use witness::{AnyPlace, FileShare, Place, PlaceError, SharedDisk, perform};

const CLUSTER: Guid = Guid([7; 16]);
/// The subcommand of `quorate` that asks disks, which is much smaller alone.
const DISK: &str = "resource-disk";

fn place(name: &str) -> AnyPlace {
    if name.starts_with('/') {
        return AnyPlace::FileShare(FileShare::new(name, CLUSTER, 1));
    }
    let command = |order: &Order| {
        let mut command = Command::new(std::env::current_exe()?);
        command.arg(DISK).args(order.to_words());
        Ok(command)
    };
    AnyPlace::Disk(SharedDisk::new(Arc::new(AskedBlocks { disk: name.into(), command }), "race", CLUSTER, 1))
}

fn main() -> Result<ExitCode, Box<dyn std::error::Error>> {
    let words: Vec<String> = std::env::args().skip(1).collect();
    if words.first().is_some_and(|word| word == DISK) {
        return Ok(block_device::program::run(std::env::args_os().skip(2)));
    }
    let [name, node, versions] = &words[..] else { return Err("race PLACE NODE VERSIONS".into()) };
    let (node, versions) = (VoterId { node: NodeId(node.parse()?), storage: 1 }, versions.parse::<u64>()?);
    let mut place = place(name);
    let found = |answer: WitnessAnswer| match answer {
        WitnessAnswer::Found { version, record } => Ok((version, record)),
        _ => Err(PlaceError::new("no record")),
    };
    // One of the nodes is first.
    place.write(1, Record::default(), Record::default())?;
    let mut known = found(perform(&mut place, WitnessStep::Read)?)?;
    while known.0 < versions {
        let (version, before) = known;
        let record = Record { term: version + 1, vote: WitnessVote::Held(node) };
        known = match perform(&mut place, WitnessStep::Replace { version: version + 1, before, record })? {
            WitnessAnswer::Written => {
                println!("{}", version + 1);
                (version + 1, record)
            }
            other => found(other)?,
        };
    }
    Ok(ExitCode::SUCCESS)
}
