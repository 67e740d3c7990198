//! Parses a step of a case into a command.

use super::tokenizer::{Tokens, duration_ms};
use super::{checkpoints, descriptions, networks, node_checks, registry, services, sets, transactions, volumes};
use crate::case_error::CaseError;
use crate::world::World;
use api::keys::Object;
use cluster_state::command::{
    AffinityCommand, ClusterCommand, Command, Digest, DownCause, FaultDomainCommand, GroupCommand, GroupSetCommand,
    LogCommand, MemberCommand, NetworkCommand, NewNode, NodeCommand, PropertyChange, PropertyScope, Rejoin,
    ReportStatus, ResourceCommand, ResourceTypeCommand, Thawed,
};
use cluster_state::policy::cluster::comparison::{PARTS, part_of};
use model::ObjectKind;
use model::property::{self, Property, Syntax};
use model::{
    Attempt, Epoch, FaultDomainId, GroupId, NOT_RELEASED, NodeId, Reason, ReleaseCause, RequestId, ResourceId, Value,
};
use state_fixture::new_node;

pub(crate) type Parsed<T = Command> = Result<T, CaseError>;

/// Resource type used when a step names none.
const DEFAULT_TYPE: &str = "Generic Application";

pub(crate) fn parse(world: &mut World, first: &str, tokens: &mut Tokens) -> Parsed<LogCommand> {
    match first {
        "form" => {
            let name = tokens.next("the cluster's name")?;
            let nodes = tokens.rest();
            Ok(world.form(&name, nodes))
        }
        "request" => {
            let number = tokens.next("a number")?.parse().map_err(|_| "a request has a number")?;
            world.request = Some(RequestId(number));
            if let Some(ago) = tokens.value_after("after")? {
                world.asked_ms_ago = duration_ms(&ago)?;
            }
            let first = tokens.next("a command")?;
            parse(world, &first, tokens)
        }
        "because" => {
            world.reason = Reason::new(&tokens.next("a reason")?);
            parse(world, &tokens.next("a command")?, tokens)
        }
        "as" => {
            world.requester = model::Requester::from_parts(tokens.next("an account")?, "laptop".into());
            parse(world, &tokens.next("a command")?, tokens)
        }
        "planned" => {
            let next_event = world.state.next_event() - u64::from(tokens.accept("before-the-last-event"));
            Ok(LogCommand::Planned { next_event, command: parse_request(world, &tokens.next("a command")?, tokens)? })
        }
        "witness-latency" => {
            let ms = tokens.next("a time")?.parse().map_err(|_| "a latency is so many ms")?;
            Ok(MemberCommand::WitnessLatency { ms }.into())
        }
        "tick" => Ok(LogCommand::Tick),
        "update" => Ok(super::rolling_update::request(world, tokens).into()),
        "compare" => Ok(LogCommand::Member(MemberCommand::Compare)),
        "node" => node(world, tokens),
        "vault" => sets::vault(world, tokens),
        "report" => report(world, tokens),
        "adapters" => networks::adapters(world, tokens),
        "unreached" => networks::unreached(world, tokens),
        _ => parse_request(world, first, tokens).map(LogCommand::Client),
    }
}

