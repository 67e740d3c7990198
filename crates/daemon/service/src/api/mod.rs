//! The client API: gRPC on the local Unix socket, and on TCP if the settings enable it.
//!
//! Any node serves any request: [`router`] takes commands to the leader, and [`query`] answers reads from the published
//! state.

mod agent_parameters;
mod agent_types;
mod already_member;
mod already_online;
mod backup;
mod busy_disks;
mod checkpoint_checks;
mod command_limits;
mod data_checks;
pub mod disks;
mod encryption;
mod level_checks;
mod library_hooks;
mod membership;
mod move_checks;
mod move_targets;
mod name_server;
mod node_controls;
mod plan;
mod query;
mod replicate;
pub mod resource_control;
pub mod resource_log;
mod search;
mod timeline;
mod value_checks;
mod views;
mod watch_stream;

pub use already_member::AlreadyMember;
pub use query::states::{is_state_client, serve_states};

use crate::access::warnings::warnings;
use crate::access::{Access, GrantedRights, Principal, principal_of};
use crate::api_handle::ClientApi;
use crate::router;
use crate::runtime::display::node_name;
use crate::runtime::notifications::WatchUpdate;
use crate::runtime::published_state::PublishedState;
use crate::system::clock::boot_time;
use crate::volumes::Volumes;
use crate::witness::preflight::try_witness;
use cluster_state::command::{ClusterCommand, Command};
use cluster_state::outcome;
use cluster_state::view::for_readers::notification_for_readers;
use model::security::access::Rights;
use model::{Reason, Refusal, RequestId, Requester, Win32Code};
use proto::answer::refusal_to_status;
use proto::{DecodeError, client as wire};
use std::borrow::Cow;
use std::pin::Pin;
use std::sync::Arc;
use tokio::sync::mpsc;
use tokio_stream::Stream;
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Request, Response, Status};
use views::LocalInfo;

pub(crate) type Reply<T> = Result<Response<T>, Status>;
pub(crate) type Streaming<T> = Pin<Box<dyn Stream<Item = Result<T, Status>> + Send>>;

#[tonic::async_trait]
impl wire::cluster_server::Cluster for ClientApi {
    async fn execute(&self, request: Request<wire::ExecuteRequest>) -> Reply<wire::ExecuteReply> {
        let requester = self.requester(&request, Rights::OPERATE).map_err(|refusal| refusal_to_status(&refusal))?;
        let principal = principal_of(request.extensions());
        let result = self.execute_checked(request.into_inner(), &principal, requester).await;
        Ok(Response::new(proto::answer::answer_to_wire(&result)))
    }

    async fn query(&self, request: Request<wire::QueryRequest>) -> Reply<wire::QueryReply> {
        let api = self.for_caller(&request, request.get_ref().as_reader);
        let reply = api.answer_query(request.into_inner()).await.unwrap_or_else(|refusal| wire::QueryReply {
            result: Some(wire::query_reply::Result::Refusal((&refusal).into())),
            ..wire::QueryReply::default()
        });
        Ok(Response::new(reply))
    }

    type QueryInPiecesStream = Streaming<wire::QueryReply>;

    async fn query_in_pieces(&self, request: Request<wire::QueryRequest>) -> Reply<Self::QueryInPiecesStream> {
        let api = self.for_caller(&request, request.get_ref().as_reader).into_owned();
        let request = request.into_inner();
        Ok(Response::new(match api.state_for_query(&request).await {
            Ok(published) => query::chunks::stream(api, published, request),
            Err(refusal) => query::chunks::refusal(&refusal),
        }))
    }

    type WatchStream = Streaming<wire::Notification>;

    async fn watch(&self, request: Request<wire::WatchRequest>) -> Reply<Self::WatchStream> {
        let is_reader = is_reader(&request);
        let wire::WatchRequest { object_types, announces_end } = request.into_inner();
        Ok(Response::new(watch_stream::stream(watch_stream::subscribe(self).await, move |index, item| match item {
            WatchUpdate::Notification(notification)
                if object_types.is_empty() || object_types.contains(&notification.object_type) =>
            {
                let filtered = is_reader.then(|| notification_for_readers(notification));
                Some(proto::answer::notification_to_wire(filtered.as_ref().unwrap_or(notification), index))
            }
            WatchUpdate::Leaving(is_leaving) if announces_end => {
                Some(wire::Notification { flag: (*is_leaving).into(), ..Default::default() })
            }
            _ => None,
        })))
    }

