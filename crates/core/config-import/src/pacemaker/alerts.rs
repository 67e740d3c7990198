//! Converts alerts. Only mail has an equivalent, because alert agents expect Pacemaker's variables.

use super::cib::Element;
use super::context::{Context, Outcome};
use crate::Verdict::{Approximated, Refused};

pub(super) const LEFT_OUT: Outcome = (Approximated, "left out; replace it with quorate alert create");

pub(super) fn read(cib: &Element, context: &mut Context) {
    for alert in cib.section("alerts").filter(|it| it.tag == "alert") {
        let recipients: Vec<&str> = alert.children_named("recipient").map(Element::value).collect();
        let is_mail = alert.text("path").contains("alert_smtp");
        let outcome = if is_mail { add_mail(&recipients.join(","), context) } else { LEFT_OUT };
        context.judge_whole(alert, outcome);
    }
}

pub(super) fn add_mail(recipients: &str, context: &mut Context) -> Outcome {
    let recipients: Vec<&str> = recipients.split([',', ' ']).filter(|it| !it.is_empty()).collect();
    let is_address =
        |text: &&str| !text.starts_with('-') && text.chars().all(|c| c.is_ascii_alphanumeric() || "@.-_+".contains(c));
    if recipients.is_empty() {
        return LEFT_OUT;
    }
    if !recipients.iter().all(is_address) {
        return (Refused, "a recipient is not a mail address");
    }
    context.configuration.mail_recipients.extend(recipients.into_iter().map(str::to_owned));
    (Approximated, "a mail alert for all warnings and errors, which is disabled until you enable it")
}
