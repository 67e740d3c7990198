//! `Scheduled Task`: a command that runs at set times, on the owner of its group.

use super::generic_application::{
    CPU_LIMIT, ENVIRONMENT, GROUP, LIMITS, MEMORY_LIMIT, SHELL, STOP_SIGNAL, TERMINATE_DELAY, TERMINATE_DELAY_MS, USER,
};
use crate::built_in::BuiltInType;
use crate::declarations::{Data, Runs, Safeguards, SecretPlace, SecretRule, Serving, StopCase, StopProof};
use crate::leftover::{Leftover, LeftoverRule};
use model::property::Range;
use model::property::row::{dword, list, text};

pub const TYPE: BuiltInType = BuiltInType {
    private: &[
        text("CommandLine", "the program and its arguments").required(),
        CPU_LIMIT,
        text("CurrentDirectory", "the working directory of the program"),
        ENVIRONMENT,
        text(FIRST_TIME_ZONE, "the time zone of the node on which it first came online").read_only(),
        GROUP,
        list(LAST_RESULTS, "the latest runs, oldest first: start time, node and result").read_only(),
        LIMITS,
        MEMORY_LIMIT,
        dword(RUN_TIMEOUT, 0, Range::Any, "how long a run may take before it is killed; 0 for no limit").unit("s"),
        text(SCHEDULE, "when it runs, as in a crontab, in its time zone: 30 2 * * *, @hourly").required(),
        SHELL,
        text(TIME_ZONE, "the time zone of Schedule, such as Europe/Berlin; if empty, FirstTimeZone"),
        USER,
    ],
    optional: &[
        text(STOP_SIGNAL, "the signal that asks a run to stop when its group moves; if empty, SIGTERM"),
        dword(
            TERMINATE_DELAY,
            TERMINATE_DELAY_MS as u64,
            Range::Any,
            "how long a run may take to exit after StopSignal",
        )
        .unit("ms"),
    ],
    reconfigurable: &[
        "CommandLine",
        "CurrentDirectory",
        ENVIRONMENT.name,
        GROUP.name,
        LIMITS.name,
        RUN_TIMEOUT,
        SCHEDULE,
        SHELL.name,
        STOP_SIGNAL,
        TERMINATE_DELAY,
        TIME_ZONE,
        USER.name,
    ],
    controls: &[crate::control_codes::RUN_TASK],
    can_be_copied: true,
    ..BuiltInType::new("Scheduled Task", "scheduled-task", SAFEGUARDS)
};

const SAFEGUARDS: Safeguards = Safeguards {
    stop_proof: StopProof {
        runs: Runs::BelowHost,
        leftover: LeftoverRule::Always(Leftover::Nothing),
        cases: &[StopCase::PROCESSES],
    },
    data: Data::Unknown("the program decides"),
    secrets: SecretRule {
        place: SecretPlace::Environment,
        command_lines: &["CommandLine"],
        harmless: &[
            "CurrentDirectory",
            "FirstTimeZone",
            "Group",
            "Limits",
            "Schedule",
            "Shell",
            "StopSignal",
            "TimeZone",
            "User",
        ],
    },
    serving: Serving::None("it has no clients; LastResults has the result of each run"),
};

pub const SCHEDULE: &str = "Schedule";
pub const TIME_ZONE: &str = "TimeZone";
pub const FIRST_TIME_ZONE: &str = "FirstTimeZone";
pub const RUN_TIMEOUT: &str = "RunTimeout";
pub const LAST_RESULTS: &str = "LastResults";
/// Results of a run. Any other text says why it has failed.
pub const RUNNING: &str = "running";
pub const SUCCEEDED: &str = "succeeded";
