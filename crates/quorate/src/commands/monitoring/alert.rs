//! Implements `quorate alert`.

use super::super::Session;
use super::events::{find_subject, subject_of_kind};
use crate::args::monitoring::alert::{AlertCommand as Arguments, AlertFilter, DeliveryOptions};
use crate::exit_status::Failure;
use crate::outcome::Outcome;
use crate::render;
use crate::shell;
use crate::view::{AlertView, DeliveryView};
use client::{About, Alert, Choice, Reply, Way};
use model::Win32Code;
use std::time::Duration;

/// Environment variable to use instead of `--secret`, which other local users can see while the command runs.
const SECRET_VARIABLE: &str = "QUORATE_ALERT_SECRET";
/// Default limit on deliveries per ten minutes.
const DEFAULT_DELIVERIES_MAX: u32 = 10;
/// Timeout for `alert test`. A delivery takes at most half of this.
const TEST_TIMEOUT: Duration = Duration::from_secs(60);

pub(crate) async fn run(session: &Session<'_>, command: Arguments) -> Result<Outcome, Failure> {
    let client = &session.client;
    match command {
        Arguments::List => {
            let mut views = Vec::new();
            for alert in client.alerts().await? {
                views.push(view(session, alert).await);
            }
            Ok(Outcome::list(views, render::alert_list))
        }
        Arguments::Show { alert } => show(session, &alert).await,
        Arguments::Create { alert, events, way } => {
            let about = resolve_objects(session, &events.about).await?;
            let on = if events.on.is_empty() { vec![Choice::Warnings] } else { events.on };
            let at_most = events.at_most.unwrap_or(DEFAULT_DELIVERIES_MAX);
            let way = delivery_method(way, None).map_err(|why| usage_error(why, "create"))?;
            client.create_alert(Alert { name: alert.clone(), enabled: true, on, about, at_most, way }).await?;
            show(session, &alert).await
        }
        Arguments::Set { alert, events, way, enable, disable } => {
            let before = client.alert(&alert).await?;
            let mut alert = apply_filter(session, before, events).await?;
            alert.way = delivery_method(way, Some(alert.way)).map_err(|why| usage_error(why, "set"))?;
            if enable.is_some() && enable == disable {
                return Err(Failure::usage("enable and disable contradict each other").next("quorate alert set --help"));
            }
            alert.enabled = enable.or(disable.map(|disable| !disable)).unwrap_or(alert.enabled);
            let name = alert.name.clone();
            client.change_alert(alert).await?;
            show(session, &name).await
        }
        Arguments::Delete { alert } => {
            client.delete_alert(&alert).await?;
            Ok(Outcome::done(Reply::Done, format!("Deleted alert {alert}")))
        }
        Arguments::Silence { alerts, time } => silence(session, alerts, time).await,
        Arguments::Test { alert } => test(session, &alert).await,
        Arguments::Log { alert } => log(session, alert.as_deref()).await,
    }
}

async fn silence(session: &Session<'_>, mut names: Vec<String>, time: Duration) -> Result<Outcome, Failure> {
    for name in &names {
        session.client.alert(name).await?;
    }
    if names.is_empty() {
        names.extend(session.client.alerts().await?.into_iter().map(|alert| alert.name));
    }
    let mut views = Vec::new();
    for name in &names {
        session.client.silence_alert(name, time).await?;
        views.push(view(session, session.client.alert(name).await?).await);
    }
    Ok(Outcome::list(views, render::alert_list))
}

async fn show(session: &Session<'_>, name: &str) -> Result<Outcome, Failure> {
    let view = view(session, session.client.alert(name).await?).await;
    Ok(Outcome::page(view, render::alert_page))
}

/// Builds the view of an alert, with the current names of its objects.
async fn view(session: &Session<'_>, alert: Alert) -> AlertView {
    let mut objects = Vec::new();
    for About { kind, id } in &alert.about {
        let name = subject_of_kind(session, *kind, id).await.map_or_else(|_| id.clone(), |subject| subject.name);
        objects.push(format!("{}:{name}", kind.name().replace(' ', "-")));
    }
    let silence = session.client.alert_silence(&alert.name).await.ok().flatten();
    let silenced_until =
        silence.map(|until| format!("{:.0}", jiff::Timestamp::try_from(until).unwrap_or(jiff::Timestamp::MAX)));
    AlertView { silenced_until, ..AlertView::new(alert, objects) }
}

async fn resolve_objects(session: &Session<'_>, names: &[String]) -> Result<Vec<About>, Failure> {
    let mut about = Vec::new();
    for name in names.iter().filter(|name| !name.is_empty()) {
        let subject = find_subject(session, name).await?;
        about.push(About { kind: subject.kind, id: subject.id });
    }
    Ok(about)
}

async fn apply_filter(session: &Session<'_>, mut alert: Alert, events: AlertFilter) -> Result<Alert, Failure> {
    if !events.about.is_empty() {
        alert.about = resolve_objects(session, &events.about).await?;
    }
    if !events.on.is_empty() {
        alert.on = events.on;
    }
    alert.at_most = events.at_most.unwrap_or(alert.at_most);
    Ok(alert)
}