    type WatchBatchesStream = Streaming<wire::BatchNotification>;

    async fn watch_batches(&self, request: Request<wire::WatchBatchesRequest>) -> Reply<Self::WatchBatchesStream> {
        let (is_reader, latest) = (is_reader(&request), self.router.latest.clone());
        let path = request.into_inner().path;
        let notified = watch_stream::subscribe(self).await;
        // This state includes everything committed before the request, even if this node had not applied it yet.
        let since = self.router.read().await.map_err(|refusal| refusal_to_status(&refusal))?.state.index();
        Ok(Response::new(watch_stream::stream(notified, move |index, item| match item {
            WatchUpdate::Batch(batch) if index > since => {
                let filtered = is_reader.then(|| latest.get().state.batch_for_readers(batch));
                proto::answer::batch_to_wire(&filtered.as_ref().unwrap_or(batch).below(&path), index)
            }
            _ => None,
        })))
    }

    type BackupStream = Streaming<wire::BackupChunk>;

    async fn backup(&self, request: Request<wire::BackupRequest>) -> Reply<Self::BackupStream> {
        let published = self.router.read().await.map_err(|refusal| refusal_to_status(&refusal))?;
        if request.get_ref().is_kept {
            let kept = crate::tasks::backups::keep_before_restore(&self.settings.state_dir, published.state.clone());
            kept.await.map_err(|refusal| refusal_to_status(&refusal))?;
        }
        Ok(Response::new(backup::stream(published)))
    }

    type WatchEventsStream = Streaming<wire::EventView>;

    async fn watch_events(&self, request: Request<wire::WatchEventsRequest>) -> Reply<Self::WatchEventsStream> {
        let mut latest = self.for_caller(&request, false).router.latest.clone();
        let mut after = request.into_inner().after_sequence;
        let (sender, receiver) = mpsc::channel(watch_stream::BACKLOG);
        tokio::spawn(async move {
            loop {
                let published = latest.get();
                for event in published.state.events_after(after, watch_stream::BACKLOG) {
                    after = event.sequence;
                    if sender.send(Ok(views::event(&published.state, &event))).await.is_err() {
                        return;
                    }
                }
                let gone = tokio::select! {
                    changed = latest.changed() => !changed,
                    () = sender.closed() => true,
                };
                if gone {
                    return;
                }
            }
        });
        Ok(Response::new(Box::pin(ReceiverStream::new(receiver))))
    }

    async fn encrypt(&self, request: Request<wire::CryptRequest>) -> Reply<wire::CryptReply> {
        Ok(Response::new(encryption::reply(self.crypt(request.into_inner(), encryption::Direction::Encrypt).await)))
    }

    async fn decrypt(&self, request: Request<wire::CryptRequest>) -> Reply<wire::CryptReply> {
        Ok(Response::new(encryption::reply(self.crypt(request.into_inner(), encryption::Direction::Decrypt).await)))
    }

    async fn rotate_key(&self, _: Request<wire::RotateKeyRequest>) -> Reply<wire::RotateKeyReply> {
        Ok(Response::new(encryption::rotate_key_reply(self.rotate().await)))
    }

    async fn validate(&self, request: Request<wire::ValidateRequest>) -> Reply<wire::ValidateReply> {
        let api = self.for_caller(&request, request.get_ref().as_reader);
        let options = request.into_inner();
        let mut reply =
            if options.recent { api.validate_cached().await } else { ClientApi::validate(&api, options).await };
        if !options.recent && !options.alone {
            reply.findings.extend(busy_disks::findings(self).await);
        }
        Ok(Response::new(reply))
    }

    type ResourceLogStream = Streaming<wire::ResourceLogLine>;

    async fn resource_log(&self, request: Request<wire::ResourceLogRequest>) -> Reply<Self::ResourceLogStream> {
        let lines = resource_log::stream_all(&self.router, &self.logs, self.me(), request.into_inner());
        lines.map(Response::new).map_err(|refusal| refusal_to_status(&refusal))
    }

    async fn disks(&self, _: Request<wire::DisksRequest>) -> Reply<wire::DisksReply> {
        Ok(Response::new(disks::list_all(&self.router, self.me()).await))
    }

    async fn volumes(&self, _: Request<wire::VolumesRequest>) -> Reply<wire::VolumesReply> {
        Ok(Response::new(Volumes::new(self.clone()).cluster_status().await))
    }

    async fn trends(&self, _: Request<wire::TrendsRequest>) -> Reply<wire::TrendsReply> {
        Ok(Response::new(crate::metrics::trends::collect(self).await))
    }

