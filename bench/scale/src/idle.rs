//! Measures the CPU and memory use of a node that does nothing but the health checks of its resources.

use crate::cluster::{Cluster, Failure};
use crate::report::Results;
use crate::{Arguments, MEASURED, process};
use client::{Client, Object, PropertyScope};
use model::Value;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::time::{Duration, Instant};

const RESOURCES_IN_A_GROUP: usize = 10;
const ONLINE_LIMIT: Duration = Duration::from_secs(120);

/// The cheapest possible check, so that only Quorate's overhead is measured.
const SCRIPT: &str = "#!/bin/sh\nexit 0\n";
const AGENT: &str = r#"#!/bin/sh
case $1 in
meta-data)
    cat <<XML
<?xml version="1.0"?>
<resource-agent name="idle" version="1.1">
<parameters/>
<actions>
<action name="start" timeout="20s"/>
<action name="stop" timeout="20s"/>
<action name="monitor" timeout="20s" interval="10s"/>
<action name="meta-data" timeout="5s"/>
</actions>
</resource-agent>
XML
    ;;
start) : >started ;;
stop) rm -f started ;;
monitor) [ -e started ] || exit 7 ;;
*) exit 3 ;;
esac
exit 0
"#;

struct Kind {
    type_name: &'static str,
    properties: Vec<(&'static str, String)>,
}

fn application() -> Kind {
    let properties = [("CommandLine", "/bin/sleep infinity"), ("CurrentDirectory", "/")];
    Kind {
        type_name: "Generic Application",
        properties: properties.map(|(name, value)| (name, value.to_owned())).to_vec(),
    }
}

/// Measures a node with only Generic Applications, which need no checks.
pub async fn applications(cluster: &Cluster, arguments: &Arguments, results: &mut Results) -> Result<(), Failure> {
    bring_online(cluster, arguments.resources, &[application()]).await?;
    let demanded = Demanded { service: Some(1.0), both: None, memory_mb: Some(60.0) };
    watch(cluster, arguments, "idle", &demanded, results).await
}

/// Measures a node with equally many resources of each type, at their default check intervals.
pub async fn mixed(cluster: &Cluster, arguments: &Arguments, results: &mut Results) -> Result<(), Failure> {
    let (script, agents) = (cluster.folder.join("check"), cluster.folder.join("ocf/resource.d/bench"));
    std::fs::create_dir_all(&agents)?;
    write_program(&script, SCRIPT)?;
    write_program(&agents.join("idle"), AGENT)?;
    let kinds = [
        application(),
        Kind { type_name: "Generic Script", properties: vec![("ScriptFilepath", script.display().to_string())] },
        Kind { type_name: "ocf:bench:idle", properties: Vec::new() },
    ];
    bring_online(cluster, arguments.mixed_resources, &kinds).await?;
    let demanded = Demanded { service: None, both: Some(2.0), memory_mb: None };
    watch(cluster, arguments, "mixed", &demanded, results).await
}

fn write_program(path: &Path, text: &str) -> Result<(), Failure> {
    std::fs::write(path, text)?;
    Ok(std::fs::set_permissions(path, std::fs::Permissions::from_mode(0o755))?)
}

async fn bring_online(cluster: &Cluster, resources: usize, kinds: &[Kind]) -> Result<(), Failure> {
    let client = cluster.client(MEASURED).await?;
    let begun = Instant::now();
    let groups = resources.div_ceil(RESOURCES_IN_A_GROUP);
    for group in 0..groups {
        let name = format!("Group {group}");
        client.create_group(&name, model::group_type::UNKNOWN).await?;
        for index in group * RESOURCES_IN_A_GROUP..resources.min((group + 1) * RESOURCES_IN_A_GROUP) {
            create(&client, &name, &format!("Resource {index}"), &kinds[index % kinds.len()]).await?;
        }
        client.online_group(&name, None).await?;
    }
    for group in 0..groups {
        let online = |group: &client::GroupView| group.state == "Online";
        client.wait_for_group(&format!("Group {group}"), online, ONLINE_LIMIT).await?;
    }
    eprintln!("{resources} resources made and online after {:.1} s", begun.elapsed().as_secs_f64());
    Ok(())
}

async fn create(client: &Client, group: &str, name: &str, kind: &Kind) -> Result<(), Failure> {
    client.create_resource(group, name, kind.type_name, false).await?;
    for (property, text) in &kind.properties {
        let value = Some(Value::Sz(text.clone()));
        client.set_property(Object::Resource(name), PropertyScope::Private, property, value).await?;
    }
    Ok(())
}

/// Limits for CPU use, in percent of one core, and for memory.
struct Demanded {
    service: Option<f64>,
    /// Limit for the service and the resource host together.
    both: Option<f64>,
    memory_mb: Option<f64>,
}

async fn watch(
    cluster: &Cluster,
    arguments: &Arguments,
    part: &str,
    demanded: &Demanded,
    results: &mut Results,
) -> Result<(), Failure> {
    const CORE: &str = "% of a core";
    let status = cluster.wait_for(MEASURED, |status| status.member).await?;
    let host = status.resource_host_pid;
    let guard = process::child_with_argument(host, "resource-guard").ok_or("no guard")?;
    lead(cluster, status.pid).await?;
    let follower = cluster.wait_for(0, |status| status.member).await?.pid;
    let watched =
        [("service", status.pid), ("resource host", host), ("guard", guard), ("service of a follower", follower)];
    for _ in 0..arguments.rounds {
        let cpu = || -> Option<Vec<Duration>> {
            let own = watched.iter().map(|(_, pid)| process::cpu_time(*pid));
            let (subreapers, programs) = process::cpu_time_below(host, guard)?;
            own.chain([Some(subreapers), Some(programs)]).collect()
        };
        let (begun, before) = (Instant::now(), cpu().ok_or("a process is gone")?);
        tokio::time::sleep(Duration::from_secs(arguments.seconds)).await;
        let (elapsed, after) = (begun.elapsed(), cpu().ok_or("a process is gone")?);
        let shares = before.iter().zip(&after).map(|(before, after)| after.saturating_sub(*before).as_secs_f64());
        let shares: Vec<f64> = shares.map(|used| 100.0 * used / elapsed.as_secs_f64()).collect();
        for ((who, pid), share) in watched.iter().zip(&shares) {
            let is_service = who.starts_with("service");
            let memory = process::memory(*pid).ok_or("a process is gone")?;
            results.add(&format!("{part} {who}: CPU"), CORE, demanded.service.filter(|_| is_service), *share);
            let limit = demanded.memory_mb.filter(|_| is_service);
            results.add(&format!("{part} {who}: resident"), "MB", limit, memory.resident_mb);
            results.add(&format!("{part} {who}: anonymous"), "MB", None, memory.anonymous_mb);
        }
        results.add(&format!("{part} service and resource host: CPU"), CORE, demanded.both, shares[0] + shares[1]);
        results.add(&format!("{part} subreapers: CPU"), CORE, None, shares[watched.len()]);
        results.add(&format!("{part} resources and their checks: CPU"), CORE, None, shares[watched.len() + 1]);
    }
    Ok(())
}

/// Makes the measured node the leader, which is the busiest role.
async fn lead(cluster: &Cluster, service: u32) -> Result<(), Failure> {
    let client = cluster.client(MEASURED).await?;
    let measured = client.nodes().await?.into_iter().find(|node| node.pid == service).ok_or("no such node")?;
    if !measured.is_leader {
        client.transfer_leader(&measured.name).await?;
    }
    let begun = Instant::now();
    while !client.nodes().await?.iter().any(|node| node.pid == service && node.is_leader) {
        if begun.elapsed() > ONLINE_LIMIT {
            return Err(format!("{} does not become the leader", measured.name).into());
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    Ok(())
}
