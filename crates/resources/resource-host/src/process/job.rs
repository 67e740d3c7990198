//! The protocol between the host and a subreaper. Both run the same binary, so it is not versioned.
//!
//! The host sends jobs, and signal numbers for the running program. The subreaper replies with [`JobEvent`]s.

use crate::process::exec::ExecStep;
use crate::process::identity;
use resource_types::{Exit, Identity, ProcessCommand};
use std::ffi::{OsStr, OsString};
use std::io::{Read, Result};
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

/// First byte of a job. Any other byte is a signal number.
pub(crate) const JOB: u8 = 0;

/// A program, and the settings to apply to its process before `exec`.
#[derive(PartialEq, Debug)]
pub(crate) struct Job {
    /// Soft limit for open files. The host has raised its own.
    pub(crate) file_limit: Option<u64>,
    /// At most one in each hierarchy.
    pub(crate) cgroups: Vec<PathBuf>,
    pub(crate) directory: PathBuf,
    pub(crate) identity: Identity,
    /// Added to the environment inherited from the host.
    pub(crate) environment: Vec<(OsString, OsString)>,
    pub(crate) program: OsString,
    pub(crate) arguments: Vec<OsString>,
}

/// Encodes a job, starting with [`JOB`]. It is not passed as arguments, so that searching for an application by its
/// command line finds only the application.
pub(crate) fn encode(command: &ProcessCommand, file_limit: Option<u64>, cgroups: &[&Path]) -> Vec<u8> {
    let mut bytes = vec![JOB, 0, 0, 0, 0];
    let mut put = |field: &[u8]| {
        bytes.extend_from_slice(&length(field.len()));
        bytes.extend_from_slice(field);
    };
    put(file_limit.map(|limit| limit.to_string()).unwrap_or_default().as_bytes());
    cgroups.iter().for_each(|cgroup| put(cgroup.as_os_str().as_bytes()));
    put(&[]);
    put(command.directory.as_os_str().as_bytes());
    identity::to_fields(&command.identity).iter().for_each(|field| put(field.as_bytes()));
    put(command.environment.len().to_string().as_bytes());
    for (name, value) in &command.environment {
        put(name.as_bytes());
        put(value.as_bytes());
    }
    put(command.program.as_bytes());
    command.arguments.iter().for_each(|argument| put(argument.as_bytes()));
    let body = length(bytes.len() - 5);
    bytes[1..5].copy_from_slice(&body);
    bytes
}

fn length(length: usize) -> [u8; 4] {
    u32::try_from(length).unwrap_or(u32::MAX).to_le_bytes()
}

/// Reads the body that follows [`JOB`], for [`decode`].
pub(crate) fn read(host: &mut impl Read) -> Result<Vec<u8>> {
    let mut length = [0; 4];
    host.read_exact(&mut length)?;
    let mut body = vec![0; u32::from_le_bytes(length) as usize];
    host.read_exact(&mut body)?;
    Ok(body)
}

/// Decodes a job body. Called in the forked child, because each page that the subreaper writes to costs a page fault
/// after the next fork.
pub(crate) fn decode(body: &[u8]) -> Option<Job> {
    let mut fields = Fields(body);
    let file_limit = fields.next()?.to_str()?.parse().ok();
    let cgroups = fields.by_ref().take_while(|path| !path.is_empty()).map(PathBuf::from).collect();
    let directory = fields.next()?.into();
    let identity = identity::from_fields(&mut fields)?;
    let count: usize = fields.next()?.to_str()?.parse().ok()?;
    let environment = (0..count).map(|_| Some((fields.next()?, fields.next()?))).collect::<Option<_>>()?;
    Some(Job {
        file_limit,
        cgroups,
        directory,
        identity,
        environment,
        program: fields.next()?,
        arguments: fields.collect(),
    })
}

struct Fields<'a>(&'a [u8]);

impl Iterator for Fields<'_> {
    type Item = OsString;

    fn next(&mut self) -> Option<OsString> {
        let (length, rest) = self.0.split_first_chunk()?;
        let (field, rest) = rest.split_at_checked(u32::from_le_bytes(*length) as usize)?;
        self.0 = rest;
        Some(OsStr::from_bytes(field).to_owned())
    }
}

