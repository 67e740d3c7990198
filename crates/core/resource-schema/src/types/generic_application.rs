//! `Generic Application`: any program that stays in the foreground.

use crate::built_in::BuiltInType;
use crate::data_in_use::{DATA_DIRECTORY, DATA_IN_USE, GIVE_UP_DATA};
use crate::declarations::{Data, Runs, Safeguards, SecretPlace, SecretRule, Serving, StopCase, StopProof};
use crate::health_properties::{HEALTH_CHECK, HEALTH_CHECK_TIMEOUT, STARTUP_TIME};
use crate::leftover::{Leftover, LeftoverRule};
use model::property::row::{SWITCH, dword, list, text};
use model::property::{Property, Range};

pub const TYPE: BuiltInType = BuiltInType {
    private: &[
        text("CommandLine", "the program and its arguments").required(),
        CPU_LIMIT,
        text("CurrentDirectory", "the working directory of the program").required(),
        DATA_IN_USE,
        ENVIRONMENT,
        GROUP,
        HEALTH_CHECK,
        HEALTH_CHECK_TIMEOUT,
        dword("InteractWithDesktop", 0, SWITCH, "no effect; kept for old clients"),
        LIMITS,
        MEMORY_LIMIT,
        SHELL,
        STARTUP_TIME,
        text(STOP_SIGNAL, "the signal that asks the program to stop: SIGINT, SIGQUIT ...; if empty, SIGTERM"),
        dword("UseNetworkName", 0, SWITCH, "the program sees the network name of its group as its host name"),
        USER,
    ],
    optional: &[
        DATA_DIRECTORY,
        GIVE_UP_DATA,
        dword(
            TERMINATE_DELAY,
            TERMINATE_DELAY_MS as u64,
            Range::Any,
            "how long the program may take to exit after StopSignal before it gets SIGKILL",
        )
        .unit("ms"),
    ],
    controls: &[crate::control_codes::SEND_SIGNAL],
    can_be_copied: true,
    ..BuiltInType::new("Generic Application", "generic-application", SAFEGUARDS)
};

const SAFEGUARDS: Safeguards = Safeguards {
    stop_proof: StopProof {
        runs: Runs::BelowHost,
        leftover: LeftoverRule::Always(Leftover::Nothing),
        cases: &[StopCase::PROCESSES],
    },
    data: Data::Directory(DATA_DIRECTORY.name),
    secrets: SecretRule {
        place: SecretPlace::Environment,
        command_lines: &["CommandLine", "HealthCheck"],
        harmless: &[
            "CurrentDirectory",
            DATA_DIRECTORY.name,
            DATA_IN_USE.name,
            "Group",
            "Limits",
            "Shell",
            "StopSignal",
            "User",
        ],
    },
    serving: Serving::HealthCheck,
};

pub const STOP_SIGNAL: &str = "StopSignal";
pub const TERMINATE_DELAY: &str = "TerminateDelay";
pub const TERMINATE_DELAY_MS: u32 = 5_000;

pub const ENVIRONMENT: Property =
    list("Environment", "NAME=value strings that are added to the environment of the program");
pub const CPU_LIMIT: Property = dword(
    "CpuLimit",
    0,
    Range::Any,
    "the CPU time that its processes may use together: 100 for one core, 0 for no limit",
)
.unit("%");
pub const MEMORY_LIMIT: Property = dword(
    "MemoryLimit",
    0,
    Range::Any,
    "the memory that its processes may use together before one is killed; 0 for no limit",
)
.unit("MB");
pub const GROUP: Property = text("Group", "the group that the program runs as; if empty, the primary group of User");
pub const LIMITS: Property =
    list("Limits", "resource limits of the program: nofile=65536, core=unlimited, memlock=1G:2G");
pub const SHELL: Property =
    text("Shell", "the shell that runs CommandLine, such as /bin/sh; if empty, the program runs without a shell");
pub const USER: Property = text(
    "User",
    "the user that the program runs as, with that user's groups and HOME; if empty, the user of the cluster service, usually root",
);
