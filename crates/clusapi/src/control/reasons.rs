//! Reasons why control codes are unsupported (ERROR_INVALID_FUNCTION), as printed in `docs/control-codes.md`.

pub const UNDOCUMENTED: &str = "WSFC does not document its buffers";
pub const INTERNAL: &str = "only the service sends it, to the implementation of a resource";
pub const RESERVED: &str = "reserved in WSFC, which does not support it either";
pub const UNSUPPORTED_IN_WSFC: &str = "WSFC also returns ERROR_INVALID_FUNCTION";
pub const NO_DRIVE_LETTERS: &str = "disks have no letters and numbers as in WSFC: `quorate disk list` shows them";
pub const VOLUMES_BY_COMMAND: &str =
    "a shared volume has no partitions and fault states as in WSFC: `quorate volume list` shows it";
pub const VOLUMES_ARE_REDIRECTED: &str = "all writes to a shared volume go through the node that serves it";
pub const VOLUME_KEEPS_ITS_NAME: &str = "a shared volume cannot be renamed";
pub const NO_DIRECTORY_SERVICE: &str = "there is no directory of computer accounts";
pub const DOMAIN_OF_SERVER: &str = "the domain is the zone of the name server";
pub const LEASE_IS_RETAINED: &str = "a resource keeps its DHCP lease until it expires, so that it keeps its address";
pub const CLOUD_IN_PROPERTIES: &str =
    "the key or token of a Cloud Witness is a private property, which validation checks";
pub const CHECKED_WHEN_ONLINE: &str = "SharePath is checked when the resource comes online";
pub const NO_LOCAL_REGISTRY: &str = "a node has no local registry whose keys could be checkpointed";
pub const REPLACED_AS_FILE: &str =
    "a resource library is upgraded by replacing its file, and built-in types with the program";
pub const LAYOUT_UNKNOWN: &str = "its output format is not published";
pub const NO_PER_NODE_QUERY: &str = "the cluster does not query individual nodes for this yet";
