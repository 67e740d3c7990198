//! Exports an OpenTelemetry trace for each failover or move of a group, as OTLP/JSON over HTTP. The leader sends them
//! to the endpoint in the standard environment variables; without one, tracing is off.

use crate::api_handle::ClientApi;
use crate::metrics::cause_of;
use crate::runtime::display::node_name;
use crate::runtime::event_feed::EventFeed;
use crate::system::http_post::post;
use cluster_state::State;
use cluster_state::outcome::Event;
use model::{GroupId, WallTime};
use ring::digest::{SHA256, digest};
use serde_json::{Value as Json, json};

/// Variable with the full URL for traces.
const TRACES_ENDPOINT: &str = "OTEL_EXPORTER_OTLP_TRACES_ENDPOINT";
/// Variable with the base URL for all signals; the path for traces is appended.
const ENDPOINT: &str = "OTEL_EXPORTER_OTLP_ENDPOINT";
const HEADERS: &str = "OTEL_EXPORTER_OTLP_HEADERS";

const TRACE_ID_BYTES: usize = 16;
const SPAN_ID_BYTES: usize = 8;
/// `SPAN_KIND_INTERNAL`: these spans are neither the client nor the server side of a call.
const SPAN_KIND_INTERNAL: u32 = 1;

struct Endpoint {
    url: String,
    headers: Vec<(String, String)>,
}

/// Exports traces until the service exits. A trace that cannot be sent is dropped; the events have the same data.
pub async fn export(api: ClientApi) {
    let Some(endpoint) = Endpoint::new(|name| std::env::var(name).ok()) else { return };
    let headers: Vec<(&str, &str)> = endpoint.headers.iter().map(|(name, value)| (&**name, &**value)).collect();
    let mut feed = EventFeed::from_now(api.router.latest.clone());
    let mut was_sent = true;
    while let Some((published, events)) = feed.next().await {
        let spans: Vec<Json> = events.iter().flat_map(|event| spans(&published.state, event)).collect();
        if !published.is_led_by(api.me()) || spans.is_empty() {
            continue;
        }
        let body = request(&published.state, &api.settings.node_name, spans).to_string();
        let sent = post(&endpoint.url, &headers, body.into_bytes()).await;
        if let Err(reason) = &sent
            && was_sent
        {
            tracing::warn!("traces cannot be sent: {reason}");
        }
        was_sent = sent.is_ok();
    }
}

impl Endpoint {
    fn new(variable: impl Fn(&str) -> Option<String>) -> Option<Endpoint> {
        let variable = |name| variable(name).filter(|text| !text.trim().is_empty());
        let with_traces_path = |url: String| format!("{}/v1/traces", url.trim_end_matches('/'));
        let url = variable(TRACES_ENDPOINT).or_else(|| variable(ENDPOINT).map(with_traces_path))?;
        let headers = variable(HEADERS).unwrap_or_default();
        let headers = headers.split(',').filter_map(|header| header.split_once('='));
        let headers = headers.map(|(name, value)| (name.trim().to_owned(), percent_decode(value.trim())));
        Some(Endpoint { url: url.trim().to_owned(), headers: headers.collect() })
    }
}

/// Decodes percent-encoding, such as `%20` for a space, which the headers variable uses.
fn percent_decode(text: &str) -> String {
    percent_encoding::percent_decode_str(text).decode_utf8_lossy().into_owned()
}

fn request(state: &State, node: &str, spans: Vec<Json>) -> Json {
    let version = model::PRODUCT_VERSION;
    let cluster = &state.config().cluster.name;
    let names = [
        ("service.name", "quorate"),
        ("service.version", version),
        ("service.instance.id", node),
        ("quorate.cluster", cluster),
    ];
    let scope = json!({ "name": "quorate", "version": version });
    json!({ "resourceSpans": [{
        "resource": { "attributes": attributes(&names) },
        "scopeSpans": [{ "scope": scope, "spans": spans }],
    }] })
}

