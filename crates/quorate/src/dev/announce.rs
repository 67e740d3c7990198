//! Output of `quorate dev`: where the cluster is, what to try next, and what is happening.

use super::directory::DevCluster;
use crate::args::dev::Dev;
use crate::connection::LOCAL_SOCKET;
use crate::dev::directory;
use crate::exit_status::Failure;
use crate::output::Output;
use crate::render::{Cell, Page, Table};
use crate::shell::shell_word;
use client::{Client, GroupView, NodeView};
use model::GroupState;
use serde::Serialize;
use std::path::{Path, PathBuf};

pub(super) struct Announcer {
    output: Output,
    dir: PathBuf,
    /// Prefix for suggested commands: this program as it was invoked, plus `--cluster` if needed.
    command_prefix: String,
    /// The command that starts this cluster again.
    restart_command: String,
}

/// Output of `dev -o json`, written once when the cluster is ready.
#[derive(Serialize)]
struct ReadyView<'a> {
    dir: &'a Path,
    name: &'a str,
    nodes: Vec<ReadyNodeView<'a>>,
    group: Option<&'a str>,
    group_state: Option<&'a str>,
    owner: Option<&'a str>,
    url: Option<&'a str>,
    /// One-time login URL of the cluster's web console.
    page: Option<&'a str>,
}

#[derive(Serialize)]
struct ReadyNodeView<'a> {
    id: u32,
    name: &'a str,
    state: &'a str,
    pid: u32,
    socket: &'a Path,
}

impl Announcer {
    pub(super) fn new(dev: &Dev, dir: &Path, output: Output) -> Announcer {
        let program =
            std::env::args_os().next().map_or("quorate".to_owned(), |word| word.to_string_lossy().into_owned());
        let program = shell_word(&program);
        let shown_dir = shell_word(&dir.display().to_string());
        // Without --cluster, commands find this cluster only in the default directory, and only if there is no real
        // service.
        let is_default = directory::default_dir().and_then(|default_dir| default_dir.canonicalize().ok()).as_deref()
            == Some(dir)
            && !Path::new(LOCAL_SOCKET).exists()
            && std::env::var_os("QUORATE_CLUSTER").is_none();
        let command_prefix = if is_default { program.clone() } else { format!("{program} --cluster {shown_dir}") };
        let restart_command =
            if dev.dir.is_some() { format!("{program} dev --dir {shown_dir}") } else { format!("{program} dev") };
        Announcer { output, dir: dir.to_owned(), command_prefix, restart_command }
    }

    /// Prints a human-readable line. With `-o json`, it goes to stderr.
    pub(super) fn line(&self, line: &str) {
        if self.output.is_json() { self.output.note(line) } else { self.output.print_line(line) }
    }

    pub(super) fn starting(&self, cluster: &DevCluster, is_new: bool) {
        let nodes = cluster.nodes.len();
        let which = if is_new { "a new cluster" } else { "the cluster" };
        self.line(&format!("Starting {which} of {nodes} {} in {}", plural(nodes, "node"), self.dir.display()));
    }

    pub(super) fn stopping(&self) {
        self.line("Stopping all nodes ...");
    }

    pub(super) fn stopped(&self) {
        self.line(&format!("Stopped. To start the same cluster again, run: {}", self.restart_command));
    }

    /// Reports that the cluster is ready, along with the state that the demo has reached.
    pub(super) async fn ready(
        &self,
        client: &Client,
        cluster: &DevCluster,
        demo: Option<Result<GroupView, Failure>>,
    ) -> Result<(), Failure> {
        let nodes = client.nodes().await?;
        let (demo, demo_error) = match demo {
            Some(Ok(group)) => (Some(group), None),
            Some(Err(failure)) => (None, Some(failure)),
            None => (None, None),
        };
        // Ignore the error if another program has the port.
        let page_url = client.open_page().await.ok();
        let view = ReadyView { page: page_url.as_deref(), ..ready_view(&self.dir, cluster, &nodes, demo.as_ref()) };
        self.output.print_result(&view, |page| {
            let browser_hint =
                page_url.as_ref().map_or(String::new(), |url| format!("Open the cluster in a browser: {url}\n\n"));
            self.ready_text(page, cluster, &nodes, demo.as_ref()) + &browser_hint + &self.hints(&nodes, demo.as_ref())
        });
        if let Some(failure) = demo_error {
            self.line(&format!("Could not create the demo: {}", failure.refusal));
        }
        Ok(())
    }

