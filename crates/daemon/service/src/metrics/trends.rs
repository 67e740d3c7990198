//! Keeps an hour of lease margins and replication lag in memory, for administrators who run no Prometheus.

use crate::api_handle::ClientApi;
use crate::runtime::display::node_name;
use crate::runtime::instruments::LEAST_LEASE_MARGIN_MS;
use crate::system::clock::{boot_time, wall_time};
use cluster_state::State;
use model::{NodeId, ResourceId};
use proto::client::{MissingNode, TimeSeries, TrendsReply};
use std::collections::{BTreeMap, VecDeque};
use std::sync::atomic::Ordering;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::time::{sleep, timeout};

const SAMPLE_INTERVAL: Duration = Duration::from_secs(10);
const SAMPLES_MAX: usize = 360;
const PEER_TIMEOUT: Duration = Duration::from_secs(2);

struct Sample {
    time_ms: u64,
    lease_margin_ms: u64,
    lag_bytes: Vec<((ResourceId, NodeId), u64)>,
}

fn samples() -> MutexGuard<'static, VecDeque<Sample>> {
    static SAMPLES: Mutex<VecDeque<Sample>> = Mutex::new(VecDeque::new());
    SAMPLES.lock().unwrap_or_else(PoisonError::into_inner)
}

pub async fn record(api: ClientApi) {
    loop {
        sleep(SAMPLE_INTERVAL).await;
        // A lease that is not being renewed has only what is left of it.
        let remaining_ms = api.contacts.lease_until().since_ns(boot_time()) / 1_000_000;
        let lease_margin_ms = LEAST_LEASE_MARGIN_MS.swap(u64::MAX, Ordering::Relaxed).min(remaining_ms);
        // Without a lease, the state may be stale.
        let lag_bytes = if remaining_ms > 0 { current_lag(&api.router.latest.get().state) } else { Vec::new() };
        let mut samples = samples();
        if samples.len() == SAMPLES_MAX {
            samples.pop_front();
        }
        samples.push_back(Sample { time_ms: wall_time().0, lease_margin_ms, lag_bytes });
    }
}

fn current_lag(state: &State) -> Vec<((ResourceId, NodeId), u64)> {
    let mut lag = Vec::new();
    for resource in state.replicated_resources() {
        let replicas = state.replica_states(resource).into_iter();
        lag.extend(replicas.filter_map(|replica| Some(((resource, replica.node), replica.lag_bytes?))));
    }
    lag
}

pub fn own_lease_margins(api: &ClientApi) -> TimeSeries {
    let mut series = TimeSeries::default();
    series.node.clone_from(&api.settings.node_name);
    series.samples.extend(samples().iter().map(|sample| (sample.time_ms, sample.lease_margin_ms)));
    series
}

fn replication_lag(state: &State) -> Vec<TimeSeries> {
    let mut all: BTreeMap<(ResourceId, NodeId), TimeSeries> = BTreeMap::new();
    for sample in samples().iter() {
        for (replica, bytes) in &sample.lag_bytes {
            all.entry(*replica).or_default().samples.insert(sample.time_ms, *bytes);
        }
    }
    let named = all.into_iter().filter_map(|((resource, node), mut series)| {
        (series.resource, series.node) =
            (state.config().resources.get(&resource)?.name.clone(), node_name(state, node));
        Some(series)
    });
    named.collect()
}

/// Returns the trends of the whole cluster. Only the lease margins have to come from the other nodes.
pub async fn collect(api: &ClientApi) -> TrendsReply {
    let state = &api.router.latest.get().state;
    let request = |node: NodeId| {
        let api = api.clone();
        tokio::spawn(async move {
            if node == api.me() {
                return Ok(own_lease_margins(&api));
            }
            match timeout(PEER_TIMEOUT, api.router.links.lease_margins(node)).await {
                Ok(Ok(series)) => Ok(series),
                Ok(Err(status)) if status.code() == tonic::Code::Unimplemented => Err("it runs an older version"),
                _ => Err("it does not answer"),
            }
        })
    };
    let mut reply = TrendsReply::default();
    for (node, request) in Vec::from_iter(state.config().nodes.keys().map(|node| (*node, request(*node)))) {
        match request.await.unwrap_or(Err("the service is stopping")) {
            Ok(series) => reply.lease_margins.push(series),
            Err(reason) => reply.missing.push(MissingNode { node: node_name(state, node), reason: reason.into() }),
        }
    }
    reply.replication_lag = replication_lag(state);
    reply
}