/// Parses a client request.
pub(crate) fn parse_request(world: &mut World, first: &str, tokens: &mut Tokens) -> Parsed {
    match first {
        "group" => create_group(world, tokens),
        "resource" => create_resource(world, tokens),
        "type" => create_type(tokens),
        "group-set" => sets::create(world, tokens),
        "availability-set" => sets::create_availability_set(world, tokens),
        "set-place" | "set-remote" | "set-unremote" => sets::change(first, tokens),
        "set-add" | "set-remove" | "set-depend" | "set-undepend" | "set-depends" => sets::change(first, tokens),
        "group-depend" | "group-undepend" | "group-depends" => sets::depend(first, tokens),
        "upgrade" => sets::upgrade(tokens),
        "fault" => sets::fault(tokens),
        "witness" => {
            let resource = tokens.next("a resource")?;
            let resource = if resource == "none" { String::new() } else { resource };
            Ok(Command::Cluster(ClusterCommand::SetWitness { resource }))
        }
        "shut-down" => Ok(Command::Cluster(ClusterCommand::Shutdown)),
        "destroy" => Ok(Command::Cluster(ClusterCommand::Destroy)),
        "online" | "offline" | "move" | "cancel" | "restart" | "fail" | "maintain" | "unmaintain" => {
            operate(first, tokens)
        }
        "delete" | "rename" => rename_or_delete(first, tokens),
        "affinity" => affinity(world, tokens),
        "fault-domain" => fault_domain(world, tokens),
        "set" | "unset" => set(world, first == "set", tokens),
        "preferred" => {
            let group = tokens.next("a group")?;
            Ok(Command::Group(GroupCommand::SetPreferredOwners { group, nodes: tokens.rest() }))
        }
        "depend" | "undepend" | "depends" | "allow" | "disallow" | "change-group" => relate(first, tokens),
        "reg" => registry::parse(tokens),
        "batch" => registry::batch(tokens),
        "together" => transactions::parse(world, tokens),
        other => Err(CaseError(format!("no step begins with {other:?}"))),
    }
}

fn node(world: &mut World, tokens: &mut Tokens) -> Parsed<LogCommand> {
    let name = tokens.next("a node")?;
    let what = tokens.next("what the node does")?;
    let request = |command: NodeCommand| Ok(LogCommand::Client(Command::Node(command)));
    let command = match what.as_str() {
        "add" => {
            let id = tokens.value_after("id")?.map_or(Ok(world.state.free_node_id().0), |id| id.parse());
            let storage = number_after(tokens, "storage")?;
            MemberCommand::Add(NewNode { storage, ..new_node(id.map_err(|_| "an id is a number")?, &name) })
        }
        "pause" => return request(NodeCommand::Pause { node: name }),
        "resume" => return request(NodeCommand::Resume { node: name, failback: number_after(tokens, "failback")? }),
        "drain" => {
            let (target, flags) = (tokens.value_after("to")?, number_after(tokens, "flags")?);
            return request(NodeCommand::Drain { node: name, target, flags });
        }
        "stopping" => {
            let node = world.node(&name)?;
            MemberCommand::Stopping { node, incarnation: world.incarnation(node, tokens.accept("earlier-life")) }
        }
        "clear-quarantine" => return request(NodeCommand::ClearQuarantine { node: name }),
        "confirm-off" => return request(NodeCommand::ConfirmOff { node: name }),
        "switched-off" => {
            let node = world.node(&name)?;
            let fenced = (!tokens.accept("down")).then(|| world.incarnation(node, tokens.accept("earlier-life")));
            MemberCommand::PoweredOff { node, incarnation: fenced }
        }
        "watchdog" => super::fencing::watchdog(world, world.node(&name)?, tokens)?,
        "unterminated" => super::fencing::unterminated(world, world.node(&name)?, tokens)?,
        "update-step" => super::rolling_update::step_report(world, world.node(&name)?, tokens)?,
        "renumbered" => MemberCommand::Renumbered { node: world.node(&name)?, address: tokens.next("an address")? },
        "not-switched-off" => MemberCommand::PowerOffFailed { node: world.node(&name)? },
        "stop-overdue" => MemberCommand::StopOverdue { node: world.node(&name)? },
        "describes" => descriptions::describes(world, world.node(&name)?, tokens)?,
        "ran-beside" => services::ran_beside(world, world.node(&name)?, tokens)?,
        "switches-over" => services::switching_over(world, world.node(&name)?, tokens)?,
        "copied" => services::memory_copied(world, world.node(&name)?, tokens)?,
        "checks" => node_checks::results(world, world.node(&name)?, tokens),
        "replica" => super::replicas::command(world, world.node(&name)?, tokens)?,
        "hook-failed" => node_checks::hook_failure(world, world.node(&name)?, tokens)?,
        "has-memory" => memory(world, world.node(&name)?, tokens)?,
        "lacks-volumes" => volumes::lacks(world, world.node(&name)?, tokens)?,
        "evict" => MemberCommand::Evict { node: name },
        "digest" => digest(world, world.node(&name)?, tokens)?,
        "join" => {
            let node = world.node(&name)?;
            let ignore = tokens.accept("ignore-persistent-state");
            world.lost_lease = tokens.accept("lost-lease");
            return Ok(match sets::versions(tokens)? {
                Some(versions) => world.join_with(node, ignore, versions),
                None => world.join(node, ignore),
            });
        }
        "down" | "rejoin" => down_or_rejoin(world, world.node(&name)?, &what, tokens),
        "thawed" => {
            let (node, number) = (world.node(&name)?, number_after(tokens, "number")?.into());
            MemberCommand::Thawed(Thawed {
                node,
                incarnation: world.incarnation(node, false),
                number,
                frozen_ms: 2_000,
            })
        }
        "released" => released(world, world.node(&name)?, tokens)?,
        "hand-over" | "handed-over" => hand_over(world, world.node(&name)?, &what, tokens)?,
        other => return Err(CaseError(format!("a node does not {other:?}"))),
    };
    Ok(LogCommand::Member(command))
}

