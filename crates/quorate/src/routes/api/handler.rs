//! Runs the command of a request. Each has a thread of its own, so a change is completed even if its client has gone.

use super::operation::Operation;
use super::request::{Call, Request};
use super::response;
use crate::args::{Global, RequestContext};
use crate::commands;
use crate::exit_status::Failure;
use crate::outcome::Outcome;
use crate::output::Output;
use crate::view::{DoneView, GroupDetailView, PlanView};
use axum::Extension;
use axum::body::{Body, Bytes};
use axum::extract::rejection::PathRejection;
use axum::extract::{Path, RawQuery};
use axum::http::header::CONTENT_TYPE;
use axum::response::{IntoResponse, Response};
use service::WebSession;
use std::any::TypeId;
use std::convert::Infallible;
use std::rc::Rc;
use std::time::Duration;
use tokio::sync::{mpsc, oneshot};
use tokio_stream::wrappers::ReceiverStream;

pub(super) const STREAM_MEDIA_TYPE: &str = "application/x-ndjson";
/// A quiet stream gets an empty line this often, so that both ends notice a dead connection.
const KEEPALIVE_INTERVAL: Duration = Duration::from_secs(15);
const QUEUED_LINES_MAX: usize = 256;
/// Keeps many expensive requests from delaying the event loop.
const THREAD_NICENESS: i32 = 5;

struct Exchange {
    operation: &'static Operation,
    session: WebSession,
    path: Vec<(String, String)>,
    query: String,
    body: Bytes,
}

pub(super) async fn handle(
    operation: &'static Operation,
    Extension(session): Extension<WebSession>,
    path: Result<Path<Vec<(String, String)>>, PathRejection>,
    RawQuery(query): RawQuery,
    body: Bytes,
) -> Response {
    let result = async {
        session.require(operation.rights)?;
        let Path(path) = path.map_err(|error| Failure::usage(error.body_text()))?;
        let call = Exchange { operation, session, path, query: query.unwrap_or_default(), body };
        if operation.is_stream { call.stream().await } else { call.respond().await }
    };
    result.await.unwrap_or_else(|failure| response::failure(&failure))
}

impl Exchange {
    fn run(self, output: &Output) -> Result<Outcome, Failure> {
        let request = Request { path: self.path, query: &self.query, body: &self.body };
        let Call { command, global, environment } = request.read(self.operation)?;
        let request = Some(RequestContext { endpoint: Some(crate::routes::endpoint(self.session)), environment });
        let outcome =
            commands::run(command, &Global { request, input: Rc::new(self.body.to_vec().into()), ..global }, output)?;
        // A GroupDetailView has all members of a GroupView.
        let documented = [
            (self.operation.result_type)(),
            TypeId::of::<DoneView>(),
            TypeId::of::<PlanView>(),
            TypeId::of::<GroupDetailView>(),
        ];
        debug_assert!(
            outcome.view_type().is_none_or(|it| documented.contains(&it)),
            "the result of {}",
            self.operation.route
        );
        Ok(outcome)
    }

    async fn respond(self) -> Result<Response, Failure> {
        on_thread(move || {
            let output = Output::collecting();
            let result = self.run(&output);
            Ok(response::with_notes(result, &output.take_notes()))
        })
        .await
    }

    /// An error before the first line has a status of its own. A later one is the last line.
    async fn stream(self) -> Result<Response, Failure> {
        let (session, rights) = (self.session.clone(), self.operation.rights);
        let (sender, mut printed) = mpsc::channel(QUEUED_LINES_MAX);
        let ended = on_thread(move || self.run(&Output::streamed(sender)).map(drop));
        let Some(first) = printed.recv().await else {
            return Err(ended.await.err().unwrap_or_else(response::interrupted));
        };
        let (body, chunks) = mpsc::channel::<Result<String, Infallible>>(1);
        tokio::spawn(async move {
            let forward = async {
                let mut next = Some(first);
                while let Some(line) = next {
                    body.send(Ok(line + "\n")).await.ok()?;
                    next =
                        tokio::time::timeout(KEEPALIVE_INTERVAL, printed.recv()).await.unwrap_or(Some(String::new()));
                }
                ended.await.err()
            };
            let failure = tokio::select! {
                failure = forward => failure,
                refusal = session.revoked(rights) => Some(refusal.into()),
                () = body.closed() => None,
            };
            if let Some(failure) = failure {
                drop(body.send(Ok(format!("{}\n", serde_json::json!({ "error": failure.view() })))).await);
            }
        });
        Ok(([(CONTENT_TYPE, STREAM_MEDIA_TYPE)], Body::from_stream(ReceiverStream::new(chunks))).into_response())
    }
}

/// Starts the work at once. The runtime's own pool would delay the exit of the service until a stream has ended.
fn on_thread<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, Failure> + Send + 'static,
) -> impl Future<Output = Result<T, Failure>> {
    let (sender, result) = oneshot::channel();
    let started = std::thread::Builder::new().name("http request".into()).spawn(move || {
        // This fails only if the service has a still lower priority.
        let _ = rustix::process::setpriority_process(Some(rustix::thread::gettid()), THREAD_NICENESS);
        drop(sender.send(work()));
    });
    async move {
        started.map_err(|error| {
            Failure::refused(
                model::Win32Code::RPC_S_SERVER_UNAVAILABLE,
                format!("The service cannot start a thread: {error}"),
            )
        })?;
        result.await.unwrap_or_else(|_| Err(response::interrupted()))
    }
}
