//! Reasons why control codes are unsupported (ERROR_INVALID_FUNCTION), as printed in `docs/control-codes.md`.

pub const UNDOCUMENTED: &str = "the documents of WSFC describe no buffers for it";
pub const INTERNAL: &str = "only the service sends it, to the implementation of a resource";
pub const RESERVED: &str = "reserved in WSFC, which does not support it either";
pub const UNSUPPORTED_IN_WSFC: &str = "WSFC answers ERROR_INVALID_FUNCTION too";
pub const NO_DRIVE_LETTERS: &str = "disks have no letters and numbers as in WSFC: `quorate disk list` shows them";
pub const VOLUMES_BY_COMMAND: &str =
    "a shared volume has no partitions and fault states as in WSFC: `quorate volume list` shows it";
pub const VOLUMES_ARE_REDIRECTED: &str = "all that is written to a shared volume goes through the node that serves it";
pub const VOLUME_KEEPS_ITS_NAME: &str = "a shared volume keeps its name";
pub const NO_DIRECTORY_SERVICE: &str = "there is no directory of computer accounts";
pub const DOMAIN_OF_SERVER: &str = "the domain is the zone of the name server";
pub const LEASE_IS_RETAINED: &str = "a resource keeps its DHCP lease until it expires, so that it keeps its address";
pub const CLOUD_IN_PROPERTIES: &str = "the key or token of a Cloud Witness is a private property, which validate tries";
pub const CHECKED_WHEN_ONLINE: &str = "SharePath is tried when the resource comes online";
pub const NO_LOCAL_REGISTRY: &str = "a node has no registry of its own whose keys could be kept";
pub const REPLACED_AS_FILE: &str = "the library of a type is replaced as a file, and built-in types with the program";
pub const LAYOUT_UNKNOWN: &str = "the form of its answer is not published";
pub const NO_PER_NODE_QUERY: &str = "the cluster does not ask single nodes for this yet";