/// `down [restarted] [earlier-life] [earlier-generation]`, `rejoin [earlier-life] [earlier-generation]`
fn down_or_rejoin(world: &World, node: NodeId, what: &str, tokens: &mut Tokens) -> MemberCommand {
    let cause = if tokens.accept("restarted") {
        DownCause::Restarted
    } else if tokens.accept("gates-closed") {
        DownCause::GatesClosed
    } else {
        DownCause::LeaseExpired
    };
    let incarnation = world.incarnation(node, tokens.accept("earlier-life"));
    let generation = world.state.generation(node) - u64::from(tokens.accept("earlier-generation"));
    match what {
        "down" => MemberCommand::Down { node, incarnation, generation, cause, silent_ms: 0 },
        _ => MemberCommand::Rejoin(Rejoin { node, incarnation, generation, version: "0.1.0".into(), pid: 1 }),
    }
}

/// `digest [VERSION] [other GROUP ...] [earlier-life]`: a node's digest at the compared index. The listed groups differ
/// from those on other nodes.
fn digest(world: &World, node: NodeId, tokens: &mut Tokens) -> Parsed<MemberCommand> {
    let incarnation = world.incarnation(node, tokens.accept("earlier-life"));
    let version = tokens.take_until(&["other"]).into_iter().next().unwrap_or_else(|| "0.1.0".into());
    let mut parts = vec![7; PARTS];
    if tokens.accept("other") {
        for group in tokens.rest() {
            let group = world.state.resolve_group(&group).map_err(CaseError::new)?;
            parts[part_of(&Object::Group(group).path())] = 8;
        }
    }
    let index = world.state.compared_at().unwrap_or_default();
    Ok(MemberCommand::Digest { node, incarnation, index, digest: Digest { version, parts } })
}

/// `hand-over [MS] [number N] [earlier-life]`, `handed-over [VERSION] [number N] [earlier-life]`
fn hand_over(world: &World, node: NodeId, what: &str, tokens: &mut Tokens) -> Parsed<MemberCommand> {
    let argument = tokens.take_until(&["number", "earlier-life"]).into_iter().next();
    let number =
        tokens.value_after("number")?.map_or(Ok(1), |number| number.parse()).map_err(|_| "a hand-over has a number")?;
    let incarnation = world.incarnation(node, tokens.accept("earlier-life"));
    Ok(if what == "hand-over" {
        let lease_ms = argument.map_or(Ok(10_000), |ms| ms.parse()).map_err(|_| "a lease is so many ms")?;
        MemberCommand::HandOver { node, incarnation, number, lease_ms }
    } else {
        let version = argument.unwrap_or_else(|| "0.1.0".into());
        let versions = model::level::SUPPORTED_VERSIONS;
        MemberCommand::HandedOver { node, incarnation, number, version, versions }
    })
}

