//! Implements `quorate events`.

use super::super::Session;
use crate::args::monitoring::events::Events;
use crate::exit_status::Failure;
use crate::input::timestamp;
use crate::outcome::Outcome;
use crate::render;
use crate::shell;
use crate::view::EventView;
use client::{EventView as Event, EventsQuery, ObjectKind};
use jiff::tz::TimeZone;
use model::{Win32Code, fold};
use proto::answer::object_kind_from_wire;

pub(crate) async fn run(session: &Session<'_>, events: Events) -> Result<Outcome, Failure> {
    let subjects = match events.object.as_ref().or(events.subject.as_ref()) {
        Some(text) => Some(with_resources(session, find_subject(session, text).await?).await?),
        None => None,
    };
    let is_selected = |event: &Event| {
        events.includes_time(&event.time)
            && events.includes_level(&event.level)
            && subjects.as_ref().is_none_or(|subjects| subjects.iter().any(|subject| subject.matches(event)))
    };
    // Filtering happens here, so fetch all retained events if there is a filter.
    let is_filtered = subjects.is_some() || events.level.is_some() || events.since.is_some() || events.until.is_some();
    let limit = if is_filtered { 0 } else { u32::try_from(events.limit()).unwrap_or(0) };
    let after_sequence = events.after.unwrap_or_default();
    let mut found = session.client.events(&EventsQuery { after_sequence, limit, subject: None }).await?;
    let complete_from = first_without_gap(&found).filter(|first| limit == 0 && first.sequence - 1 > after_sequence);
    let beginning = complete_from.map(|first| (first.time.clone(), describe_beginning(&found[0], first)));
    let names = session.client.account_names().await?;
    let newest = found.last().map_or(after_sequence, |event| event.sequence);
    found.retain(is_selected);
    let excess = found.len().saturating_sub(events.limit());
    // Nothing is missing from an answer that begins later.
    let reaches = |time: &String| match found.get(excess).filter(|_| excess > 0) {
        Some(oldest_shown) => oldest_shown.time < *time,
        None => events.begins_before(time),
    };
    if let Some((_, sentence)) = beginning.filter(|(time, _)| events.after.is_some() || reaches(time)) {
        session.output.warn(&sentence);
    }
    let views: Vec<EventView> = found.into_iter().skip(excess).map(|event| EventView::new(event, &names)).collect();
    let zone = if events.utc { TimeZone::UTC } else { TimeZone::system() };
    warn_if_read_as_utc(session, &zone);
    if !events.follow {
        return Ok(Outcome::new(views, move |views, page| render::events_page(page, views, &zone)));
    }
    session.output.start_stream();
    for view in &views {
        session.output.stream_item(view, |page| render::event_page(page, view, &zone));
    }
    // Runs until the reader goes away or no service responds.
    let mut watch = session.client.watch_events(newest).await?;
    loop {
        let event = watch.next().await?;
        if is_selected(&event) {
            let view = EventView::new(event, &names);
            session.output.stream_item(&view, |page| render::event_page(page, &view, &zone));
        }
    }
}

/// Returns the first of the latest events with consecutive numbers.
fn first_without_gap(events: &[Event]) -> Option<&Event> {
    events.chunk_by(|one, next| one.sequence + 1 == next.sequence).next_back()?.first()
}

fn describe_beginning(oldest: &Event, complete_from: &Event) -> String {
    let Event { sequence, time, .. } = complete_from;
    let lost = format!("the events before {sequence} ({time}) are no longer retained");
    match oldest.sequence < *sequence {
        true => format!("{lost}, except for warnings, errors and failovers since {}", oldest.time),
        false => lost,
    }
}

pub(super) fn warn_if_read_as_utc(session: &Session<'_>, zone: &TimeZone) {
    if let Some(warning) = timestamp::utc_warning(&session.global.typed, zone).filter(|_| !session.output.is_json()) {
        session.output.warn(&warning);
    }
}

/// The object whose events are requested.
#[derive(Clone, Debug)]
pub(crate) struct Subject {
    pub(crate) kind: ObjectKind,
    pub(crate) id: String,
    pub(crate) name: String,
}

