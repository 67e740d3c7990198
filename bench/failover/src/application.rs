//! The server that clients reach at the role's address.

use crate::fault::Fault;
use crate::subject::{Failure, PORT, role};
use lab::{Lab, Probe, Process};

/// Both products check HAProxy with this interval, and act on the first result.
pub const CHECK_INTERVAL_S: u32 = 1;
const HAPROXY_FILE: &str = "/etc/haproxy/bench.cfg";

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Application {
    Echo,
    Haproxy,
}

pub fn health_url() -> String {
    format!("http://127.0.0.1:{PORT}/health")
}

impl Application {
    pub fn matches(self, process: &Process) -> bool {
        match self {
            Application::Echo => process.arguments.iter().any(|word| word == "echo"),
            Application::Haproxy => process.name == "haproxy",
        }
    }

    pub fn probe(self, lab: &Lab, fault: Fault) -> Result<Probe, Failure> {
        Ok(match self {
            // These gaps are about as short as the usual interval.
            Application::Echo if matches!(fault, Fault::Move | Fault::ServiceKilled) => {
                Probe::start_every(lab, &[role()], 1_000)?
            }
            Application::Echo => Probe::start(lab, &[role()])?,
            Application::Haproxy => Probe::start_http(lab, role())?,
        })
    }

    /// Writes the node's configuration, and returns the command that runs the server in the foreground.
    pub fn install(self, lab: &Lab, node: &str) -> Result<Vec<String>, Failure> {
        let address = role().to_string();
        let command = match self {
            Application::Echo => {
                vec![lab::tool()?.to_str().ok_or("the path of the lab's program is not UTF-8")?, "echo", &address]
            }
            Application::Haproxy => {
                lab.node(node).write(HAPROXY_FILE, &haproxy_configuration(node))?;
                vec!["/usr/sbin/haproxy", "-db", "-f", HAPROXY_FILE]
            }
        };
        Ok([lab.real_time_prefix(), &command].concat().into_iter().map(String::from).collect())
    }

    /// Starts the server unless it is running, for a subject that does not start it itself.
    pub fn start(self, lab: &Lab, node: &str) -> Result<(), Failure> {
        if !lab.node(node).processes().iter().any(|process| self.matches(process)) {
            let command = self.install(lab, node)?;
            lab.node(node).spawn("application", &Vec::from_iter(command.iter().map(String::as_str)));
        }
        Ok(())
    }

    pub fn start_everywhere(self, lab: &Lab) -> Result<(), Failure> {
        lab.nodes().iter().try_for_each(|node| self.start(lab, node.name()))
    }
}

fn haproxy_configuration(node: &str) -> String {
    format!(
        r#"global
  nbthread 1
  maxconn 400
frontend front
  mode http
  timeout client 1s
  bind :{PORT}
  monitor-uri /health
  http-request return status 200 content-type text/plain string "{node} 0"
"#
    )
}