/// Returns a root span for the whole failover or move and a child span for each phase. Empty for an event without
/// phases.
fn spans(state: &State, event: &Event) -> Vec<Json> {
    let [(first, _), .., (_, online_ms)] = event.phases[..] else { return Vec::new() };
    let started_at = WallTime(event.wall.0.saturating_sub(online_ms.into()));
    let owner = event.subject.id.parse::<GroupId>().ok().and_then(|group| Some(state.group_runtime(group)?.owner));
    let owner = owner.map_or(String::new(), |owner| node_name(state, owner));
    let cause = cause_of(first);
    let names = [("quorate.group", &*event.subject.name), ("quorate.owner", &*owner), ("quorate.cause", cause)];
    let root_name = if cause == "node" { "failover" } else { "move" };
    let span = |number: u8, name: &str, from_ms: u32, to_ms: u32| {
        let at = |ms: u32| format!("{}000000", started_at.0 + u64::from(ms));
        json!({
            "traceId": id(state, event, 0, TRACE_ID_BYTES),
            "spanId": id(state, event, number, SPAN_ID_BYTES),
            "parentSpanId": if number == 1 { String::new() } else { id(state, event, 1, SPAN_ID_BYTES) },
            "name": name,
            "kind": SPAN_KIND_INTERNAL,
            "startTimeUnixNano": at(from_ms),
            "endTimeUnixNano": at(to_ms),
            "attributes": attributes(&names),
        })
    };
    let phases = (2..).zip(event.phases.windows(2));
    let phases = phases.map(|(number, pair)| span(number, pair[1].0.name(), pair[0].1, pair[1].1));
    [span(1, root_name, 0, online_ms)].into_iter().chain(phases).collect()
}

/// Derives an id that is the same on every node, so that a collector can deduplicate a trace that is sent twice after a
/// change of leader.
fn id(state: &State, event: &Event, number: u8, bytes: usize) -> String {
    let instance = state.config().cluster.instance;
    let source = [&instance.0[..], &event.sequence.to_be_bytes(), &[number]].concat();
    hex::encode(&digest(&SHA256, &source).as_ref()[..bytes])
}

fn attributes(names: &[(&str, &str)]) -> Json {
    let attribute = |(key, value): &(&str, &str)| json!({ "key": key, "value": { "stringValue": value } });
    names.iter().map(attribute).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use cluster_state::runtime::Phase;
    use state_fixture::joined;

    #[test]
    fn endpoint_comes_from_otel_variables() {
        let endpoint = |variables: &[(&str, &str)]| {
            let endpoint = Endpoint::new(|name| {
                let known = variables.iter().find(|(known, _)| *known == name);
                known.map(|(_, value)| (*value).to_owned())
            });
            endpoint.map(|endpoint| (endpoint.url, endpoint.headers))
        };
        assert_eq!(endpoint(&[(ENDPOINT, "")]), None);
        let general = (ENDPOINT, "http://collector:4318/");
        assert_eq!(endpoint(&[general]), Some(("http://collector:4318/v1/traces".into(), Vec::new())));
        let headers = (HEADERS, "Authorization=Basic%20YQ==, x=100%");
        let (url, headers) = endpoint(&[general, (TRACES_ENDPOINT, "http://t/x"), headers]).expect("there is one");
        assert_eq!(url, "http://t/x");
        let pair = |name: &str, value: &str| (name.to_owned(), value.to_owned());
        assert_eq!(headers, [pair("Authorization", "Basic YQ=="), pair("x", "100%")]);
    }

    #[test]
    fn failover_span_has_a_child_per_phase() {
        let state = joined(1);
        let mut event = state.events_after(0, 1).pop().expect("the node has joined");
        assert_eq!(spans(&state, &event), [] as [Json; 0]);
        event.wall = WallTime(10_000);
        event.phases = vec![(Phase::LastContact, 0), (Phase::Decided, 1_500), (Phase::Online, 2_000)];
        let spans = spans(&state, &event);
        let times =
            |span: &Json| [&span["name"], &span["startTimeUnixNano"], &span["endTimeUnixNano"]].map(Json::to_string);
        assert_eq!(times(&spans[0]), ["\"failover\"", "\"8000000000\"", "\"10000000000\""]);
        assert_eq!(times(&spans[1]), ["\"decided\"", "\"8000000000\"", "\"9500000000\""]);
        assert_eq!(times(&spans[2]), ["\"online\"", "\"9500000000\"", "\"10000000000\""]);
        assert!(spans[1..].iter().all(|span| span["parentSpanId"] == spans[0]["spanId"]));
        assert!(spans.iter().all(|span| span["traceId"].as_str().is_some_and(|id| id.len() == 32)));
        let request = request(&state, "n1", spans);
        assert_eq!(request["resourceSpans"][0]["scopeSpans"][0]["spans"][1]["kind"], 1);
    }
}
