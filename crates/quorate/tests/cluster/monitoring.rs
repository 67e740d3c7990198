//! Tests metrics, health endpoints, `quorate check`, alerts and traces from the side of a monitoring system.

use crate::support::{DEADLINE, DevCluster, bootstrap, kill, run, stderr, stdout, wait_until};
use opentelemetry_proto::tonic::collector::trace::v1::ExportTraceServiceRequest;
use opentelemetry_proto::tonic::common::v1::KeyValue;
use opentelemetry_proto::tonic::common::v1::any_value::Value;
use opentelemetry_proto::tonic::trace::v1::Span;
use opentelemetry_proto::tonic::trace::v1::span::SpanKind;
use serde::Deserialize;
use serde_json::Value as Json;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::{Arc, Mutex};

/// Sends an HTTP GET to a node's web port, and returns the status and body.
fn get(dev: &DevCluster, node: usize, path: &str) -> Option<(u16, String)> {
    let cluster = std::fs::read_to_string(dev.dir.join("cluster.json")).expect("the cluster is there");
    let cluster: Json = serde_json::from_str(&cluster).expect("it is JSON");
    let port = cluster["nodes"][node - 1]["web_port"].as_u64().expect("each node has one");
    let mut stream = TcpStream::connect(("127.0.0.1", port as u16)).ok()?;
    stream.set_read_timeout(Some(DEADLINE)).ok()?;
    write!(stream, "GET {path} HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n").ok()?;
    let mut response = String::new();
    stream.read_to_string(&mut response).ok()?;
    let (head, text) = response.split_once("\r\n\r\n")?;
    Some((head.split(' ').nth(1)?.parse().ok()?, text.to_owned()))
}

/// Starts an HTTP server that accepts POSTs to `path`. Returns its URL and the bodies received.
fn start_http_receiver(path: &'static str) -> (String, Arc<Mutex<Vec<Json>>>) {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let url = format!("http://{}{path}", listener.local_addr().expect("bound"));
    let bodies = Arc::new(Mutex::new(Vec::new()));
    let received = Arc::clone(&bodies);
    std::thread::spawn(move || {
        for stream in listener.incoming().flatten() {
            let bodies = Arc::clone(&bodies);
            std::thread::spawn(move || receive(stream, path, &bodies));
        }
    });
    (url, received)
}

/// Serves one connection until the client closes it.
fn receive(mut stream: TcpStream, path: &str, bodies: &Mutex<Vec<Json>>) -> Option<()> {
    let mut reader = BufReader::new(stream.try_clone().ok()?);
    loop {
        let (mut length, mut request_line) = (0, format!("POST {path} HTTP/1.1"));
        loop {
            let mut line = String::new();
            reader.read_line(&mut line).ok().filter(|length| *length > 0)?;
            assert!(line.starts_with(&std::mem::take(&mut request_line)), "{line}");
            if let Some(value) = line.to_lowercase().strip_prefix("content-length:") {
                length = value.trim().parse().ok()?;
            }
            if line.trim().is_empty() {
                break;
            }
        }
        let mut body = vec![0; length];
        reader.read_exact(&mut body).ok()?;
        bodies.lock().ok()?.push(serde_json::from_slice(&body).expect("it is JSON"));
        stream.write_all(b"HTTP/1.1 204 No Content\r\n\r\n").ok()?;
    }
}

fn check(dev: &DevCluster, more: &[&str]) -> (Option<i32>, String) {
    let output = dev.run(&[&["check"], more].concat());
    (output.status.code(), stdout(&output))
}

