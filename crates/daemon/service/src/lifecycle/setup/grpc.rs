//! gRPC services of an [`UnconfiguredMachine`]. The parent module decides which of the two is reachable on which
//! socket.

use super::machine::UnconfiguredMachine;
use crate::api::Reply;
use model::Refusal;
use proto::join as wire;
use std::sync::Arc;
use tonic::{Request, Response, Status};

#[derive(Clone)]
pub struct SetupService(pub Arc<UnconfiguredMachine>);

#[tonic::async_trait]
impl wire::setup_server::Setup for SetupService {
    async fn show_join_code(&self, _: Request<wire::ShowJoinCodeRequest>) -> Reply<wire::ShowJoinCodeReply> {
        use wire::show_join_code_reply::Reply as Wire;
        let reply = self
            .with_machine(UnconfiguredMachine::join_code)?
            .map_or_else(|refusal| Wire::Refusal((&refusal).into()), Wire::Code);
        Ok(Response::new(wire::ShowJoinCodeReply { reply: Some(reply) }))
    }

    async fn create_cluster(&self, request: Request<wire::CreateClusterRequest>) -> Reply<wire::CreateClusterReply> {
        use wire::create_cluster_reply::Reply as Wire;
        let created = self.with_machine(|machine| machine.create(request.into_inner()))?;
        let reply = created.map_or_else(|refusal| Wire::Refusal((&refusal).into()), Wire::Created);
        Ok(Response::new(wire::CreateClusterReply { reply: Some(reply) }))
    }
}

#[tonic::async_trait]
impl wire::joining_server::Joining for SetupService {
    async fn challenge(&self, _: Request<wire::ChallengeRequest>) -> Reply<wire::ChallengeReply> {
        use wire::challenge_reply::Reply as Wire;
        let challenge = self.with_machine(UnconfiguredMachine::challenge)?;
        let reply = challenge.map_or_else(|refusal| Wire::Refusal((&refusal).into()), Wire::Unconfigured);
        Ok(Response::new(wire::ChallengeReply { reply: Some(reply) }))
    }

    async fn configure(&self, request: Request<wire::ConfigureRequest>) -> Reply<wire::ConfigureReply> {
        use wire::configure_reply::Reply as Wire;
        let result = self.with_machine(|machine| machine.configure(request.get_ref()))?;
        Ok(Response::new(result.unwrap_or_else(|refusal| {
            let reply = Some(Wire::Refusal((&refusal).into()));
            wire::ConfigureReply { reply, ..wire::ConfigureReply::default() }
        })))
    }
}

impl SetupService {
    fn with_machine<T>(
        &self,
        handler: impl FnOnce(&UnconfiguredMachine) -> Result<T, Refusal>,
    ) -> Result<Result<T, Refusal>, Status> {
        // The handler may write and sync files while the caller waits.
        tokio::task::block_in_place(|| self.0.while_unconfigured(handler))
    }
}