/// `released [died|lease-ended|stopped] [earlier-life] [GROUP@EPOCH|GROUP@left ...|nothing]`. Without a list, releases
/// exactly what the host ran.
fn released(world: &World, node: NodeId, tokens: &mut Tokens) -> Parsed<MemberCommand> {
    let cause = match () {
        () if tokens.accept("stopped") => ReleaseCause::Stopped,
        () if tokens.accept("lease-ended") => ReleaseCause::LeaseEnded,
        () => {
            tokens.accept("died");
            ReleaseCause::ServiceDied
        }
    };
    let incarnation = world.incarnation(node, tokens.accept("earlier-life"));
    let listed = tokens.rest();
    let mut groups = Vec::new();
    if listed.is_empty() {
        for wanted in world.state.assignments(node) {
            if !groups.contains(&(wanted.group, wanted.epoch)) {
                groups.push((wanted.group, wanted.epoch));
            }
        }
    } else if listed != ["nothing"] {
        for text in listed {
            let (name, epoch) = text.split_once('@').ok_or("a released group is written GROUP@EPOCH")?;
            let epoch = match epoch {
                "left" => NOT_RELEASED,
                epoch => Epoch(epoch.parse().map_err(|_| "an epoch is a number")?),
            };
            groups.push((world.group(name)?, epoch));
        }
    }
    // The core group's host is always healthy and releases everything.
    for wanted in world.state.assignments(node) {
        let core = world.state.config().resources.get(&wanted.resource).is_some_and(|resource| resource.core);
        if core && !groups.contains(&(wanted.group, wanted.epoch)) {
            groups.push((wanted.group, wanted.epoch));
        }
    }
    Ok(MemberCommand::Released { node, incarnation, cause, groups })
}

/// `group NAME [type N] [on NODE] [with-id-of GROUP]`
fn create_group(world: &mut World, tokens: &mut Tokens) -> Parsed {
    let name = tokens.next("a name")?;
    let group_type = tokens.value_after("type")?.map_or(Ok(9999), |number| number.parse());
    let owner = tokens.value_after("on")?.map_or(Ok(NodeId(1)), |node| world.node(&node))?;
    let id = tokens.value_after("with-id-of")?.map(|group| world.group(&group)).transpose()?;
    let id = id.unwrap_or_else(|| GroupId(world.new_guid()));
    let group_type = group_type.map_err(|_| "a group type is a number")?;
    Ok(Command::Group(GroupCommand::Create { id, name, group_type, owner }))
}

/// `resource NAME in GROUP [type TYPE] [own-host] [with-id-of RESOURCE]`
fn create_resource(world: &mut World, tokens: &mut Tokens) -> Parsed {
    let name = tokens.next("a name")?;
    let group = tokens.value_after("in")?.ok_or("a resource is created `in GROUP`")?;
    let type_name = tokens.value_after("type")?.unwrap_or_else(|| DEFAULT_TYPE.into());
    let separate_monitor = tokens.accept("own-host");
    let id = tokens.value_after("with-id-of")?.map(|resource| world.resource(&resource)).transpose()?;
    let id = id.unwrap_or_else(|| ResourceId(world.new_guid()));
    Ok(Command::Resource(ResourceCommand::Create { id, group, name, type_name, separate_monitor }))
}

/// `type NAME [display NAME] [dll NAME] [looks-alive MS] [is-alive MS]`
fn create_type(tokens: &mut Tokens) -> Parsed {
    let name = tokens.next("a name")?;
    let display_name = tokens.value_after("display")?.unwrap_or_else(|| name.clone());
    let dll_name = tokens.value_after("dll")?.unwrap_or_else(|| "library".into());
    let number =
        |text: Option<String>| text.map_or(Ok(0), |text| text.parse()).map_err(|_| CaseError::new("not a number"));
    let looks_alive_ms = number(tokens.value_after("looks-alive")?)?;
    let is_alive_ms = number(tokens.value_after("is-alive")?)?;
    Ok(Command::ResourceType(ResourceTypeCommand::Create { name, display_name, dll_name, looks_alive_ms, is_alive_ms }))
}

