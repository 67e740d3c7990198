//! The safeguards that every resource type declares. Shared code reads them instead of the names of types, and the
//! tables in docs/resource-types.md are generated from them.
//!
//! Nothing here has a default, and each `None` carries its reason. `apply` reads the parts that say so: changing one of
//! those for an existing type needs a new functional level.

use crate::leftover::LeftoverRule;
use model::fold;

#[derive(Clone, Copy, Debug)]
pub struct Safeguards {
    pub stop_proof: StopProof,
    pub data: Data,
    pub secrets: SecretRule,
    pub serving: Serving,
}

/// What shows that a resource has stopped on a node that does not answer.
#[derive(Clone, Copy, Debug)]
pub struct StopProof {
    pub runs: Runs,
    /// `apply` reads it.
    pub leftover: LeftoverRule,
    /// One for each proof that the settings can lead to. The first is that of the default settings.
    pub cases: &'static [StopCase],
}

/// Where the work of a resource is done.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Runs {
    /// The resource host has nothing to stop. `apply` reads it.
    Nothing,
    /// Its processes, if it has any, are all descendants of the resource host.
    BelowHost,
    /// Also in other daemons, in the kernel's servers or in another resource.
    Anywhere,
}

#[derive(Clone, Copy, Debug)]
pub struct StopCase {
    /// Private properties that lead to this case.
    pub example: &'static [(&'static str, &'static str)],
    /// What can outlive the lease.
    pub remains: &'static str,
    pub proof: Proof,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Proof {
    None(&'static str),
    /// The lease has expired, so the resource host or its guard has frozen or killed the processes.
    Processes,
    /// The same for a control group that another daemon has filled.
    ControlGroup,
    /// The lease has expired, so the kernel drops the packets.
    Gate,
    /// The next owner has taken the disk's reservation.
    Reservation,
    /// `terminate` has succeeded, or its time is over. The latter proves nothing, so only a declaration leads here.
    TerminateOrTimer,
    /// `terminate` has succeeded, or the machine is off.
    TerminateOrOff,
}

impl StopCase {
    /// The case of a resource that consists of processes which the resource host has started.
    pub(crate) const PROCESSES: StopCase = StopCase::usually("nothing", Proof::Processes);

    pub(crate) const fn usually(remains: &'static str, proof: Proof) -> StopCase {
        StopCase { example: &[], remains, proof }
    }
}

/// Where the data of a resource lives. Each name is that of a private property. `apply` reads the disks and the images.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Data {
    None(&'static str),
    /// It may have data, but no property says where. The text says who knows.
    Unknown(&'static str),
    /// In the directory that this property names.
    Directory(&'static str),
    /// On the shared disk that this property names.
    SharedDisk(&'static str),
    /// On the replicated disk that this property names.
    ReplicatedDisk(&'static str),
    /// In the file or on the device that this property names.
    Image(&'static str),
    /// In the images that the libvirt definition in this property lists.
    DomainImages(&'static str),
}

impl Data {
    /// Returns whether the resource mounts its data at its MountPoints, for the other resources of its group.
    pub fn is_disk(self) -> bool {
        matches!(self, Data::SharedDisk(_) | Data::ReplicatedDisk(_))
    }

    /// Returns the property in whose place a start uses the device that StorageInUse records.
    pub fn recorded_device(self) -> Option<&'static str> {
        match self {
            Data::SharedDisk(property) | Data::Image(property) => Some(property),
            _ => None,
        }
    }

    /// Returns whether StorageInUse records the images of a domain.
    pub fn has_recorded_images(self) -> bool {
        matches!(self, Data::DomainImages(_))
    }
}

/// Which private properties hold secrets, and which must not.
#[derive(Clone, Copy, Debug)]
pub struct SecretRule {
    pub place: SecretPlace,
    /// The properties that become arguments of a program, which every user of the machine can see.
    pub command_lines: &'static [&'static str],
    /// The texts that hold no password, whatever they are set to. Accounts that can only read get no others.
    pub harmless: &'static [&'static str],
}

/// Where a type expects secrets. Beyond that, any property whose name suggests a password is treated as one.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum SecretPlace {
    None(&'static str),
    /// In these properties, in clear or as a reference to a secret.
    Properties(&'static [&'static str]),
    /// In these properties, which the command that sets them encrypts. `apply` reads those of a witness.
    Encrypted(&'static [&'static str]),
    /// In the variables of Environment.
    Environment,
    /// In parameters that another program defines, whose names are all that there is to go by.
    Parameters,
}

impl SecretPlace {
    /// Returns whether the whole value of this property is a secret.
    pub fn includes(self, property: &str) -> bool {
        matches!(self, SecretPlace::Properties(names) | SecretPlace::Encrypted(names)
            if names.iter().any(|name| fold::equals(name, property)))
    }
}

impl SecretRule {
    /// For a type that has neither secrets nor command lines.
    pub(crate) const fn none(reason: &'static str, harmless: &'static [&'static str]) -> SecretRule {
        SecretRule { place: SecretPlace::None(reason), command_lines: &[], harmless }
    }
}

/// What shows that clients are served.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Serving {
    None(&'static str),
    /// The probe or command in the property HealthCheck. If that is empty, nothing does.
    HealthCheck,
    /// The answer of the script or agent, which a new process can give at any time.
    OwnCheck,
    /// A check of the type itself. The text says what it finds.
    BuiltIn(&'static str),
}