#[test]
fn metrics_health_and_check_report_cluster_state() {
    let dir = tempfile::tempdir().unwrap();
    let dev = DevCluster::start(dir.path(), &[]);
    let owner = dev.wait_for_demo();
    let owner_number: usize = owner[1..].parse().expect("a number");
    let online = format!("quorate_group_state{{group=\"Web\",owner=\"{owner}\",state=\"Online\",wanted=\"online\"}} 1");
    wait_until("every node tells of the group", DEADLINE, || {
        (1..=3).all(|node| get(&dev, node, "/metrics").is_some_and(|(_, page)| page.contains(&online))).then_some(())
    });
    let own: Vec<usize> = (1..=3)
        .filter(|node| get(&dev, *node, "/metrics?own").is_some_and(|(_, page)| page.contains("group=\"Web\"")))
        .collect();
    assert_eq!(own, [owner_number], "only the owner tells of its own groups");

    wait_until("all nodes are well", DEADLINE, || {
        (1..=3).all(|node| get(&dev, node, "/health").is_some_and(|(status, _)| status == 200)).then_some(())
    });
    for node in 1..=3 {
        let (status, text) = get(&dev, node, "/health/web").expect("an answer");
        assert_eq!(status, if node == owner_number { 200 } else { 503 }, "{node}: {text}");
    }

    let line = wait_until("everything is running as expected", DEADLINE, || {
        let (status, line) = check(&dev, &[]);
        (status == Some(0)).then_some(line)
    });
    assert!(line.starts_with("QUORATE OK - ") && line.contains(" | nodes_up=3;"), "{line}");
    assert_eq!(check(&dev, &["--group", "Web"]).0, Some(0));
    assert_eq!(check(&dev, &["--this-node"]).0, Some(0));
    assert_eq!(check(&dev, &["--warning", "nodes_up=4:"]).0, Some(1));
    assert_eq!(check(&dev, &["--critical", "nodes_up=4:"]).0, Some(2));
    for invalid in
        [&["--group", "Wab"][..], &["--grup", "Web"], &["--warning", "nodes=1"], &["--warning", "nodes_up=x"]]
    {
        let (status, line) = check(&dev, invalid);
        assert_eq!(status, Some(3), "{invalid:?}: {line}");
        assert!(line.starts_with("QUORATE UNKNOWN - ") && line.lines().count() == 1, "{line}");
    }
    let nowhere = run(&["--cluster", dir.path().join("no.sock").to_str().unwrap(), "check"]);
    assert_eq!(nowhere.status.code(), Some(2), "{}", stderr(&nowhere));
    assert!(stdout(&nowhere).starts_with("QUORATE CRITICAL - "));
}

/// Returns the sequence numbers of the events that the webhook received, in order of arrival.
fn events(bodies: &Mutex<Vec<Json>>) -> Vec<u64> {
    bodies.lock().unwrap().iter().filter_map(|body| body["event"]["sequence"].as_u64()).collect()
}

