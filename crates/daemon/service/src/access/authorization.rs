//! Authorization layer of the client API: maps each RPC to the right that it requires, and checks that right before the
//! call, for each frame of a streaming response, and while such a response is quiet.

use super::{Access, Principal, REVOCATION_POLL_INTERVAL};
use bytes::Bytes;
use http::{Extensions, Request, Response};
use http_body::{Frame, SizeHint};
use model::Refusal;
use model::security::access::Rights;
use proto::answer::refusal_to_status;
use std::pin::Pin;
use std::task::{Context, Poll};
use tls::TlsPeerInfo;
use tokio::time::{Instant, Interval, interval_at};
use tonic::Status;
use tonic::body::Body;
use tower::{Layer, Service};

/// Read-only RPCs of `quorate.client.v1.Cluster`. All others require the change right, including any new RPC that
/// is missing from this list. Some reads are left out on purpose: a backup contains every secret in the database,
/// decrypted data is a secret, and an application may print one to its log.
const READ_ONLY_RPCS: &[&str] = &[
    "Query",
    "QueryInPieces",
    "Watch",
    "WatchBatches",
    "WatchEvents",
    "Status",
    "Validate",
    "Disks",
    "Volumes",
    "Trends",
    "Timeline",
    "Search",
    "OpenPage",
];
/// This RPC requires the change right but changes nothing, and must work without quorum.
const RESOURCE_LOG_PATH: &str = "/quorate.client.v1.Cluster/ResourceLog";
const RPC_PATH_PREFIX: &str = "/quorate.client.v1.Cluster/";

fn required_rights(path: &str) -> Rights {
    match path.strip_prefix(RPC_PATH_PREFIX) {
        Some(call) if READ_ONLY_RPCS.contains(&call) => Rights::READ,
        // The handler checks the rights for the command itself.
        Some("Execute") => Rights::OPERATE,
        _ => Rights::CHANGE,
    }
}

/// Tower layer that wraps a service in [`Authorize`].
#[derive(Clone)]
pub struct AuthorizeLayer(pub Access);

impl<S> Layer<S> for AuthorizeLayer {
    type Service = Authorize<S>;

    fn layer(&self, inner: S) -> Authorize<S> {
        Authorize { access: self.0.clone(), inner }
    }
}

#[derive(Clone)]
pub struct Authorize<S> {
    access: Access,
    inner: S,
}

/// The caller's rights, passed to RPC handlers as a request extension.
#[derive(Clone, Copy)]
pub struct GrantedRights(pub Rights);

type ResponseFuture<E> = Pin<Box<dyn Future<Output = Result<Response<Body>, E>> + Send>>;

impl<S, B> Service<Request<B>> for Authorize<S>
where
    S: Service<Request<B>, Response = Response<Body>> + Clone + Send + 'static,
    B: Send + 'static,
    S::Future: Send + 'static,
    S::Error: Send + 'static,
{
    type Response = Response<Body>;
    type Error = S::Error;
    type Future = ResponseFuture<S::Error>;

    fn poll_ready(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), S::Error>> {
        self.inner.poll_ready(cx)
    }

    fn call(&mut self, mut request: Request<B>) -> ResponseFuture<S::Error> {
        let principal = principal_of(request.extensions());
        let required = required_rights(request.uri().path());
        let rights = match self.access.check(&principal, required) {
            Ok(rights) => rights,
            Err(refusal) => {
                return Box::pin(std::future::ready(Ok(refuse(request.uri().path(), &principal, &refusal))));
            }
        };
        request.extensions_mut().insert(GrantedRights(rights));
        if matches!(principal, Principal::Administrator { .. }) {
            return Box::pin(self.inner.call(request));
        }
        // Move the instance that was polled ready into the future, and keep the clone.
        let (access, clone) = (self.access.clone(), self.inner.clone());
        let mut inner = std::mem::replace(&mut self.inner, clone);
        Box::pin(async move {
            let path = request.uri().path().to_owned();
            if required != Rights::READ
                && path != RESOURCE_LOG_PATH
                && let Err(refusal) = access.check_linearizable(&principal, required).await
            {
                return Ok(refuse(&path, &principal, &refusal));
            }
            let response = inner.call(request).await?;
            // The response is filtered for the rights that the caller had at first.
            let required =
                if required == Rights::READ && rights.allows(Rights::CHANGE) { Rights::ALL } else { required };
            Ok(response.map(|body| Body::new(AuthorizedBody { body, access, principal, required, recheck: None })))
        })
    }
}