    async fn timeline(&self, request: Request<wire::TimelineRequest>) -> Reply<wire::TimelineReply> {
        self.for_caller(&request, false).scan_state(move |state| timeline::build(state, request.get_ref())).await
    }

    async fn search(&self, request: Request<wire::SearchRequest>) -> Reply<wire::SearchReply> {
        self.for_caller(&request, false).scan_state(move |state| search::find(state.hive(), request.get_ref())).await
    }

    async fn replicate(&self, request: Request<wire::ReplicateRequest>) -> Reply<wire::ReplicateReply> {
        let answer = async {
            let (requester, request) = (self.requester(&request, Rights::CHANGE)?, request.get_ref());
            let (id, reason) = (decode_request_id(&request.request_id)?, Reason::new(&request.reason));
            replicate::answer(self, model::Request { id, age_ms: 0, reason, requester }, &request.json).await
        };
        let json = answer.await.map_err(|refusal| refusal_to_status(&refusal))?;
        Ok(Response::new(wire::ReplicateReply { json: json.to_string().into() }))
    }

    async fn control_resource(
        &self,
        request: Request<wire::ControlResourceRequest>,
    ) -> Reply<wire::ControlResourceReply> {
        let reply = resource_control::dispatch(self, request.into_inner()).await;
        reply.map(Response::new).map_err(|refusal| refusal_to_status(&refusal))
    }

    async fn status(&self, request: Request<wire::StatusRequest>) -> Reply<wire::LocalStatus> {
        Ok(Response::new(self.local_status(granted_rights(&request))))
    }

    async fn transfer_leader(&self, request: Request<wire::TransferLeaderRequest>) -> Reply<wire::ExecuteReply> {
        let result = self.router.transfer_leadership(&request.into_inner().node).await;
        Ok(Response::new(proto::answer::answer_to_wire(&result)))
    }

    async fn hand_over(&self, _: Request<wire::HandOverRequest>) -> Reply<wire::ExecuteReply> {
        let (reply_sender, result) = tokio::sync::oneshot::channel();
        self.router.events.send(crate::runtime::event::Event::HandOver(reply_sender));
        // On success, the process is replaced while this request is still pending.
        let result = result.await.unwrap_or_else(|_| Err(router::shutting_down()));
        Ok(Response::new(proto::answer::answer_to_wire(&result.map(|()| outcome::Reply::Done))))
    }

    async fn try_name_server(&self, request: Request<wire::TryNameServerRequest>) -> Reply<wire::TryNameServerReply> {
        let refusal = self.test_name_server(request.into_inner()).await.err();
        Ok(Response::new(wire::TryNameServerReply { refusal: refusal.as_ref().map(Into::into) }))
    }

    async fn test_power_agent(&self, request: Request<wire::TestPowerAgentRequest>) -> Reply<wire::ExecuteReply> {
        // In a task of its own, so that the machine is switched on again although the caller has gone.
        let test = tokio::spawn(crate::power_fencing::trial::run(self.clone(), request.into_inner()));
        let result = test.await.unwrap_or_else(|_| Err(router::shutting_down()));
        Ok(Response::new(proto::answer::answer_to_wire(&result.map(|()| outcome::Reply::Done))))
    }

    async fn open_page(&self, request: Request<wire::OpenPageRequest>) -> Reply<wire::OpenPageReply> {
        let opened = self.web.login_url(self.me(), &principal_of(request.extensions()));
        Ok(Response::new(match opened {
            Ok(url) => wire::OpenPageReply { url, refusal: None },
            Err(refusal) => wire::OpenPageReply { url: String::new(), refusal: Some((&refusal).into()) },
        }))
    }

    async fn change_membership(
        &self,
        request: Request<wire::ChangeMembershipRequest>,
    ) -> Reply<wire::ChangeMembershipReply> {
        use wire::change_membership_reply::Reply as Wire;
        let requester = self.requester(&request, Rights::CHANGE).map_err(|refusal| refusal_to_status(&refusal))?;
        let reply = match self.change_nodes(request.into_inner(), requester).await {
            Ok(membership) => Wire::Changed(membership),
            Err(refusal) => Wire::Refusal((&refusal).into()),
        };
        Ok(Response::new(wire::ChangeMembershipReply { reply: Some(reply) }))
    }
}

fn granted_rights<T>(request: &Request<T>) -> Rights {
    request.extensions().get::<GrantedRights>().map_or(Rights::NONE, |granted| granted.0)
}