#[test]
fn failover_alert_is_sent_once_across_leader_changes() {
    let dir = tempfile::tempdir().unwrap();
    let dev = DevCluster::start(dir.path(), &[]);
    let (url, bodies) = start_http_receiver("/hook");
    let file = dir.path().join("told");
    let line = format!("echo \"$QUORATE_ALERT $QUORATE_EVENT_SUBJECT_NAME\" >>'{}'", file.display());
    dev.json(&["alert", "create", "hook", "--on", "failover", "--webhook", &url, "--secret", "s"]);
    let shown = dev.json(&["alert", "create", "file", "--on", "failover", "--for", "Web", "--command", &line]);
    assert_eq!(shown["objects"], serde_json::json!(["group:Web"]), "{shown}");
    let stored = stdout(&dev.run(&["db", "list", "Alerts\\hook"]));
    assert!(stored.contains("Webhook") && !stored.contains("/hook"), "the URL is a secret: {stored}");

    dev.json(&["alert", "test", "hook"]);
    assert!(bodies.lock().unwrap().iter().any(|body| body["alert"] == "hook" && body["event"].is_null()));

    // Make the owner the leader, so that a new leader has to send the alert.
    let owner = dev.wait_for_demo();
    dev.json(&["cluster", "transfer-leader", &owner]);
    kill(dev.service_pid(&owner), rustix::process::Signal::KILL);
    let delivered = || std::fs::read_to_string(&file).unwrap_or_default();
    wait_until("both are told", DEADLINE, || (!events(&bodies).is_empty() && !delivered().is_empty()).then_some(()));
    assert!(delivered().starts_with("file Web\n"), "{}", delivered());

    // The next leader resumes after the last delivered event.
    let other = wait_until("another node owns it", DEADLINE, || dev.owner("Web").filter(|now| *now != owner));
    wait_until("all nodes are up", DEADLINE, || {
        let nodes = dev.try_json(&["node", "list"])?;
        nodes.as_array()?.iter().all(|node| node["state"] == "Up").then_some(())
    });
    dev.json(&["cluster", "transfer-leader", &owner]);
    kill(dev.service_pid(&other), rustix::process::Signal::KILL);
    wait_until("the second failover is told", DEADLINE, || (delivered().lines().count() >= 2).then_some(()));
    let log = wait_until("both are recorded", DEADLINE, || {
        let log = dev.try_json(&["alert", "log", "file"])?;
        (log.as_array()?.len() >= 2).then_some(log)
    });
    let recorded: Vec<u64> = log.as_array().unwrap().iter().filter_map(|line| line["event"].as_u64()).collect();
    assert!(recorded.windows(2).all(|pair| pair[0] < pair[1]), "{log:#}");
    // No service died during a delivery, so there are no duplicates.
    assert_eq!(delivered().lines().count(), 2, "{}", delivered());
    let hooks = events(&bodies);
    assert!(hooks.windows(2).all(|pair| pair[0] < pair[1]), "nothing is told twice: {hooks:?}");
}

/// Decodes the failover's phases with OpenTelemetry's own protocol types.
#[test]
fn failover_is_exported_as_otlp_trace() {
    let dir = tempfile::tempdir().unwrap();
    let (url, bodies) = start_http_receiver("/v1/traces");
    let endpoint = url.trim_end_matches("/v1/traces");
    let dev = DevCluster::start_with(dir.path(), &[], &[("OTEL_EXPORTER_OTLP_ENDPOINT", Path::new(endpoint))]);
    let owner = dev.wait_for_demo();
    kill(dev.service_pid(&owner), rustix::process::Signal::KILL);
    let text = |attributes: &[KeyValue], key: &str| {
        let found = attributes.iter().find(|attribute| attribute.key == key).and_then(|it| it.value.clone()?.value);
        match found {
            Some(Value::StringValue(text)) => text,
            other => panic!("{key}: {other:?}"),
        }
    };
    let spans = wait_until("the failover has come", DEADLINE, || {
        let bodies = bodies.lock().unwrap();
        let requests = bodies.iter().map(|body| ExportTraceServiceRequest::deserialize(body).expect("it is OTLP"));
        let sent = requests.flat_map(|request| request.resource_spans);
        let of_service = sent.inspect(|sent| {
            let resource = sent.resource.as_ref().expect("who sends it is said");
            assert_eq!(text(&resource.attributes, "service.name"), "quorate");
        });
        let spans: Vec<Span> = of_service.flat_map(|sent| sent.scope_spans).flat_map(|scope| scope.spans).collect();
        let root =
            spans.iter().find(|span| span.name == "failover" && text(&span.attributes, "quorate.group") == "Web")?;
        let (trace, name) = (root.trace_id.clone(), text(&root.attributes, "quorate.owner"));
        assert_ne!(name, owner, "it names the new owner");
        Some(spans.into_iter().filter(|span| span.trace_id == trace).collect::<Vec<_>>())
    });
    let (root, phases): (Vec<&Span>, Vec<&Span>) = spans.iter().partition(|span| span.parent_span_id.is_empty());
    let [root] = root[..] else { panic!("{spans:?}") };
    assert_eq!((root.trace_id.len(), root.span_id.len(), root.kind), (16, 8, SpanKind::Internal as i32));
    assert!(phases.iter().all(|phase| phase.parent_span_id == root.span_id && phase.span_id != root.span_id));
    // The phases are contiguous and cover the root span exactly.
    let times = |span: &Span| (span.start_time_unix_nano, span.end_time_unix_nano);
    let intervals: Vec<(u64, u64)> = phases.iter().map(|phase| times(phase)).collect();
    assert!(intervals.len() > 2 && intervals.windows(2).all(|pair| pair[0].1 == pair[1].0), "{intervals:?}");
    assert_eq!((intervals[0].0, intervals[intervals.len() - 1].1), times(root));
}