/// `report RESOURCE STATUS [MESSAGE] [code N] [from NODE] [earlier-life] [epoch N] [attempt N] [sequence N]`. Omitted
/// fields default to what the state expects next.
fn report(world: &World, tokens: &mut Tokens) -> Parsed<LogCommand> {
    let resource = world.resource(&tokens.next("a resource")?)?;
    let status = match tokens.next("a status")?.as_str() {
        "online" => ReportStatus::Online,
        "offline" => ReportStatus::Offline,
        "aborted" => ReportStatus::Aborted,
        "handed-over" => ReportStatus::HandedOver,
        "gone" => ReportStatus::Gone,
        "failed" => ReportStatus::Failed { gone: true },
        "failing" => ReportStatus::Failed { gone: false },
        "progress" => ReportStatus::Progress { checkpoint: 1 },
        "locked" => ReportStatus::Locked { locked: true },
        "unlocked" => ReportStatus::Locked { locked: false },
        "unhealthy" => ReportStatus::Health { good: false },
        "healthy" => ReportStatus::Health { good: true },
        "saved" => ReportStatus::Saved,
        other => return Err(CaseError(format!("no status is called {other:?}"))),
    };
    let mut reports = world.report(resource, status)?;
    const KEYWORDS: [&str; 6] = ["code", "from", "earlier-life", "epoch", "attempt", "sequence"];
    let report = &mut reports.reports[0];
    report.message = tokens.take_until(&KEYWORDS).join(" ");
    let number = |text: String| text.parse::<u64>().map_err(|_| CaseError(format!("not a number: {text}")));
    if let Some(code) = tokens.value_after("code")? {
        report.code = number(code)? as u32;
    }
    if let Some(node) = tokens.value_after("from")? {
        reports.node = world.node(&node)?;
        reports.incarnation = world.incarnation(reports.node, false);
    }
    if tokens.accept("earlier-life") {
        reports.incarnation = world.incarnation(reports.node, true);
    }
    if let Some(epoch) = tokens.value_after("epoch")? {
        report.epoch = Epoch(number(epoch)?);
    }
    if let Some(attempt) = tokens.value_after("attempt")? {
        report.attempt = Attempt(number(attempt)?);
    }
    if let Some(sequence) = tokens.value_after("sequence")? {
        report.sequence = number(sequence)?;
    }
    Ok(LogCommand::Reports(checkpoints::with_files(reports)))
}

/// `online|offline|move|cancel group NAME [alone] [on|to NODE] [flags N] [with TYPE VALUE]`,
/// `online|offline|restart|fail|maintain|unmaintain resource NAME [flags N]`
fn operate(verb: &str, tokens: &mut Tokens) -> Parsed {
    let kind = tokens.next("group or resource")?;
    let name = tokens.next("a name")?;
    let alone = if tokens.accept("alone") { model::flags::OnlineGroupFlags::WITHOUT_PROVIDERS.bits() } else { 0 };
    let node = tokens.value_after("on")?.or(tokens.value_after("to")?);
    let flags = number_after(tokens, "flags")? | alone;
    let command = match (verb, kind.as_str()) {
        ("online", "group") => Command::Group(GroupCommand::Online { group: name, node, flags }),
        ("offline", "group") => Command::Group(GroupCommand::Offline { group: name, flags }),
        ("cancel", "group") => Command::Group(GroupCommand::Cancel { group: name, flags }),
        ("move", "group") => {
            let mut parameters = Vec::new();
            while let Some(of_type) = tokens.value_after("with")? {
                parameters.push((of_type, value(None, &tokens.next("a value")?)?));
            }
            Command::Group(GroupCommand::Move { group: name, node, flags, parameters })
        }
        ("online", "resource") => Command::Resource(ResourceCommand::Online { resource: name, flags }),
        ("offline", "resource") => Command::Resource(ResourceCommand::Offline { resource: name, flags }),
        ("restart", "resource") => Command::Resource(ResourceCommand::Restart { resource: name }),
        ("maintain", "resource") => Command::Resource(ResourceCommand::SetMaintenance { resource: name, on: true }),
        ("unmaintain", "resource") => Command::Resource(ResourceCommand::SetMaintenance { resource: name, on: false }),
        ("fail", "resource") => Command::Resource(ResourceCommand::Fail { resource: name }),
        _ => return Err(CaseError(format!("{verb} does not work on a {kind}"))),
    };
    Ok(command)
}

