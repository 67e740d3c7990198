//! Implements `quorate health`.

use super::super::Session;
use crate::args::monitoring::health::HealthCommand as Arguments;
use crate::exit_status::Failure;
use crate::outcome::Outcome;
use crate::render;
use client::Reply;
use model::health::HealthFault;

pub(crate) async fn run(session: &Session<'_>, command: Arguments) -> Result<Outcome, Failure> {
    match command {
        Arguments::List => Ok(Outcome::list(session.client.health_faults().await?, render::health_list)),
        Arguments::Add(fault) => {
            let fault = HealthFault {
                id: fault.id,
                error_type: fault.error_type,
                error_code: fault.error_code,
                description: fault.description,
                provider: fault.provider,
                flags: fault.flags,
                reserved: 0,
            };
            let sentence = format!("Reported health fault {}", fault.id);
            session.client.add_health_fault(fault).await?;
            Ok(Outcome::done(Reply::Done, sentence))
        }
        Arguments::Remove { id } => {
            session.client.remove_health_fault(&id).await?;
            Ok(Outcome::done(Reply::Done, format!("Removed health fault {id}")))
        }
    }
}