fn is_reader<T>(request: &Request<T>) -> bool {
    !granted_rights(request).allows(Rights::CHANGE)
}

impl ClientApi {
    /// Returns the handle to answer a read with. It has only the state that the caller may see.
    fn for_caller<T>(&self, request: &Request<T>, as_reader: bool) -> Cow<'_, ClientApi> {
        if as_reader || is_reader(request) { Cow::Owned(self.with_filter(true)) } else { Cow::Borrowed(self) }
    }

    /// Executes a client's command. The rare steps are boxed, because their large futures would slow down every request.
    async fn execute_checked(
        &self,
        request: wire::ExecuteRequest,
        principal: &Principal,
        requester: Option<Requester>,
    ) -> Result<outcome::Reply, Refusal> {
        let only_at_event = request.only_at_event;
        let (request, command) = decode_execute(request, requester)?;
        Access::new(self.router.clone()).check(principal, command.required_rights())?;
        if value_checks::applies_to(&command) {
            // For a large file this takes long, and the runtime's threads also carry the traffic of Raft.
            let (published, checked) = (Box::pin(self.router.read()).await?, command.clone());
            let checks = tokio::task::spawn_blocking(move || value_checks::check(&published.state, &checked));
            checks.await.unwrap_or_else(|error| match error.try_into_panic() {
                Ok(panic) => std::panic::resume_unwind(panic),
                Err(_) => Err(router::shutting_down()),
            })?;
        }
        if let Command::Cluster(ClusterCommand::SetWitness { resource }) = &command {
            Box::pin(try_witness(&self.witnesses, &self.router, self.me(), resource)).await?;
        }
        let latest = self.router.latest.get();
        if let Some(Ok((node, address))) = latest.state.address_change(&command).filter(|_| only_at_event.is_none())
            && let Some(result) = Box::pin(crate::renumbering::change(self, &request, node, address)).await
        {
            return result;
        }
        move_checks::check(self, &latest.state, &command).await?;
        let mut unconfirmed = None;
        if already_online::applies_to(self, &latest, &command) {
            unconfirmed = Box::pin(already_online::find(self, &command)).await?;
        }
        drop(latest);
        let mut told = Vec::new();
        if library_hooks::applies_to(&command) {
            told = Box::pin(library_hooks::before(self, &command, only_at_event)).await?;
        }
        tracing::debug!(id = ?request.id, requester = ?request.requester, "executing a request");
        let result = self.execute_registering_agents(request, command, only_at_event).await;
        if result.is_err() && !told.is_empty() {
            Box::pin(library_hooks::undelete(self, told)).await;
        }
        match (result, unconfirmed) {
            (Ok(outcome::Reply::Done), Some(unconfirmed)) => Box::pin(unconfirmed.confirm(self)).await,
            (result, _) => result,
        }
    }

    async fn answer_query(&self, request: wire::QueryRequest) -> Result<wire::QueryReply, Refusal> {
        use wire::query_request::Query;
        let consistency = request.consistency();
        match request.query.as_ref().filter(|_| request.supposed.is_empty()) {
            Some(Query::State(asked)) => return query::states::answer(self, asked, consistency).await,
            Some(Query::Assessment(asked)) => return query::assessment::answer(self, asked.clone(), consistency).await,
            _ => {}
        }
        let published = self.state_for_query(&request).await?;
        if let Some(reply) = self.answer_plan_query(&published, &request).await {
            return Ok(reply);
        }
        Ok(query::evaluate(&published, request.query, &self.local_info(self.freshness(&published, consistency))))
    }

    /// Answers from the local state, on a thread that may be busy for long.
    async fn scan_state<T: Send + 'static>(
        &self,
        scan: impl FnOnce(&cluster_state::State) -> Result<T, Refusal> + Send + 'static,
    ) -> Reply<T> {
        let published = self.router.latest.get();
        let result = tokio::task::spawn_blocking(move || scan(&published.state)).await;
        let result = result.unwrap_or_else(|_| Err(router::shutting_down()));
        result.map(Response::new).map_err(|refusal| refusal_to_status(&refusal))
    }

    /// Returns the state to read from. `consistency` is the raw value of the protobuf field.
    async fn published(&self, consistency: i32) -> Result<Arc<PublishedState>, Refusal> {
        match consistency == wire::Consistency::Local as i32 {
            true => Ok(self.router.latest.get()),
            false => self.router.read().await,
        }
    }

    /// Returns the requester of a change. Checks the rights again, because a caller can delay the body of a call that
    /// was already authorized.
    fn requester<T>(&self, request: &Request<T>, required: Rights) -> Result<Option<Requester>, Refusal> {
        let principal = principal_of(request.extensions());
        Access::new(self.router.clone()).check(&principal, required)?;
        let machine = match (&principal, request.remote_addr()) {
            (Principal::Network, Some(address)) => address.ip().to_string(),
            (Principal::Remote { from: Some(from), .. }, _) => from.to_string(),
            _ => self.settings.node_name.clone(),
        };
        Ok(Requester::from_parts(principal.account(), machine))
    }

    fn local_info(&self, freshness: wire::Freshness) -> LocalInfo<'_> {
        LocalInfo { api: self, freshness }
    }

    fn lease_remaining_ms(&self) -> Option<u64> {
        let remaining = self.contacts.lease_until().since_ns(boot_time()) / 1_000_000;
        (remaining > 0).then_some(remaining)
    }

    fn local_status(&self, rights: Rights) -> wire::LocalStatus {
        let published = self.router.latest.get();
        let (state, log) = (&published.state, &published.status);
        let settings = &self.settings;
        let leader = log.leader.map(|leader| node_name(state, leader.node));
        let mut listen_addresses = vec![settings.socket.display().to_string(), settings.peer_listen.to_string()];
        listen_addresses.extend(settings.client_listen.map(|address| address.to_string()));
        listen_addresses.extend(crate::web_login::listen_address().map(|address| format!("http://{address}/metrics")));
        listen_addresses.extend(self.web.https.borrow().url.clone());
        wire::LocalStatus {
            node_id: settings.node_id,
            node_name: settings.node_name.clone(),
            cluster_name: if state.is_formed() { &state.config().cluster.name } else { &settings.cluster.name }.clone(),
            cluster_instance: settings.cluster.instance.clone(),
            pid: std::process::id(),
            incarnation: self.incarnation.to_string(),
            member: self.is_member(state),
            leader: leader.unwrap_or_default(),
            term: log.term,
            applied_index: state.index(),
            commit_index: log.commit_index,
            last_index: log.last_index,
            lease_remaining_ms: self.lease_remaining_ms(),
            peers: self.peer_statuses(),
            resource_host_pid: self.host_pid.get(),
            listen_addresses,
            warnings: warnings(settings),
            version: model::PRODUCT_VERSION.into(),
            hand_overs: self.hand_overs,
            handing_over: published.handing_over,
            uptime_ms: boot_time().since_ns(self.started) / 1_000_000,
            access: rights.bits(),
        }
    }

    fn peer_statuses(&self) -> Vec<wire::PeerStatus> {
        let published = self.router.latest.get();
        let addresses = published.state.node_addresses().into_iter().filter(|(node, _)| *node != self.me());
        addresses
            .map(|(node, address)| wire::PeerStatus {
                node_id: node.0,
                name: node_name(&published.state, node),
                address,
                connected: self.router.links.is_up(node),
                last_contact_ms: self.silence_ms(node),
            })
            .collect()
    }
}

