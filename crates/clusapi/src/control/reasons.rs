//! Why control codes return ERROR_INVALID_FUNCTION, as printed in `docs/control-codes.md`. Most name a feature of
//! Windows that has no counterpart here.

pub const SENT_TO_LIBRARIES: &str = "the cluster [sends it to resource libraries](resource-libraries.md#notifications)";

pub const UNSUPPORTED_IN_WSFC: &str = "reserved or withdrawn: WSFC does not support it either";
pub const ACTIVE_DIRECTORY: &str = "Active Directory: computer accounts, their passwords and tokens";
pub const LOCAL_ACCOUNTS: &str = "the local Windows accounts that a cluster replicates";
pub const DRIVE_LETTERS: &str = "drive letters";
pub const VOLUME_GUIDS: &str = "volume GUID paths";
pub const CLUSDISK: &str = "the ClusDisk driver and its list of disks";
pub const DIRECT_IO: &str = "direct I/O of CSVFS: all I/O goes through the node that serves a volume";
pub const STORAGE_SPACES: &str = "Storage Spaces and Storage Spaces Direct";
pub const STORAGE_REPLICA: &str = "Storage Replica and its log disks";
pub const CLUSTER_SETS: &str = "cluster sets and their infrastructure file servers";
pub const CRYPTO_API: &str = "key containers of the CryptoAPI";
pub const LOCKED_DLLS: &str =
    "replacing a DLL that Windows has locked: the file of a library can be replaced at any time";
pub const QUORUM_DLLS: &str = "quorum resources as DLLs: the service itself talks to the witness";
pub const UPDATE_PROTOCOL: &str = "diagnostics and locks of WSFC's own protocols between nodes (GUM, GEM, NetFT)";
pub const RESOURCE_MONITOR: &str = "unpublished calls between WSFC's resource monitor and Microsoft's own DLLs";
pub const EVENT_TRACING: &str = "Event Tracing for Windows";
pub const WINDOWS_EDITIONS: &str = "editions and build numbers of Windows";
pub const LOAD_BALANCING: &str = "load balancing by the performance counters of a resource's processes";