    fn ready_text(&self, page: &Page, cluster: &DevCluster, nodes: &[NodeView], demo: Option<&GroupView>) -> String {
        let socket =
            |node: &NodeView| socket_of(cluster, node).map_or(String::new(), |socket| socket.display().to_string());
        let table = Table::of(nodes)
            .fixed("NODE", |node| Cell::new(&node.name))
            .fixed("STATE", |node| Cell::state(&node.state))
            .fixed("PID", |node| Cell::number(node.pid))
            .name("SOCKET", |node| Cell::new(socket(node)));
        let mut text = format!("\n{}\n", table.render(page));
        if let Some(group) = demo {
            text.push_str(&group_sentence(group));
            text.push_str("\n\n");
        }
        text
    }

    fn hints(&self, nodes: &[NodeView], demo: Option<&GroupView>) -> String {
        let mut text = String::from("Try these in another terminal:\n");
        let commands = self.commands(nodes, demo);
        let width = commands.iter().map(|(command, _)| command.chars().count()).max().unwrap_or(0);
        // Print the remarks only if the commands leave room for them.
        let remarks = width <= 46;
        for (command, remark) in commands {
            if remarks && !remark.is_empty() {
                text.push_str(&format!("  {command:width$}  # {remark}\n"));
            } else {
                text.push_str(&format!("  {command}\n"));
            }
        }
        text.push_str("Ctrl-C stops all nodes.\n");
        text
    }

    fn commands(&self, nodes: &[NodeView], demo: Option<&GroupView>) -> Vec<(String, String)> {
        let quorate = &self.command_prefix;
        let mut commands = vec![(format!("{quorate} node list"), String::new())];
        if let Some(group) = demo {
            let name = shell_word(&group.name);
            if !group.url.is_empty() {
                commands.insert(0, (format!("curl {}", group.url), "the page shows its node".to_owned()));
            }
            if let Some(owner) = nodes.iter().find(|node| node.id == group.owner_id) {
                commands.push((
                    format!("kill -9 {}", owner.pid),
                    format!("kills {}, which owns {}", owner.name, group.name),
                ));
            }
            commands.push((format!("{quorate} group show {name}"), String::new()));
            commands.push((format!("{quorate} group move {name}"), "moves it to another node".to_owned()));
        }
        commands.push((format!("{quorate} events"), "what happened, and why".to_owned()));
        commands
    }
}

fn group_sentence(group: &GroupView) -> String {
    match group.state() {
        GroupState::Online => format!("Group {} is online on {}: {}", group.name, group.owner, group.url),
        state => {
            format!("Group {} is {} on {}. {}", group.name, state.name().to_lowercase(), group.owner, group.reason)
        }
    }
}

fn ready_view<'a>(
    dir: &'a Path,
    cluster: &'a DevCluster,
    nodes: &'a [NodeView],
    demo: Option<&'a GroupView>,
) -> ReadyView<'a> {
    let node_view = |node: &'a NodeView| {
        let socket = socket_of(cluster, node).unwrap_or(Path::new(""));
        ReadyNodeView { id: node.id, name: &node.name, state: &node.state, pid: node.pid, socket }
    };
    ReadyView {
        dir,
        name: &cluster.name,
        nodes: nodes.iter().map(node_view).collect(),
        group: demo.map(|group| group.name.as_str()),
        group_state: demo.map(|group| group.state.as_str()),
        owner: demo.map(|group| group.owner.as_str()),
        url: demo.map(|group| group.url.as_str()),
        page: None,
    }
}

fn socket_of<'a>(cluster: &'a DevCluster, node: &NodeView) -> Option<&'a Path> {
    cluster.nodes.iter().find(|known| known.id == node.id).map(|known| known.socket.as_path())
}

fn plural(count: usize, noun: &str) -> String {
    if count == 1 { noun.to_owned() } else { format!("{noun}s") }
}
