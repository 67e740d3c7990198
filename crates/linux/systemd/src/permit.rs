//! Services that start only by permit: a drop-in makes systemd look for a file before each start, at boot too. The process that makes the file may
//! start the service; once it has removed the file, nothing can start the service any more, and it need not ask systemd.

use crate::service::CLUSTER_SERVICE;
use crate::{DropIn, Lifetime, Service, Systemd, UnitError};
use std::path::{Path, PathBuf};

/// How its drop-ins begin. Late among their like, because an empty assignment in a later one would take the condition away.
const DROP_IN_PREFIX: &str = "zz-quorate";
/// Below `/run`: permits end with the boot, and with the directory of quorate.service.
const PERMIT_DIRECTORY: &str = "quorate/services";

impl Systemd {
    /// Where the permit of a service is looked for.
    pub fn permit(&self, service: &str) -> PathBuf {
        self.directories.runtime().join(PERMIT_DIRECTORY).join(service)
    }

    /// The services that the node with this folder has start only by permit.
    pub fn bound(&self, node: &Path) -> Vec<String> {
        self.directories.units_with(Lifetime::Persistent, &drop_in_name(node))
    }

    /// Has a service start by permit alone, and never by itself, as long as the node with this folder wants that; also one that there is not yet. Counts
    /// after [`Systemd::reload`], which is only needed if this is true.
    pub fn bind(&self, service: &str, node: &Path) -> Result<bool, UnitError> {
        let permit = DropIn { name: drop_in_name(node), text: permit_text(&self.permit(service)) };
        let ordering = DropIn { name: ordering_name(node), text: ordering_text() };
        let has_new_order = self.directories.write(Lifetime::Boot, service, &ordering)?;
        Ok(self.directories.write(Lifetime::Persistent, service, &permit)? || has_new_order)
    }

    /// Takes back what [`Systemd::bind`] did, also for a service that there is no more. Counts after [`Systemd::reload`]; whether it was bound.
    pub fn unbind(&self, service: &str, node: &Path) -> Result<bool, UnitError> {
        let had_order = self.directories.remove(Lifetime::Boot, service, &ordering_name(node))?;
        Ok(self.directories.remove(Lifetime::Persistent, service, &drop_in_name(node))? || had_order)
    }
}

impl Service {
    /// The file that lets it start.
    pub fn permit(&self) -> PathBuf {
        self.systemd().permit(self.name())
    }
}

/// For a machine that is no node any more. Waits for systemd; where none runs there is nothing to take back.
pub fn unbind_all(node: &Path) -> Result<(), UnitError> {
    let unbind = async || {
        let systemd = match Systemd::connect().await {
            Err(UnitError::NoSystemd(_)) => return Ok(()),
            connected => connected?,
        };
        let bound = systemd.bound(node);
        for service in &bound {
            systemd.unbind(service, node)?;
        }
        if bound.is_empty() { Ok(()) } else { systemd.reload().await }
    };
    // A thread of its own, because the caller's may carry a runtime.
    std::thread::scope(|scope| {
        let unbinding = scope.spawn(|| {
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
            runtime.map_err(|error| UnitError::NoSystemd(error.to_string()))?.block_on(unbind())
        });
        unbinding.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    })
}

/// Of the drop-in of one node: several may share a machine.
fn drop_in_name(node: &Path) -> String {
    let directory: String =
        node.display().to_string().chars().map(|c| if c.is_ascii_alphanumeric() { c } else { '-' }).collect();
    format!("{DROP_IN_PREFIX}{directory}")
}

fn ordering_name(node: &Path) -> String {
    format!("{}-order", drop_in_name(node))
}

/// It ends with the boot. At the next one it could close a cycle with a service that starts after `multi-user.target`, which systemd would break by
/// not starting one of the two.
fn ordering_text() -> String {
    format!(
        "# At a shutdown the cluster stops this service, after the resources that depend on it.\n\
         [Unit]\n\
         Before={CLUSTER_SERVICE}\n"
    )
}

fn permit_text(permit: &Path) -> String {
    format!(
        "# A resource of the cluster (Generic Service) is this service: only the cluster starts and stops it. Quorate removes this file with the resource.\n\
         [Unit]\n\
         AssertPathExists={}\n\
         StartLimitIntervalSec=0\n\
         \n\
         [Service]\n\
         Restart=no\n",
        permit.display()
    )
}