/// An SMTP server that stores incoming mail in a directory. Killed on drop.
struct MailServer {
    address: String,
    process: Child,
}

impl Drop for MailServer {
    fn drop(&mut self) {
        drop((self.process.kill(), self.process.wait()));
    }
}

/// Starts the SMTP server. Skips and returns `None` if it is not installed.
fn mail_server(dir: &Path) -> Option<MailServer> {
    let address = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap().to_string();
    let mut server = Command::new(lab::program_or_skip("aiosmtpd")?);
    server.args(["--nosetuid", "--listen", &address, "--class", "aiosmtpd.handlers.Mailbox"]).arg(dir);
    let process = server.stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap();
    let server = MailServer { address, process };
    wait_until("it listens", DEADLINE, || TcpStream::connect(&server.address).ok());
    Some(server)
}

#[test]
fn mail_alert_is_delivered_and_readable() {
    let dir = tempfile::tempdir().unwrap();
    let inbox = dir.path().join("inbox");
    let Some(server) = mail_server(&inbox) else { return };
    let programs = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/mail");
    let path = format!("{}:{}", programs.display(), std::env::var("PATH").unwrap());
    let spool = dir.path().join("spool");
    let variables = [("PATH", Path::new(&path)), ("QUORATE_TEST_SPOOL", &spool)];
    let dev = DevCluster::start_with(&dir.path().join("cluster"), &["--nodes", "1", "--no-demo"], &variables);
    dev.json(&["alert", "create", "ops", "--on", "health", "--mail", "ada@example.org,root@example.org"]);
    dev.json(&["health", "add", "größe", "--description", "Der Schrank ist 60 °C heiß"]);
    wait_until("sendmail has it", DEADLINE, || spool.exists().then_some(()));
    assert!(Command::new(programs.join("relay")).arg(&spool).arg(&server.address).status().unwrap().success());
    let mail = wait_until("it has arrived", DEADLINE, || {
        let mail = std::fs::read_dir(inbox.join("new")).ok()?.flatten().next()?;
        let read = Command::new(programs.join("relay")).arg("--read").arg(mail.path()).output().unwrap();
        serde_json::from_slice::<Json>(&read.stdout).ok()
    });
    let text = |member: &str| mail[member].as_str().unwrap_or_default().to_owned();
    assert_eq!([text("to"), text("recipients")], ["ada@example.org, root@example.org"; 2]);
    for part in [text("subject"), text("text")] {
        assert!(part.contains("Health fault \"größe\" was reported") && part.contains("60 °C heiß"), "{mail:#}");
    }
}

#[test]
fn plain_webhook_needs_no_certificates() {
    let dir = tempfile::tempdir().unwrap();
    let missing = dir.path().join("missing");
    let variables = [("SSL_CERT_FILE", missing.as_path()), ("SSL_CERT_DIR", &missing)];
    let dev = DevCluster::start_with(dir.path(), &["--nodes", "1", "--no-demo"], &variables);
    let (url, bodies) = start_http_receiver("/hook");
    dev.json(&["alert", "create", "hook", "--webhook", &url]);
    dev.json(&["alert", "test", "hook"]);
    assert!(!bodies.lock().unwrap().is_empty());
}