/// A message from a subreaper to the host: one tag byte and a little-endian `i32`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum JobEvent {
    /// The subreaper is ready and has this pid.
    Ready(i32),
    /// The program is running and leads this process group.
    Running(i32),
    /// The program could not be started: the failed step and the errno.
    Failed(ExecStep, i32),
    /// The output pipes are attached to this message.
    Output,
    /// Sent instead of [`JobEvent::Output`] if the program wrote nothing and its pipes are closed.
    NoOutput,
    Exited(Exit),
    /// The program and all its descendants are gone.
    Gone,
}

impl JobEvent {
    pub(crate) const BYTES: usize = 5;

    pub(crate) fn encode(self) -> [u8; JobEvent::BYTES] {
        let (kind, number) = match self {
            JobEvent::Failed(step, number) => (step as u8, number),
            JobEvent::Ready(number) => (b'i', number),
            JobEvent::Running(number) => (b'r', number),
            JobEvent::Exited(Exit::Status(number)) => (b'e', number),
            JobEvent::Exited(Exit::Signal(number)) => (b'k', number),
            JobEvent::Output => (b'w', 0),
            JobEvent::NoOutput => (b's', 0),
            JobEvent::Gone => (b'g', 0),
        };
        let [a, b, c, d] = number.to_le_bytes();
        [kind, a, b, c, d]
    }

    pub(crate) fn decode(bytes: [u8; JobEvent::BYTES]) -> JobEvent {
        let [kind, a, b, c, d] = bytes;
        let number = i32::from_le_bytes([a, b, c, d]);
        match kind {
            b'i' => JobEvent::Ready(number),
            b'r' => JobEvent::Running(number),
            b'e' => JobEvent::Exited(Exit::Status(number)),
            b'k' => JobEvent::Exited(Exit::Signal(number)),
            b'w' => JobEvent::Output,
            b's' => JobEvent::NoOutput,
            b'g' => JobEvent::Gone,
            step => JobEvent::Failed(ExecStep::from_number(step), number),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::rc::Rc;

    #[test]
    fn job_round_trips() {
        let identity = Identity { user: "www".into(), start_in_home: true, ..Identity::default() };
        let command = ProcessCommand {
            program: "prog".into(),
            arguments: vec![String::new(), "two words\n".into(), "ü".into()],
            directory: "/a b".into(),
            environment: vec![("NAME".into(), "a=b".into()), ("EMPTY".into(), String::new())],
            receive_line: Rc::new(|_, _| {}),
            identity: identity.clone(),
        };
        for (file_limit, cgroup) in [(Some(1024), Some(Path::new("/sys/fs/cgroup/x"))), (None, None)] {
            let bytes = encode(&command, file_limit, cgroup.as_slice());
            assert_eq!(bytes[0], JOB);
            let expected = Job {
                file_limit,
                cgroups: Vec::from_iter(cgroup.map(Path::to_owned)),
                directory: "/a b".into(),
                identity: identity.clone(),
                environment: vec![("NAME".into(), "a=b".into()), ("EMPTY".into(), OsString::new())],
                program: "prog".into(),
                arguments: ["", "two words\n", "ü"].map(OsString::from).to_vec(),
            };
            assert_eq!(decode(&read(&mut &bytes[1..]).unwrap()), Some(expected));
            assert!((1..bytes.len()).all(|end| read(&mut &bytes[1..end]).is_err()), "half a job is none");
        }
    }

    #[test]
    fn job_events_round_trip() {
        let events = [
            JobEvent::Ready(5),
            JobEvent::Running(70_000),
            JobEvent::Failed(ExecStep::Run, 2),
            JobEvent::Output,
            JobEvent::NoOutput,
            JobEvent::Exited(Exit::Status(3)),
            JobEvent::Exited(Exit::Signal(9)),
            JobEvent::Gone,
        ];
        assert_eq!(events.map(|event| JobEvent::decode(event.encode())), events);
    }
}