/// Reason why the options do not describe a delivery method.
#[derive(thiserror::Error, Clone, Copy, PartialEq, Eq, Debug)]
enum DeliveryOptionsError {
    #[error("An alert needs --command, --webhook or --mail")]
    NoMethod,
    #[error("--user applies only to a command, and --secret and --text apply only to a webhook")]
    OptionOfOtherMethod,
    #[error("(secret) stands for the secret in a preview; give the secret itself")]
    MaskedSecret,
}

/// Returns the delivery method from the options, falling back to the previous one. The client fills in the host of a
/// webhook URL.
fn delivery_method(options: DeliveryOptions, before: Option<Way>) -> Result<Way, DeliveryOptionsError> {
    let DeliveryOptions { command, user, webhook, secret, text, mail } = options;
    if secret.as_deref() == Some(model::secret::MASK) {
        return Err(DeliveryOptionsError::MaskedSecret);
    }
    let method = match (command, webhook, before) {
        (Some(line), _, before) => {
            let user = if let Some(Way::Command { user, .. }) = before { user } else { String::new() };
            Way::Command { line, user }
        }
        (_, Some(url), before) => {
            let (secret, text_only) = match before {
                Some(Way::Webhook { secret, text_only, .. }) => (secret, text_only),
                _ => Default::default(),
            };
            Way::Webhook { url, host: String::new(), secret, text_only }
        }
        _ if !mail.is_empty() => Way::Mail { to: mail },
        (.., Some(before)) => before,
        _ => return Err(DeliveryOptionsError::NoMethod),
    };
    match method {
        Way::Command { line, user: before } if secret.is_none() && text != Some(true) => {
            Ok(Way::Command { line, user: user.unwrap_or(before) })
        }
        Way::Webhook { url, host, secret: before, text_only } if user.is_none() => {
            let secret = secret.or_else(|| std::env::var(SECRET_VARIABLE).ok()).unwrap_or(before);
            Ok(Way::Webhook { url, host, secret, text_only: text.unwrap_or(text_only) })
        }
        Way::Mail { to } if user.is_none() && secret.is_none() && text != Some(true) => Ok(Way::Mail { to }),
        _ => Err(DeliveryOptionsError::OptionOfOtherMethod),
    }
}

fn usage_error(error: DeliveryOptionsError, command: &str) -> Failure {
    Failure::usage(error.to_string()).next(format!("quorate alert {command} --help"))
}

async fn test(session: &Session<'_>, name: &str) -> Result<Outcome, Failure> {
    session.client.alert(name).await?;
    if session.describe_if_planning(format!("A test message is sent through alert {name}.")) {
        return Ok(Outcome::default());
    }
    let delivery = session.client.test_alert(name, session.global.timeout.min(TEST_TIMEOUT)).await?;
    if !delivery.failure.is_empty() {
        let message = format!("Alert {name} could not be delivered: {}", delivery.failure);
        let next = shell::quorate(&["alert", "show", name]);
        return Err(Failure::refused(Win32Code::ERROR_INVALID_STATE, message).next(next));
    }
    Ok(Outcome::done(Reply::Done, format!("Sent a test message through alert {name}")))
}

async fn log(session: &Session<'_>, name: Option<&str>) -> Result<Outcome, Failure> {
    let names = match name {
        Some(name) => vec![session.client.alert(name).await?.name],
        None => session.client.alerts().await?.into_iter().map(|alert| alert.name).collect(),
    };
    let mut views = Vec::new();
    for name in names {
        let deliveries = session.client.alert_log(&name).await?;
        views.extend(deliveries.into_iter().map(|delivery| DeliveryView::new(&name, delivery)));
    }
    views.sort_by(|one, other| one.time.cmp(&other.time));
    Ok(Outcome::list(views, render::delivery_list))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse_options(line: &[&str]) -> DeliveryOptions {
        use clap::Parser;
        let line = [&["quorate", "alert", "create", "ops"], line].concat();
        match crate::args::Cli::try_parse_from(line).expect("a command").command {
            crate::args::Command::Alert(Arguments::Create { way, .. }) => way,
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn omitted_options_keep_their_values() {
        let before = || Some(Way::Webhook { url: "u".into(), host: "h".into(), secret: "s".into(), text_only: false });
        let secret = |way: Result<Way, _>| match way {
            Ok(Way::Webhook { url, secret, text_only, .. }) => (url, secret, text_only),
            other => panic!("{other:?}"),
        };
        assert_eq!(
            secret(delivery_method(parse_options(&["--secret", "t"]), before())),
            ("u".into(), "t".into(), false)
        );
        assert_eq!(
            secret(delivery_method(parse_options(&["--webhook", "v", "--text"]), before())),
            ("v".into(), "s".into(), true)
        );
        let mail = Way::Mail { to: vec!["a".into(), "b".into()] };
        assert_eq!(delivery_method(parse_options(&["--mail", "a, b"]), before()), Ok(mail));
    }

    #[test]
    fn options_of_another_delivery_method_are_refused() {
        assert!(delivery_method(parse_options(&[]), None).is_err_and(|why| why.to_string().contains("--webhook")));
        for invalid in [["--command", "x", "--secret", "s"], ["--mail", "x", "--user", "u"]] {
            assert!(
                delivery_method(parse_options(&invalid), None).is_err_and(|why| why.to_string().contains("--user")),
                "{invalid:?}"
            );
        }
        let user = delivery_method(parse_options(&["--command", "x", "--user", "u"]), None);
        assert_eq!(user, Ok(Way::Command { line: "x".into(), user: "u".into() }));
    }
}