/// Parses the number after `keyword`, in decimal or as `0x..`; 0 if the keyword is absent.
fn number_after(tokens: &mut Tokens, keyword: &str) -> Parsed<u32> {
    let Some(text) = tokens.value_after(keyword)? else { return Ok(0) };
    match value(None, &text)? {
        Value::Dword(number) => Ok(number),
        _ => Err(CaseError(format!("not a number: {text}"))),
    }
}

/// `delete group NAME [force]`, `delete resource|type NAME`, `rename group|resource NAME NEW`, `rename cluster NEW`
fn rename_or_delete(verb: &str, tokens: &mut Tokens) -> Parsed {
    let kind = tokens.next("a kind of object")?;
    let name = tokens.next("a name")?;
    let command = match (verb, kind.as_str()) {
        ("delete", "group") => Command::Group(GroupCommand::Delete { group: name, force: tokens.accept("force") }),
        ("delete", "resource") => Command::Resource(ResourceCommand::Delete { resource: name }),
        ("delete", "group-set") => Command::GroupSet(GroupSetCommand::Delete { set: name }),
        ("rename", "group-set") => {
            Command::GroupSet(GroupSetCommand::Rename { set: name, name: tokens.next("a new name")? })
        }
        ("delete", "type") => Command::ResourceType(ResourceTypeCommand::Delete { type_name: name }),
        ("rename", "network") => {
            Command::Network(NetworkCommand::Rename { network: name, name: tokens.next("a new name")? })
        }
        ("rename", "cluster") => Command::Cluster(ClusterCommand::Rename { name }),
        ("rename", "group") => Command::Group(GroupCommand::Rename { group: name, name: tokens.next("a new name")? }),
        ("rename", "resource") => {
            Command::Resource(ResourceCommand::Rename { resource: name, name: tokens.next("a new name")? })
        }
        _ => return Err(CaseError(format!("{verb} does not work on a {kind}"))),
    };
    Ok(command)
}

/// `set [private] KIND NAME PROPERTY VALUE [PROPERTY VALUE ...]`, `unset [private] KIND NAME PROPERTY ...`; the cluster
/// has no NAME.
fn set(world: &World, has_values: bool, tokens: &mut Tokens) -> Parsed {
    let scope = if tokens.accept("private") { PropertyScope::Private } else { PropertyScope::Common };
    let kind = tokens.next("a kind of object")?;
    let name = if kind == "cluster" { String::new() } else { tokens.next("a name")? };
    let table = table(world, scope, &kind, &name);
    let mut changes = Vec::new();
    while let Some(property) = tokens.try_next() {
        let row = table.and_then(|table| property::find(table, &property));
        let value = if has_values { Some(value(row, &tokens.next("a value")?)?) } else { None };
        changes.push(PropertyChange { name: property, value });
    }
    let command = match kind.as_str() {
        "cluster" => Command::Cluster(ClusterCommand::SetProperties { scope, changes }),
        "node" => Command::Node(NodeCommand::SetProperties { node: name, scope, changes }),
        "group" => Command::Group(GroupCommand::SetProperties { group: name, scope, changes }),
        "resource" => Command::Resource(ResourceCommand::SetProperties { resource: name, scope, changes }),
        "affinity" => Command::Affinity(AffinityCommand::SetProperties { rule: name, scope, changes }),
        "fault-domain" => Command::FaultDomain(FaultDomainCommand::SetProperties { domain: name, scope, changes }),
        "network" => Command::Network(NetworkCommand::SetProperties { network: name, scope, changes }),
        "interface" => Command::Network(NetworkCommand::SetInterfaceProperties { interface: name, scope, changes }),
        "type" => Command::ResourceType(ResourceTypeCommand::SetProperties { type_name: name, scope, changes }),
        "group-set" => Command::GroupSet(GroupSetCommand::SetProperties { set: name, scope, changes }),
        other => return Err(CaseError(format!("a {other} has no properties"))),
    };
    Ok(command)
}