fn decode_execute(
    request: wire::ExecuteRequest,
    requester: Option<Requester>,
) -> Result<(model::Request, Command), Refusal> {
    let id = decode_request_id(&request.request_id)?;
    let reason = Reason::new(&request.reason);
    let log_request = model::Request { id, age_ms: request.asked_ms_ago, reason, requester };
    Ok((log_request, decode_command(request.command)?))
}

/// Decodes a command and rejects those that clients may not send.
fn decode_command(command: Option<proto::log::Command>) -> Result<Command, Refusal> {
    let command = command.ok_or_else(unsupported_request)?;
    let command = proto::command_from_wire(command).map_err(|error| match error {
        DecodeError::NotOfClients => {
            let message = "Only nodes can send this command, not clients";
            Refusal::new(Win32Code::ERROR_ACCESS_DENIED, message)
        }
        error => Refusal::new(Win32Code::ERROR_INVALID_DATA, format!("The command cannot be read: {error}")),
    })?;
    command_limits::check(&command)?;
    Ok(command)
}

fn decode_request_id(bytes: &[u8]) -> Result<RequestId, Refusal> {
    proto::command::request_id_from_wire(bytes)
        .map_err(|_| Refusal::new(Win32Code::ERROR_INVALID_DATA, "The request id is not 16 bytes long"))
}

fn unsupported_request() -> Refusal {
    Refusal::new(Win32Code::ERROR_INVALID_PARAMETER, "This version does not understand the request")
}
