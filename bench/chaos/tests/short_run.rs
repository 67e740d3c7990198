//! A minute of chaos. PostgreSQL is left to the longer runs, because its setup and recovery take as long again.

use std::process::Command;

#[test]
fn cluster_survives_a_pause_and_the_loss_of_a_node() {
    let Some(()) = lab::root_or_skip("give the machines their own disks") else { return };
    if ["ip", "nft", "mkfs.ext4", "cc"].into_iter().any(|program| lab::program_or_skip(program).is_none()) {
        return;
    }
    let Some(quorate) = lab::or_skip(lab::workspace_binary("quorate")) else { return };
    let output = Command::new(env!("CARGO_BIN_EXE_bench-chaos"))
        .args(["--seed", "53814", "--rounds", "2", "--without", "postgres"])
        .args(["--evidence", concat!(env!("CARGO_TARGET_TMPDIR"), "/chaos")])
        .arg("--quorate")
        .arg(quorate)
        .output()
        .unwrap();
    println!("{}", String::from_utf8_lossy(&output.stdout));
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
}
