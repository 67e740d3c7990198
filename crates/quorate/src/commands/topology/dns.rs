//! Implements `quorate network dns`.

use super::super::Session;
use super::quorum;
use crate::args::topology::dns::{DnsCommand as Arguments, NameServer};
use crate::exit_status::Failure;
use crate::input::text_file;
use crate::input::tsig_key;
use crate::outcome::Outcome;
use crate::render;
use crate::view::NameServerView;
use client::{ControlResourceRequest, DnsKey, DnsServer, Refusal, Reply};
use model::Win32Code;
use resource_schema::REGISTER_DNS_RECORDS;
use std::path::Path;

/// Name of the name server check in `quorate validate`.
const VALIDATION_CHECK: &str = "name server";

pub(crate) async fn run(session: &Session<'_>, command: Arguments) -> Result<Outcome, Failure> {
    let client = &session.client;
    match command {
        Arguments::Show => {
            let view = NameServerView::new(client.name_server().await?, client.resources().await?);
            Ok(Outcome::page(view, render::name_server_page))
        }
        Arguments::Set(NameServer { server: Some(address), zone: Some(zone), key, no_test, .. }) => {
            let key = key.as_deref().map(read_key).transpose()?;
            client.set_name_server(&DnsServer { address: address.clone(), zone: zone.clone(), key }, !no_test).await?;
            quorum::print_validation_warnings(session, VALIDATION_CHECK).await;
            Ok(Outcome::done(Reply::Done, format!("Names are registered in {zone}, on {address}")))
        }
        Arguments::Set(_) => {
            client.keep_names_in_hosts_files().await?;
            Ok(Outcome::done(Reply::Done, "Each node lists the names in its /etc/hosts"))
        }
        Arguments::Test => {
            client.test_name_server().await?;
            quorum::print_validation_warnings(session, VALIDATION_CHECK).await;
            Ok(Outcome::done(Reply::Done, "The name server registered and removed a test name"))
        }
        Arguments::Register { resource } => register(session, &resource).await,
        Arguments::Clear => {
            client.clear_name_server().await?;
            Ok(Outcome::done(Reply::Done, "Names are no longer registered"))
        }
    }
}

fn read_key(file: &Path) -> Result<DnsKey, Failure> {
    let refused = |why| Failure::refused(Win32Code::ERROR_INVALID_DATA, format!("{}: {why}", file.display()));
    tsig_key::parse(&text_file::read(file)?).map_err(|why| refused(why).next("quorate network dns set --help"))
}

async fn register(session: &Session<'_>, resource: &str) -> Result<Outcome, Failure> {
    let name = session.client.resource(resource).await?.name;
    let request =
        ControlResourceRequest { resource: resource.into(), code: REGISTER_DNS_RECORDS, ..Default::default() };
    let message = match Win32Code(session.client.control_resource(request).await?.code) {
        Win32Code::ERROR_SUCCESS => {
            return Ok(Outcome::done(Reply::Done, format!("{name} is being registered again")));
        }
        code @ Win32Code::ERROR_INVALID_FUNCTION => {
            (code, format!("{name} is not a Network Name that registers itself"))
        }
        code @ Win32Code::ERROR_RESOURCE_NOT_ONLINE => (code, format!("{name} is not online")),
        code => (code, format!("{name} cannot be registered now")),
    };
    Err(Refusal::new(message.0, message.1).next("quorate network dns show").into())
}