/// Parses the name that steps use for a kind of object.
pub(crate) fn kind(word: &str) -> Parsed<ObjectKind> {
    Ok(match word {
        "cluster" => ObjectKind::Cluster,
        "node" => ObjectKind::Node,
        "group" => ObjectKind::Group,
        "resource" => ObjectKind::Resource,
        "group-set" => ObjectKind::GroupSet,
        "affinity" => ObjectKind::AffinityRule,
        "fault-domain" => ObjectKind::FaultDomain,
        "network" => ObjectKind::Network,
        "interface" => ObjectKind::NetworkInterface,
        "type" => ObjectKind::ResourceType,
        other => return Err(CaseError(format!("a {other} has no properties"))),
    })
}

fn table(world: &World, scope: PropertyScope, kind: &str, name: &str) -> Option<&'static [Property]> {
    let of_kind = self::kind(kind).ok()?;
    match (scope, of_kind) {
        (PropertyScope::Common, _) => Some(property::table(of_kind)),
        (PropertyScope::Private, ObjectKind::ResourceType) => Some(resource_schema::private_properties(name)),
        (PropertyScope::Private, ObjectKind::Resource) => {
            let resource = world.resource(name).ok()?;
            Some(resource_schema::private_properties(&world.state.config().resources.get(&resource)?.type_name))
        }
        (PropertyScope::Private, _) => None,
    }
}

/// Parses `dword:1`, `qword:1`, `sz:text`, `expand:text`, `multi:a,b` or `binary:0aff`. Without a prefix, the
/// property's syntax decides; for an unknown property a number is a DWORD and anything else is text.
pub(crate) fn value(row: Option<&Property>, text: &str) -> Parsed<Value> {
    let number = |digits: &str| match digits.strip_prefix("0x") {
        Some(hexadecimal) => {
            u64::from_str_radix(hexadecimal, 16).map_err(|_| CaseError(format!("not a number: {digits}")))
        }
        None => digits.parse::<u64>().map_err(|_| CaseError(format!("not a number: {digits}"))),
    };
    let dword = |digits: &str| {
        number(digits)
            .and_then(|n| u32::try_from(n).map_err(|_| CaseError(format!("not a DWORD: {digits}"))))
            .map(Value::Dword)
    };
    let list = |text: &str| Value::MultiSz(text.split(',').filter(|s| !s.is_empty()).map(str::to_owned).collect());
    if let Some((prefix, rest)) = text.split_once(':') {
        match prefix {
            "dword" => return dword(rest),
            "qword" => return number(rest).map(Value::Qword),
            "sz" => return Ok(Value::Sz(rest.into())),
            "expand" => return Ok(Value::ExpandSz(rest.into())),
            "multi" => return Ok(list(rest)),
            "binary" => return bytes(rest).map(|bytes| Value::Binary(bytes.into())),
            _ => {}
        }
    }
    match row.map(|row| row.syntax) {
        Some(Syntax::Dword) => dword(text),
        Some(Syntax::Qword | Syntax::FileTime) => number(text).map(Value::Qword),
        Some(Syntax::Sz) => Ok(Value::Sz(text.into())),
        Some(Syntax::ExpandSz) => Ok(Value::ExpandSz(text.into())),
        Some(Syntax::MultiSz) => Ok(list(text)),
        Some(Syntax::Binary | Syntax::SecurityDescriptor) => bytes(text).map(|bytes| Value::Binary(bytes.into())),
        None => dword(text).or_else(|_| Ok(Value::Sz(text.into()))),
    }
}

pub(crate) fn bytes(hexadecimal: &str) -> Parsed<Vec<u8>> {
    let digits: Vec<char> = hexadecimal.chars().collect();
    digits
        .chunks(2)
        .map(|pair| u8::from_str_radix(&pair.iter().collect::<String>(), 16))
        .collect::<Result<_, _>>()
        .map_err(|_| CaseError(format!("not bytes in hexadecimal: {hexadecimal}")))
}

