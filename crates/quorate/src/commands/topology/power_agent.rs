//! Sets the power agent of a node, and refuses one that would end no wait.

use super::super::Session;
use crate::exit_status::Failure;
use model::{Refusal, Win32Code};
use resource_schema::types::power_agent::{check_agent_options, check_power_agent, is_known_agent};

pub(super) async fn set(
    session: &Session<'_>,
    node: &str,
    agent: &str,
    options: &[String],
    test: bool,
) -> Result<(), Failure> {
    let refusal = |why: String| {
        let message = format!("The power agent is refused: {why}");
        Refusal::new(Win32Code::ERROR_RESOURCE_FAILED, message).next("quorate node power-agent --help")
    };
    let checked = check_power_agent(agent).and_then(|()| check_agent_options(&options.join("\n")));
    checked.map_err(|why| refusal(why.to_string()))?;
    if !test && !is_known_agent(agent) {
        return Err(
            refusal(format!("{agent} is not known to switch a machine off, so drain {node} and add --test")).into()
        );
    }
    let (client, timeout) = (&session.client, session.global.timeout);
    if test && !session.describe_if_planning(format!("{agent} switches {node} off and on again.")) {
        return Ok(client.set_tested_power_agent(node, agent, options, timeout).await?);
    }
    client.set_power_agent(node, agent, options, timeout).await?;
    if !session.global.plan {
        super::quorum::print_validation_warnings(session, service::POWER_AGENT_CHECK).await;
    }
    Ok(())
}
