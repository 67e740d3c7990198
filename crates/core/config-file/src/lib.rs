//! The configuration of a cluster as a file: what people read, keep in version control and apply.
//!
//! Everything here is a pure function of the cluster database. [`export`] writes a file, [`wanted`] says what a file makes of the database,
//! [`difference`] and [`Teller`] tell that in words, and [`steps`] are the commands that lead there. [`undone`] takes a change back. The connection
//! to a cluster is elsewhere, so that every program with one can use this.

mod export;
mod form;
mod problem;
mod relations;
mod schema;
mod settings;
mod steps;
mod stored;
mod telling;
mod tree;
mod undo;
mod value;
mod wanted;
mod yaml;

pub use export::{Exported, export};
pub use problem::{Position, Problem};
pub use schema::schema;
pub use steps::{Step, steps};
pub use telling::{Shown, Teller, Told, ToldValue, difference};
pub use undo::undone;
pub use wanted::{Wanted, wanted};
