//! Exit statuses of the CLI, and [`Failure`], the error that pairs one with a message for the user.

use client::Client;
use model::{Refusal, Win32Code};
use schemars::JsonSchema;
use serde::Serialize;
use std::fmt;
use std::process::ExitCode;

/// Exit statuses.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Exit {
    Success,
    /// The cluster refused the request, or this program did on its behalf.
    Refused,
    /// The request was accepted and has changed something, but was not met.
    Failed,
    /// Invalid command-line usage.
    Usage,
    /// No service responded.
    Unreachable,
    /// A check such as `status --check` or `diff` found something, which has already been printed.
    CheckFailed,
    /// The operation was or may have been started, and its outcome is unknown.
    Unknown,
    /// A command-specific status of `check` or `drbd`, whose result has already been printed.
    Custom(u8),
}

impl Exit {
    pub(crate) fn code(self) -> ExitCode {
        ExitCode::from(match self {
            Exit::Success => 0,
            Exit::Refused | Exit::Failed | Exit::CheckFailed => 1,
            Exit::Usage => 2,
            Exit::Unreachable => 3,
            Exit::Unknown => 4,
            Exit::Custom(status) => status,
        })
    }
}

/// Error of a command, with its exit status.
#[derive(Clone, PartialEq, Debug)]
pub(crate) struct Failure {
    pub(crate) exit: Exit,
    pub(crate) refusal: Refusal,
}

/// An error as `-o json` writes it to stderr.
#[derive(Serialize, JsonSchema, Debug)]
pub(crate) struct FailureView<'a> {
    pub(crate) code: u32,
    pub(crate) name: &'a str,
    pub(crate) message: &'a str,
    pub(crate) next: &'a str,
    /// `refused`: the operation was not executed. `failed`: it was, in whole or in part, without the intended result.
    /// `unknown`: it may have been, or may still be.
    pub(crate) outcome: &'static str,
}

impl Failure {
    /// Creates an error for a request that cannot be executed.
    pub(crate) fn refused(code: Win32Code, message: impl Into<String>) -> Failure {
        Failure { exit: Exit::Refused, refusal: Refusal::new(code, message) }
    }

    /// Creates an error for a request that was executed without the intended result.
    pub(crate) fn failed(code: Win32Code, message: impl Into<String>) -> Failure {
        Failure { exit: Exit::Failed, refusal: Refusal::new(code, message) }
    }

    /// Marks a refusal that has come after part of the command was executed.
    #[must_use]
    pub(crate) fn after_changes(self) -> Failure {
        if self.exit == Exit::Refused { Failure { exit: Exit::Failed, ..self } } else { self }
    }

    /// Creates an error for an invalid command line.
    pub(crate) fn usage(message: impl Into<String>) -> Failure {
        Failure { exit: Exit::Usage, refusal: Refusal::new(Win32Code::ERROR_INVALID_PARAMETER, message) }
    }

    /// Converts the refusal of a function that has looked only at the arguments.
    pub(crate) fn of_arguments(refusal: Refusal) -> Failure {
        let is_usage = refusal.code == Win32Code::ERROR_INVALID_PARAMETER;
        Failure { exit: if is_usage { Exit::Usage } else { Exit::Refused }, refusal }
    }

    /// Creates an error from a local I/O error, such as an unreadable file.
    pub(crate) fn io(context: impl fmt::Display, error: &std::io::Error) -> Failure {
        let code = match error.kind() {
            std::io::ErrorKind::NotFound => Win32Code::ERROR_FILE_NOT_FOUND,
            std::io::ErrorKind::PermissionDenied => Win32Code::ERROR_ACCESS_DENIED,
            std::io::ErrorKind::AlreadyExists => Win32Code::ERROR_ALREADY_EXISTS,
            _ => Win32Code::ERROR_INVALID_DATA,
        };
        Failure::refused(code, format!("{context}: {error}"))
    }

    #[must_use]
    pub(crate) fn next(mut self, command: impl Into<String>) -> Failure {
        self.refusal.next = command.into();
        self
    }

    /// Adjusts the error for the requests already sent through `client`: after a change, the outcome may be unknown.
    #[must_use]
    pub(crate) fn in_view_of_changes(self, client: &Client) -> Failure {
        if self.exit == Exit::Usage {
            return self;
        }
        let refusal = client.in_view_of_changes(self.refusal);
        let unknown = refusal.code == Win32Code::ERROR_TIMEOUT && client.may_have_changed();
        Failure { exit: if unknown { Exit::Unknown } else { self.exit }, refusal }
    }

    pub(crate) fn view(&self) -> FailureView<'_> {
        FailureView {
            code: self.refusal.code.number(),
            name: self.refusal.code.name(),
            message: &self.refusal.message,
            next: &self.refusal.next,
            outcome: match self.exit {
                Exit::Unknown => "unknown",
                Exit::Failed => "failed",
                _ => "refused",
            },
        }
    }
}

impl From<Refusal> for Failure {
    fn from(refusal: Refusal) -> Failure {
        let unreachable = refusal.code == Win32Code::RPC_S_SERVER_UNAVAILABLE;
        Failure { exit: if unreachable { Exit::Unreachable } else { Exit::Refused }, refusal }
    }
}
