//! Turns the result of a command into an HTTP response.

use crate::exit_status::{Exit, Failure};
use crate::outcome::Outcome;
use axum::http::header::CONTENT_TYPE;
use axum::http::{HeaderValue, StatusCode};
use axum::response::{IntoResponse, Response};
use model::Win32Code;

/// Clients limit the size of all headers.
const NOTE_HEADERS_MAX: usize = 16;

pub(super) fn json(status: StatusCode, text: &str) -> Response {
    (status, [(CONTENT_TYPE, "application/json")], format!("{text}\n")).into_response()
}

pub(super) fn failure(failure: &Failure) -> Response {
    with_notes(Err(failure.clone()), &[])
}

/// Adds the command's notes and warnings: to an object as its last member, to an array as headers.
pub(super) fn with_notes(result: Result<Outcome, Failure>, notes: &[String]) -> Response {
    let (status, outcome) = match result {
        Ok(outcome) => (if outcome.is_pending { StatusCode::ACCEPTED } else { StatusCode::OK }, outcome),
        Err(failure) => (status_of(&failure), Outcome::new(serde_json::json!(failure.view()), |_, _| String::new())),
    };
    if let Some(text) =
        Some(notes).filter(|notes| !notes.is_empty()).and_then(|notes| outcome.to_json_with_notes(notes))
    {
        return json(status, &text);
    }
    let text = outcome.to_json().unwrap_or_default();
    let mut response = json(status, &text);
    for note in notes.iter().take(NOTE_HEADERS_MAX) {
        let ascii = note.replace(|character| !matches!(character, ' '..='~'), "?");
        response.headers_mut().append("quorate-note", HeaderValue::try_from(ascii).expect("it is printable"));
    }
    response
}

fn status_of(failure: &Failure) -> StatusCode {
    match (failure.exit, failure.refusal.code) {
        (_, Win32Code::ERROR_INTERNAL_ERROR) => StatusCode::INTERNAL_SERVER_ERROR,
        // Clients and proxies repeat a request after 503 or 504, which is safe only if nothing was done.
        (Exit::Failed | Exit::Unknown, _) => StatusCode::CONFLICT,
        (_, Win32Code::ERROR_ACCESS_DENIED) => StatusCode::FORBIDDEN,
        (_, Win32Code::ERROR_REVISION_MISMATCH) => StatusCode::PRECONDITION_FAILED,
        (
            _,
            Win32Code::ERROR_CLUSTER_NO_QUORUM
            | Win32Code::ERROR_CLUSTER_NODE_SHUTTING_DOWN
            | Win32Code::RPC_S_SERVER_UNAVAILABLE,
        ) => StatusCode::SERVICE_UNAVAILABLE,
        (
            _,
            Win32Code::ERROR_INVALID_PARAMETER
            | Win32Code::ERROR_INVALID_DATA
            | Win32Code::ERROR_INVALID_NAME
            | Win32Code::ERROR_CLUSTER_PARAMETER_OUT_OF_BOUNDS
            | Win32Code::ERROR_CLUSTER_PROPERTY_DATA_TYPE_MISMATCH,
        ) => StatusCode::BAD_REQUEST,
        (_, code) if code.name().ends_with("_NOT_FOUND") => StatusCode::NOT_FOUND,
        _ => StatusCode::CONFLICT,
    }
}

/// Returns the error for a command that has panicked.
pub(super) fn interrupted() -> Failure {
    let failure = Failure::refused(Win32Code::ERROR_INTERNAL_ERROR, "The request ended unexpectedly");
    Failure { exit: Exit::Unknown, ..failure }.next("journalctl -u quorate")
}