impl Subject {
    fn matches(&self, event: &Event) -> bool {
        object_kind_from_wire(event.subject_kind) == Ok(self.kind)
            && (event.subject_id == self.id || fold::equals(&event.subject_name, &self.name))
    }
}

/// Adds a group's resources, since their events count as the group's.
async fn with_resources(session: &Session<'_>, subject: Subject) -> Result<Vec<Subject>, Failure> {
    let resources = match subject.kind {
        ObjectKind::Group => session.client.resources_of(&subject.id).await?,
        _ => Vec::new(),
    };
    let resources = resources.into_iter().map(|it| Subject { kind: ObjectKind::Resource, id: it.id, name: it.name });
    Ok(std::iter::once(subject).chain(resources).collect())
}

/// Resolves `KIND:NAME`, or looks up a name or ID among groups, resources, nodes, group sets, resource types, affinity
/// rules, fault domains, networks and network interfaces, in that order.
pub(crate) async fn find_subject(session: &Session<'_>, text: &str) -> Result<Subject, Failure> {
    use client::ObjectKind::{
        AffinityRule, FaultDomain, Group, GroupSet, Network, NetworkInterface, Node, Resource, ResourceType,
    };
    let kinds = [
        ("group", Group),
        ("resource", Resource),
        ("node", Node),
        ("group-set", GroupSet),
        ("resource-type", ResourceType),
        ("affinity", AffinityRule),
        ("fault-domain", FaultDomain),
        ("network", Network),
        ("network-interface", NetworkInterface),
    ];
    if let Some((word, name)) = text.split_once(':')
        && let Some((_, kind)) = kinds.iter().find(|(known, _)| known.eq_ignore_ascii_case(word))
    {
        return subject_of_kind(session, *kind, name).await;
    }
    for (_, kind) in kinds {
        match subject_of_kind(session, kind, text).await {
            Err(failure) if is_not_found(failure.refusal.code) => {}
            found => return found,
        }
    }
    let message = format!(
        "There is no group, resource, node, group set, resource type, affinity rule, fault domain, network or network \
         interface {text:?}"
    );
    Err(Failure::refused(Win32Code::ERROR_FILE_NOT_FOUND, message).next(shell::quorate(&["group", "list"])))
}

pub(crate) async fn subject_of_kind(session: &Session<'_>, kind: ObjectKind, name: &str) -> Result<Subject, Failure> {
    let client = &session.client;
    let (id, name) = match kind {
        ObjectKind::Group => client.group(name).await.map(|group| (group.id, group.name))?,
        ObjectKind::Resource => client.resource(name).await.map(|resource| (resource.id, resource.name))?,
        ObjectKind::GroupSet => client.group_set(name).await.map(|set| (set.id, set.name))?,
        ObjectKind::Node => client.node(name).await.map(|node| (node.id.to_string(), node.name))?,
        ObjectKind::AffinityRule => client.affinity_rule(name).await.map(|rule| (rule.name.clone(), rule.name))?,
        ObjectKind::FaultDomain => client.fault_domain(name).await.map(|domain| (domain.id, domain.name))?,
        ObjectKind::Network => client.network(name).await.map(|network| (network.id, network.name))?,
        ObjectKind::NetworkInterface => client.network_interface(name).await.map(|found| (found.id, found.name))?,
        _ => client.resource_type(name).await.map(|found| (found.name.clone(), found.name))?,
    };
    Ok(Subject { kind, id, name })
}

fn is_not_found(code: Win32Code) -> bool {
    let not_found = [
        Win32Code::ERROR_FILE_NOT_FOUND,
        Win32Code::ERROR_GROUP_NOT_FOUND,
        Win32Code::ERROR_RESOURCE_NOT_FOUND,
        Win32Code::ERROR_CLUSTER_NODE_NOT_FOUND,
        Win32Code::ERROR_GROUPSET_NOT_FOUND,
        Win32Code::ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND,
        Win32Code::ERROR_CLUSTER_NETWORK_NOT_FOUND,
        Win32Code::ERROR_CLUSTER_NETINTERFACE_NOT_FOUND,
    ];
    not_found.contains(&code)
}
