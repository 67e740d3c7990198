//! Upgrade of the cluster's functional level.

use crate::boundary::{Fail, Win32Result};
use crate::ffi::handle;
use crate::session::Cluster;
use crate::sys::*;
use core::ffi::c_void;
use model::Win32Code;

exported! {
    /// Checks whether the functional level can be raised and, with `perform`, raises it. The callback receives each
    /// phase and can cancel by returning FALSE, until the level has been raised.
    fn ClusterUpgradeFunctionalLevel(
        hcluster: HCLUSTER,
        perform: BOOL,
        pfnprogresscallback: PCLUSTER_UPGRADE_PROGRESS_CALLBACK,
        pvcallbackarg: *const c_void,
    ) -> code u32 {
        let cluster = handle::get::<Cluster>(hcluster)?;
        let report = |phase| report_phase(pfnprogresscallback, pvcallbackarg, phase);
        if perform != 0 {
            cluster.access.require_full()?;
        }
        report(ClusterUpgradePhaseInitialize)?;
        report(ClusterUpgradePhaseValidatingUpgrade)?;
        cluster.query(async |client| client.check_upgrade().await)?;
        if perform == 0 {
            return Ok(());
        }
        report(ClusterUpgradePhaseUpgradingComponents)?;
        cluster.change(async |client| client.perform_upgrade().await)?;
        // The level has been raised, so the upgrade can no longer be cancelled.
        let _ = report(ClusterUpgradePhaseInstallingNewComponents);
        cluster.change(async |client| client.clear_upgrade().await)?;
        let _ = report(ClusterUpgradePhaseUpgradeComplete);
        Ok(())
    }
}

unsafe fn report_phase(
    callback: PCLUSTER_UPGRADE_PROGRESS_CALLBACK,
    argument: *const c_void,
    phase: CLUSTER_UPGRADE_PHASE,
) -> Win32Result<()> {
    let Some(callback) = callback else { return Ok(()) };
    // SAFETY: the caller guarantees that its pointers are valid.
    let result = unsafe { callback(argument.cast_mut(), phase) };
    if result == 0 { Err(Fail(Win32Code::ERROR_CANCELLED)) } else { Ok(()) }
}
