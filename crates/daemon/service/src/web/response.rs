//! JSON responses of the HTTP server.

use axum::http::header::{CONTENT_TYPE, RETRY_AFTER, WWW_AUTHENTICATE};
use axum::http::{HeaderValue, StatusCode};
use axum::response::{IntoResponse, Response};
use model::Refusal;
use serde_json::json;

pub(super) fn json_response(status: StatusCode, body: impl IntoResponse) -> Response {
    (status, [(CONTENT_TYPE, "application/json")], body).into_response()
}

/// An error in the format of `quorate -o json`.
pub(super) struct HttpError {
    pub status: StatusCode,
    pub refusal: Refusal,
    pub outcome: &'static str,
}

impl HttpError {
    pub fn new(status: StatusCode, refusal: Refusal) -> HttpError {
        HttpError { status, refusal, outcome: "refused" }
    }
}

impl IntoResponse for HttpError {
    fn into_response(self) -> Response {
        let HttpError { status, refusal: Refusal { code, message, next }, outcome } = self;
        let body =
            json!({ "code": code.number(), "name": code.name(), "message": message, "next": next, "outcome": outcome });
        let mut response = json_response(status, body.to_string());
        response.headers_mut().extend(match status {
            StatusCode::UNAUTHORIZED => Some((WWW_AUTHENTICATE, HeaderValue::from_static("Bearer"))),
            StatusCode::TOO_MANY_REQUESTS => Some((RETRY_AFTER, HeaderValue::from_static("1"))),
            _ => None,
        });
        response
    }
}