/// `affinity NAME is KIND [enabled] [for GROUP ...]`, `affinity NAME add|remove GROUP`, `affinity NAME delete`
fn affinity(world: &mut World, tokens: &mut Tokens) -> Parsed {
    let name = tokens.next("a rule")?;
    let command = match tokens.next("what to do with the rule")?.as_str() {
        "is" => {
            let kind = tokens.next("a kind")?;
            let by_name = ["none", "same-fault-domain", "same-node", "different-fault-domain", "different-node"];
            let number = by_name.iter().position(|word| *word == kind).map(|number| number as u32);
            let rule_type = number.map_or_else(|| kind.parse(), Ok).map_err(|_| "no kind of rule")?;
            let enabled = tokens.accept("enabled");
            let groups = if tokens.accept("for") { tokens.rest() } else { Vec::new() };
            AffinityCommand::Create { name, id: world.new_guid(), rule_type, groups, enabled }
        }
        "add" => AffinityCommand::AddGroup { rule: name, group: tokens.next("a group")? },
        "remove" => AffinityCommand::RemoveGroup { rule: name, group: tokens.next("a group")? },
        "delete" => AffinityCommand::Delete { rule: name },
        other => return Err(CaseError(format!("a rule does not {other:?}"))),
    };
    Ok(Command::Affinity(command))
}

/// `fault-domain NAME is site|rack|chassis|node|N [in PARENT]`, `fault-domain NAME into PARENT|nothing`, `fault-domain
/// NAME rename NEW`, `fault-domain NAME remove`
fn fault_domain(world: &mut World, tokens: &mut Tokens) -> Parsed {
    let name = tokens.next("a fault domain")?;
    let command = match tokens.next("what to do with the fault domain")?.as_str() {
        "is" => {
            let kind = tokens.next("a kind")?;
            let by_name = [("site", 1000), ("rack", 2000), ("chassis", 3000), ("node", 4000)];
            let number = by_name.into_iter().find(|(word, _)| *word == kind).map(|(_, number)| number);
            let kind = number.map_or_else(|| kind.parse(), Ok).map_err(|_| "no kind of fault domain")?;
            let parent = tokens.value_after("in")?;
            FaultDomainCommand::Create { id: FaultDomainId(world.new_guid()), name, kind, parent }
        }
        "into" => {
            let parent = Some(tokens.next("a fault domain")?).filter(|parent| parent != "nothing");
            FaultDomainCommand::SetParent { domain: name, parent }
        }
        "rename" => FaultDomainCommand::Rename { domain: name, name: tokens.next("a new name")? },
        "remove" => FaultDomainCommand::Remove { domain: name },
        "drain" => FaultDomainCommand::Drain { site: name, flags: number_after(tokens, "flags")? },
        "resume" => FaultDomainCommand::Resume { site: name, failback: number_after(tokens, "failback")? },
        other => return Err(CaseError(format!("a fault domain does not {other:?}"))),
    };
    Ok(Command::FaultDomain(command))
}

/// `depend A on B`, `undepend A from B`, `depends A EXPRESSION`, `allow A on NODE`, `disallow A on NODE`,
/// `change-group A to GROUP`
fn relate(verb: &str, tokens: &mut Tokens) -> Parsed {
    let resource = tokens.next("a resource")?;
    let mut value_after =
        |keyword: &str| tokens.value_after(keyword)?.ok_or_else(|| CaseError(format!("{keyword} is missing")));
    let command = match verb {
        "depend" => ResourceCommand::AddDependency { resource, provider: value_after("on")? },
        "undepend" => ResourceCommand::RemoveDependency { resource, provider: value_after("from")? },
        "allow" => ResourceCommand::AddPossibleOwner { resource, node: value_after("on")? },
        "disallow" => ResourceCommand::RemovePossibleOwner { resource, node: value_after("on")? },
        "change-group" => ResourceCommand::ChangeGroup { resource, group: value_after("to")? },
        _ => ResourceCommand::SetDependencies { resource, expression: tokens.next("an expression")? },
    };
    Ok(Command::Resource(command))
}

fn memory(world: &World, node: model::NodeId, tokens: &mut Tokens) -> Parsed<MemberCommand> {
    let mb = tokens.next("MB")?.parse().map_err(|_| "memory is a number")?;
    Ok(MemberCommand::Memory { node, incarnation: world.incarnation(node, false), mb })
}