#[test]
fn failed_alert_delivery_is_reported() {
    let dir = tempfile::tempdir().unwrap();
    let dev = DevCluster::start(dir.path(), &["--nodes", "1", "--no-demo"]);
    dev.json(&["alert", "create", "broken", "--command", "echo no route >&2; exit 7"]);
    let refused = dev.refused(&["alert", "test", "broken"]);
    let message = refused["message"].as_str().unwrap_or_default();
    assert!(message.contains("exit status 7: no route"), "{refused}");
    let log = dev.json(&["alert", "log", "broken"]);
    assert_eq!(log[0]["outcome"], "given_up", "{log:#}");

    let again = dev.refused(&["alert", "create", "broken", "--command", "true"]);
    assert_eq!(again["name"], "ERROR_ALREADY_EXISTS");
    assert_eq!(dev.refused(&["alert", "show", "brokn"])["next"], "quorate alert list");
    dev.json(&["alert", "set", "broken", "--command", "true", "--disable"]);
    dev.json(&["alert", "test", "broken"]);
    assert_eq!(dev.json(&["alert", "show", "broken"])["enabled"], false);
    dev.json(&["alert", "delete", "broken"]);
    assert_eq!(dev.json(&["alert", "list"]), serde_json::json!([]));
}

/// The service runs even if another program has its web port.
#[test]
fn service_runs_while_web_port_is_in_use() {
    let dir = tempfile::tempdir().unwrap();
    DevCluster::start_with_short_lease(dir.path(), &["--nodes", "1", "--no-demo"]).stop();
    let cluster = std::fs::read_to_string(dir.path().join("cluster.json")).unwrap();
    let port = serde_json::from_str::<Json>(&cluster).unwrap()["nodes"][0]["web_port"].as_u64().unwrap();
    let occupied = TcpListener::bind(("127.0.0.1", port as u16)).unwrap();
    let dev = DevCluster::start(dir.path(), &["--no-demo"]);
    let log = |dir: &Path| std::fs::read_to_string(dir.join("node1/service.log")).unwrap_or_default();
    wait_until("it says so", DEADLINE, || log(dir.path()).contains("web_listen").then_some(()));
    assert_eq!(std::fs::read_to_string(dir.path().join("cluster.json")).unwrap(), cluster);
    drop(occupied);
    wait_until("it serves when the port is free", DEADLINE, || {
        get(&dev, 1, "/health").filter(|(status, _)| *status == 200)
    });
}

#[test]
fn non_voters_report_the_loss_of_quorum_once_and_its_return_after_a_restart() {
    let dir = tempfile::tempdir().unwrap();
    let mut services = bootstrap(dir.path(), 3);
    services.wait_all_up();
    let file = dir.path().join("alerts");
    let command = format!("echo \"$QUORATE_EVENT_TEXT\" >>{}", file.display());
    services.json(1, &["alert", "create", "ops", "--on", "quorum", "--command", &command]);
    for (id, name) in [(2, "n2"), (3, "n3")] {
        services.json(1, &["node", "set", name, "NodeWeight=0"]);
        wait_until("it has no vote", DEADLINE, || {
            services.try_json(id, &["node", "show", name]).filter(|node| node["is_voter"] == false)
        });
    }
    let alerts = |part: &str| std::fs::read_to_string(&file).ok().filter(|text| text.contains(part));
    services.node(1).kill_all();
    wait_until("the loss is reported", DEADLINE, || alerts("n2 has lost quorum: it reaches n3"));
    assert!(services.text(3, &["--local", "status"]).contains("has no quorum"));
    services.node(2).kill_all();
    services.node(2).start();
    services.node(1).start();
    wait_until("the recovery is reported", DEADLINE, || alerts("n2 has quorum again"));
    // n3 is alone while n2 restarts, and may rightly report that. As long as it reaches n2, it leaves the report to n2.
    assert_eq!(alerts("n3 has lost quorum: it reaches n2"), None);
}
