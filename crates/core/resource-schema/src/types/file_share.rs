//! `File Share`: a directory that clients access over SMB or NFS.

use crate::NameError;
use crate::built_in::BuiltInType;
use crate::data_in_use::{DATA_IN_USE, GIVE_UP_DATA};
use crate::declarations::{Data, Proof, Runs, Safeguards, SecretPlace, SecretRule, Serving, StopCase, StopProof};
use crate::leftover::{Leftover, LeftoverRule, ResourceSettings};
use model::property::Range::Any;
use model::property::row::{ALL_BITS, SWITCH, dword, list, text};

pub const TYPE: BuiltInType = BuiltInType {
    private: &[
        list(FILE_SHARE_ADDRESSES, "SMB: the addresses to listen on; if empty, those of its group"),
        list(CLIENTS, "who may use it: 10.0.0.0/24, host names; required for NFS; for SMB, everyone if empty"),
        DATA_IN_USE,
        dword(MAX_USERS, ALL_BITS, Any, "SMB: maximum number of simultaneous connections"),
        list(
            OPTIONS,
            "additional settings of the share: smb.conf lines (valid users = @staff) or exportfs options (no_root_squash)",
        ),
        text(PATH, "the directory, with the same path on every node").required(),
        text(FILE_SHARE_PROTOCOL, "SMB or NFS; if empty, SMB"),
        dword(READ_ONLY, 0, SWITCH, "clients cannot change anything"),
        text(REMARK, "SMB: the comment that clients see next to the share's name"),
        text(FILE_SHARE_SERVER, "SMB: the server name; if empty, the network name of its group"),
        dword(
            SHARE_FLAGS,
            0,
            Any,
            "SMB flags: 0x10 to 0x30 offline caching mode, 0x800 list only files that the user may read, 0x8000 require encryption",
        ),
        text(SHARE_NAME, "SMB: the share's name; NFS clients use the path").required(),
        text(
            STATE_DIRECTORY,
            "SMB: directory for the server's databases, such as one on the group's disk; if empty, a local directory on the node",
        ),
    ],
    optional: &[GIVE_UP_DATA],
    ..BuiltInType::new(FILE_SHARE, "file-share", SAFEGUARDS)
};

const SAFEGUARDS: Safeguards = Safeguards {
    stop_proof: StopProof {
        runs: Runs::Anywhere,
        leftover: LeftoverRule::Depends(leftover),
        cases: &[
            StopCase::PROCESSES,
            StopCase {
                example: &[(FILE_SHARE_PROTOCOL, "NFS")],
                remains: "the export",
                proof: Proof::None("no client finds it without the group's address"),
            },
        ],
    },
    data: Data::Directory(PATH),
    secrets: SecretRule {
        place: SecretPlace::None("the server authenticates its clients"),
        command_lines: &["Options"],
        harmless: &[
            "Addresses",
            "Clients",
            DATA_IN_USE.name,
            "Path",
            "Protocol",
            "Remark",
            "ServerName",
            "ShareName",
            "StateDirectory",
        ],
    },
    serving: Serving::BuiltIn("the server has the share, and the directory is there"),
};

/// The name of the type.
pub const FILE_SHARE: &str = "File Share";
pub const FILE_SHARE_PROTOCOL: &str = "Protocol";
/// Two properties whose defaults come from the group.
pub const FILE_SHARE_ADDRESSES: &str = "Addresses";
pub const FILE_SHARE_SERVER: &str = "ServerName";
pub const CLIENTS: &str = "Clients";
pub const MAX_USERS: &str = "MaxUsers";
pub const OPTIONS: &str = "Options";
pub const PATH: &str = "Path";
pub const READ_ONLY: &str = "ReadOnly";
pub const REMARK: &str = "Remark";
pub const SHARE_FLAGS: &str = "ShareFlags";
pub const SHARE_NAME: &str = "ShareName";
pub const STATE_DIRECTORY: &str = "StateDirectory";

/// Extra property passed to an NFS share: 1 if its group has an NFS server of its own.
pub const GROUP_SERVER: &str = "GroupServer";

/// Returns whether an `exportfs` option needs daemons that only the machine's NFS server has: those for Kerberos, TLS
/// and pNFS.
pub fn needs_server_of_machine(options: &str) -> bool {
    options.split(',').any(|option| match option.trim().split_once('=') {
        Some(("sec", flavors)) => flavors.contains("krb5"),
        Some(("xprtsec", policies)) => policies.contains("tls"),
        _ => option.trim() == "pnfs",
    })
}

/// An NFS export lives on in the kernel, but no client can reach it without the group's address.
fn leftover(resource: &ResourceSettings<'_>) -> Leftover {
    if is_nfs(resource.text(FILE_SHARE_PROTOCOL)) { Leftover::Fenced } else { Leftover::Nothing }
}

pub fn is_nfs(protocol: &str) -> bool {
    protocol.trim().eq_ignore_ascii_case("nfs")
}

/// Characters that a share name must not contain.
pub(crate) const SHARE_NAME_FORBIDDEN: &str = "\\/[]:|<>+=;,*?\"%";

/// Validates a share name: Windows' rules apply, and names that are special to Samba are rejected.
pub fn check_share_name(name: &str) -> Result<(), NameError> {
    const RESERVED: [&str; 6] = ["global", "globals", "homes", "printers", "print$", "ipc$"];
    let is_bad = |c: char| c.is_control() || SHARE_NAME_FORBIDDEN.contains(c);
    match name {
        "" => Err(NameError::NotSet(SHARE_NAME)),
        _ if name.chars().count() > 80 || name.contains(is_bad) => Err(NameError::InvalidShare(name.to_owned())),
        // Samba ignores spaces when it compares names.
        _ if RESERVED.iter().any(|reserved| name.replace(' ', "").eq_ignore_ascii_case(reserved)) => {
            Err(NameError::ReservedShare(name.to_owned()))
        }
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::{check_share_name, needs_server_of_machine};

    #[test]
    fn kerberos_and_tls_need_server_of_machine() {
        for options in ["sec=krb5p", "rw, sec=sys:krb5", "xprtsec=mtls", "pnfs"] {
            assert!(needs_server_of_machine(options), "{options}");
        }
        for options in ["", "no_root_squash", "sec=sys", "xprtsec=none", "no_pnfs"] {
            assert!(!needs_server_of_machine(options), "{options}");
        }
    }

    #[test]
    fn share_names_are_valid_for_clients() {
        for good in ["Data", "Daten 2024", "Größe", "old$"] {
            assert_eq!(check_share_name(good), Ok(()), "{good}");
        }
        for bad in ["", "a/b", "a]", "GLOBAL", "ipc$", "a\nb"] {
            assert!(check_share_name(bad).is_err(), "{bad}");
        }
    }
}
