//! Checks that docs/events.md matches the event catalogue. `UPDATE_DOCS=1` regenerates it.

use model::message::EVENTS;
use std::fmt::Write;

#[test]
fn events_page_is_up_to_date() {
    let mut page = String::from(
        "# Events\n\nMade from `crates/model/src/message/catalogue.rs`; change that, then run `./fix`.\n`quorate events -o json` and `quorate explain` show the \
         number of an event, and `quorate events --explain 100` prints its row.\nNumbers never change.  Events that are stored as plain text have \
         none.\n\n| number | meaning | cause | what to do |\n| --- | --- | --- | --- |\n",
    );
    for kind in EVENTS {
        let _ = writeln!(page, "| {} | {} | {} | {} |", kind.number, kind.meaning, kind.cause, kind.action);
    }
    let path = tidy::root().join("docs/events.md");
    if std::env::var_os("UPDATE_DOCS").is_some() {
        std::fs::write(&path, &page).expect("the page can be written");
    }
    let is_same = std::fs::read_to_string(&path).is_ok_and(|stored| stored == page);
    assert!(is_same, "docs/events.md is not what the catalogue says: run ./fix");
}