fn refuse(call: &str, principal: &Principal, refusal: &Refusal) -> Response<Body> {
    tracing::info!(call, "denied access to {principal}: {}", refusal.message);
    refusal_to_status(refusal).into_http()
}

/// Identifies the caller from the connection info of a request.
pub fn principal_of(extensions: &Extensions) -> Principal {
    let remote = || extensions.get::<TlsPeerInfo>().copied().map(Principal::from_peer);
    extensions.get::<Principal>().cloned().or_else(remote).unwrap_or(Principal::Network)
}

/// A response body that fails as soon as the caller loses the required right.
struct AuthorizedBody {
    body: Body,
    access: Access,
    principal: Principal,
    required: Rights,
    /// Started when the body first has to wait.
    recheck: Option<Interval>,
}

impl AuthorizedBody {
    fn is_time_to_recheck(&mut self, cx: &mut Context<'_>) -> bool {
        let new = || interval_at(Instant::now() + REVOCATION_POLL_INTERVAL, REVOCATION_POLL_INTERVAL);
        let recheck = self.recheck.get_or_insert_with(new);
        // Polled until it is pending, so that it wakes this task again.
        std::iter::repeat_with(|| recheck.poll_tick(cx)).take_while(Poll::is_ready).count() > 0
    }
}

impl http_body::Body for AuthorizedBody {
    type Data = Bytes;
    type Error = Status;

    fn poll_frame(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Result<Frame<Bytes>, Status>>> {
        let next = Pin::new(&mut self.body).poll_frame(cx);
        let is_due = match &next {
            Poll::Ready(Some(Ok(frame))) => frame.is_data(),
            Poll::Ready(_) => false,
            Poll::Pending => self.is_time_to_recheck(cx),
        };
        let Some(Err(refusal)) = is_due.then(|| self.access.check(&self.principal, self.required)) else { return next };
        // As an error it would reset the stream, and the caller would take the service for unavailable.
        let mut trailers = http::HeaderMap::new();
        self.body = Body::empty();
        Poll::Ready(Some(refusal_to_status(&refusal).add_header(&mut trailers).map(|()| Frame::trailers(trailers))))
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unlisted_rpcs_require_the_change_right() {
        let client = include_str!("../../../../proto/proto/client.proto");
        let calls: Vec<&str> =
            client.lines().filter_map(|line| line.trim().strip_prefix("rpc ")?.split('(').next()).collect();
        assert!(calls.len() > READ_ONLY_RPCS.len());
        for reading in READ_ONLY_RPCS {
            assert!(calls.contains(reading), "{reading} is no call");
        }
        let of = |call: &str| required_rights(&format!("{RPC_PATH_PREFIX}{call}"));
        let changing: Vec<&str> = calls.into_iter().filter(|call| of(call) == Rights::CHANGE).collect();
        let known = "Encrypt Decrypt RotateKey Backup ResourceLog ControlResource Replicate TransferLeader HandOver TryNameServer \
                     TestPowerAgent ChangeMembership";
        assert_eq!(changing.join(" "), known);
        assert_eq!(of("Query"), Rights::READ);
        for path in ["", "/", "/quorate.join.v1.Setup/CreateCluster", "/other/Query", "Query"] {
            assert_eq!(required_rights(path), Rights::CHANGE, "{path}");
        }
    }
}
