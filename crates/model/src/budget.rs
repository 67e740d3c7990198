//! The sizes to which requests may grow the parts of the cluster database (docs/limits.md), as [`crate::hive::Key::bytes`]
//! counts them.

pub const MIB: usize = 1 << 20;

/// The common and private properties of an object, with the secrets that they name. With the checkpoints of a resource,
/// they are one message to its host.
pub const PROPERTIES_BYTES: usize = 2 * MIB;
/// The values of one key.
pub const KEY_BYTES: usize = 12 * MIB;
/// An object with everything below its key.
pub const OBJECT_BYTES: usize = 16 * MIB;
/// The whole database, unless a node has less room.
pub const DATABASE_BYTES: usize = 256 * MIB;
/// What the database may have however full a disk is, so that an ordinary cluster can always be administered.
pub const DATABASE_BYTES_MIN: usize = 4 * MIB;

/// A node whose disk cannot hold [`DATABASE_BYTES`] says in this value, in this subkey of its own key, what it can hold.
pub const ROOM_KEY: &str = "Database";
pub const ROOM: &str = "Room";
