//! Implements `quorate explain` and `quorate events --explain`.

use super::super::Session;
use crate::args::monitoring::explain::Explain;
use crate::exit_status::Failure;
use crate::outcome::Outcome;
use crate::output::Output;
use crate::render;
use crate::view::{EventKindView, ExplanationView};
use jiff::Timestamp;
use model::Win32Code;

pub(crate) async fn run(session: &Session<'_>, args: Explain) -> Result<Outcome, Failure> {
    super::events::warn_if_read_as_utc(session, &jiff::tz::TimeZone::system());
    if args.at.is_some_and(|at| at > Timestamp::now()) {
        return Err(Failure::usage("That time is in the future").next("quorate explain --help"));
    }
    let at_ms = args.at.map(|at| u64::try_from(at.as_millisecond()).unwrap_or(0));
    let name = args.name.unwrap_or_default();
    let explained = session.client.explain(args.kind.map(Into::into), &name, at_ms).await?;
    let view = ExplanationView::new(explained, &session.client.account_names().await?);
    Ok(Outcome::page(view, render::explanation_page))
}

/// Explains an event number. Needs no cluster.
pub(crate) fn explain_event_number(output: &Output, number: u32) -> Result<(), Failure> {
    let Some(kind) = model::message::event_kind(number) else {
        let message =
            format!("There is no event number {number}; `quorate events -o json` shows the number of each event");
        return Err(Failure::refused(Win32Code::ERROR_FILE_NOT_FOUND, message).next("quorate events"));
    };
    let view = EventKindView::from(*kind);
    output.print_result(&view, |page| render::event_kind_page(page, &view));
    Ok(())
}
