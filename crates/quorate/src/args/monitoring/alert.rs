//! `quorate alert`.

use clap::{Args, Subcommand};
use client::Choice;

#[derive(Subcommand, Debug)]
pub(crate) enum AlertCommand {
    /// List the alerts
    List,
    /// Show one alert
    Show { alert: String },
    /// Create an alert: on events, run a command, call a webhook or send mail
    ///
    /// Reports what happens from now on. The node that leads does it for the whole cluster; a delivery that fails is tried again.
    #[command(after_long_help = event_keywords())]
    Create {
        alert: String,
        #[command(flatten)]
        events: AlertFilter,
        #[command(flatten)]
        way: DeliveryOptions,
    },
    /// Change an alert, or switch it off and on
    #[command(after_long_help = event_keywords())]
    Set {
        alert: String,
        #[command(flatten)]
        events: AlertFilter,
        #[command(flatten)]
        way: DeliveryOptions,
        /// Enable it
        #[arg(long, conflicts_with = "disable")]
        enable: bool,
        /// Disable it
        #[arg(long)]
        disable: bool,
    },
    /// Delete an alert
    Delete { alert: String },
    /// Deliver a test event by an alert, and show the result
    Test { alert: String },
    /// Show the deliveries of alerts, also those that failed
    Log {
        /// Only of this one
        alert: Option<String>,
    },
}

#[derive(Args, Debug)]
#[group(skip)]
pub(crate) struct AlertFilter {
    /// Which events: words of the list below, or numbers of events [default: warning]
    #[arg(long, value_name = "EVENTS", value_delimiter = ',', value_parser = parse_choice)]
    pub(crate) on: Vec<Choice>,
    /// Only events of this object, by name, ID or KIND:NAME; a group includes its resources; '' for all objects
    #[arg(long = "for", value_name = "OBJECT")]
    pub(crate) about: Vec<String>,
    /// At most this many deliveries in 10 minutes; of further events only the last is reported [default: 10]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=50))]
    pub(crate) at_most: Option<u32>,
}

#[derive(Args, Debug)]
#[group(skip)]
pub(crate) struct DeliveryOptions {
    /// A line for /bin/sh, on the node that leads; it has the event in variables, and as JSON on standard input
    #[arg(long, value_name = "COMMAND", allow_hyphen_values = true, conflicts_with_all = ["webhook", "mail"])]
    pub(crate) command: Option<String>,
    /// The user who runs the command [default: the user of the service]
    #[arg(long, value_name = "USER")]
    pub(crate) user: Option<String>,
    /// Send the event as JSON to http://... or https://...; the cluster keeps the URL encrypted
    #[arg(long, value_name = "URL", conflicts_with = "mail")]
    pub(crate) webhook: Option<String>,
    /// Sign what the webhook gets; QUORATE_ALERT_SECRET in the environment does the same
    #[arg(long, value_name = "TEXT")]
    pub(crate) secret: Option<String>,
    /// Send the webhook only {"text": "..."}, as chats want it
    #[arg(long)]
    pub(crate) text: bool,
    /// Send mail, with the program sendmail of the node that leads
    #[arg(long, value_name = "ADDRESS", value_delimiter = ',', value_parser = trimmed)]
    pub(crate) mail: Vec<String>,
}

/// An alert for an unknown number would never report anything.
fn parse_choice(text: &str) -> Result<Choice, String> {
    match text.parse::<Choice>()? {
        Choice::Sentence(number) if model::message::event_kind(number).is_none() => {
            Err(format!("no kind of event has the number {number}; `quorate events -o json` shows that of each event"))
        }
        choice => Ok(choice),
    }
}

/// People put a blank behind a comma.
fn trimmed(text: &str) -> Result<String, String> {
    Ok(text.trim().to_owned())
}

fn event_keywords() -> String {
    let event_keywords = Choice::words().map(|(word, description)| format!("  {word:<16} {description}\n"));
    let numbers = "  NUMBER           events of one kind; quorate events -o json has it as number";
    format!("Events:\n{}{numbers}", event_keywords.collect::<String>())
}
