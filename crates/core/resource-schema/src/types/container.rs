//! `Container`: a podman or docker container.

use crate::built_in::BuiltInType;
use crate::data_in_use::{DATA_DIRECTORY, DATA_IN_USE, GIVE_UP_DATA};
use crate::declarations::{Data, Proof, Runs, Safeguards, SecretPlace, SecretRule, Serving, StopCase, StopProof};
use crate::health_properties::{HEALTH_CHECK, HEALTH_CHECK_TIMEOUT, STARTUP_TIME};
use crate::leftover::{Leftover, LeftoverRule};
use model::property::Range;
use model::property::row::{dword, text};

pub const TYPE: BuiltInType = BuiltInType {
    private: &[
        text("Command", "the command and its arguments; if empty, the image's default"),
        DATA_IN_USE,
        text("Engine", "podman or docker; if empty, the first of these that is installed on the node"),
        super::generic_application::ENVIRONMENT,
        HEALTH_CHECK,
        HEALTH_CHECK_TIMEOUT,
        text("Image", "the image: docker.io/library/nginx:1.27").required(),
        text("Options", "additional options for `podman run`: --publish 80:80 --volume /srv/web:/usr/share/nginx/html"),
        STARTUP_TIME,
        dword(TERMINATE_DELAY, 10_000, Range::Any, "how long it may take to stop before it is killed").unit("ms"),
    ],
    optional: &[DATA_DIRECTORY, GIVE_UP_DATA],
    can_be_copied: true,
    ..BuiltInType::new("Container", "container", SAFEGUARDS)
};

const SAFEGUARDS: Safeguards = Safeguards {
    stop_proof: StopProof {
        runs: Runs::Anywhere,
        leftover: LeftoverRule::Always(Leftover::Nothing),
        cases: &[StopCase::usually("nothing", Proof::ControlGroup)],
    },
    data: Data::Directory(DATA_DIRECTORY.name),
    secrets: SecretRule {
        place: SecretPlace::Environment,
        command_lines: &["Command", "HealthCheck", "Image", "Options"],
        harmless: &[DATA_DIRECTORY.name, DATA_IN_USE.name, "Engine", "Image"],
    },
    serving: Serving::HealthCheck,
};

pub const TERMINATE_DELAY: &str = "TerminateDelay";
