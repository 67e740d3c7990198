//! The files in which libvirt keeps the status of running domains. They can be read while libvirt is busy or hangs.
//!
//! libvirt has no hook for snapshots and block jobs. But it writes the status before such a job, and again before it
//! reports the end. [`watch`] delays each write until the previous one has been dealt with.

use crate::{Definition, Error};
use nix::errno::Errno;
use nix::sys::fanotify::{
    EventFFlags, Fanotify, FanotifyEvent, FanotifyResponse, InitFlags, MarkFlags, MaskFlags, Response,
};
use roxmltree::Document;
use std::fs::{self, File};
use std::io;
use std::os::fd::AsRawFd;
use std::sync::Arc;

const DIRECTORY: &str = "/run/libvirt/qemu";

pub struct Status {
    pub definition: Definition,
    pub is_taking_snapshot: bool,
    /// The targets of the disks with a copy or a commit that can be pivoted.
    pub mirrored: Vec<String>,
}

/// Returns whether libvirt has run since the machine has started.
pub fn is_available() -> bool {
    std::path::Path::new(DIRECTORY).exists()
}

pub fn read(domain: &str) -> io::Result<String> {
    fs::read_to_string(format!("{DIRECTORY}/{domain}.xml"))
}

impl Status {
    pub fn of(domain: &str) -> Result<Status, Error> {
        Status::parse(&read(domain).map_err(Error::file(DIRECTORY))?)
    }

    pub fn parse(text: &str) -> Result<Status, Error> {
        let document = Document::parse(text)?;
        let part = |name| document.root_element().children().find(|child| child.has_tag_name(name));
        let domain = part("domain").ok_or_else(|| Error::Failed("the status has no domain".into()))?;
        let mirrors = domain.descendants().filter(|it| it.has_tag_name("mirror") && it.has_attribute("job"));
        Ok(Status {
            definition: Definition::parse(&text[domain.range()])?,
            is_taking_snapshot: part("job").is_some_and(|job| job.attribute("async") == Some("snapshot")),
            mirrored: mirrors
                .filter_map(|it| it.parent()?.children().find(|it| it.has_tag_name("target"))?.attribute("dev"))
                .map(str::to_owned)
                .collect(),
        })
    }
}

/// A program's attempt to open a file, which waits until this is dropped or this process ends.
pub struct PendingOpen(Arc<Fanotify>, FanotifyEvent);

impl Drop for PendingOpen {
    fn drop(&mut self) {
        if let Some(file) = self.1.fd() {
            // The program may have been killed.
            let _ = self.0.write_response(FanotifyResponse::new(file, Response::FAN_ALLOW));
        }
    }
}

/// Starts a thread that calls `before_write` with a domain's name when libvirt is about to replace its status. That
/// must not block.
pub fn watch(before_write: impl Fn(String, PendingOpen) + Send + 'static) -> io::Result<()> {
    let directory = File::open(DIRECTORY)?;
    let flags = EventFFlags::O_RDONLY | EventFFlags::O_CLOEXEC | EventFFlags::O_NONBLOCK;
    let group = Arc::new(Fanotify::init(InitFlags::FAN_CLASS_CONTENT | InitFlags::FAN_CLOEXEC, flags)?);
    group.mark(
        MarkFlags::FAN_MARK_ADD,
        MaskFlags::FAN_OPEN_PERM | MaskFlags::FAN_EVENT_ON_CHILD,
        directory,
        None::<&str>,
    )?;
    let serve = move || {
        while let events @ (Ok(_) | Err(Errno::EINTR)) = group.read_events() {
            for open in events.into_iter().flatten().map(|event| PendingOpen(Arc::clone(&group), event)) {
                let path =
                    open.1.fd().and_then(|file| fs::read_link(format!("/proc/self/fd/{}", file.as_raw_fd())).ok());
                if let Some(name) = path.as_ref().and_then(|path| path.file_name()?.to_str()?.strip_suffix(".xml.new"))
                {
                    before_write(name.into(), open);
                }
            }
        }
    };
    std::thread::Builder::new().name("libvirt status".into()).spawn(serve).map(drop)
}
