//! Implements `quorate web enable`, `disable`, `show` and `ca-certificate`.

use crate::args::web::Enable;
use crate::commands::Session;
use crate::commands::topology::quorum::print_validation_warnings;
use crate::commands::workloads::resource;
use crate::exit_status::Failure;
use crate::input::text_file;
use crate::outcome::Outcome;
use crate::render::{Cell, key_values};
use crate::view::DecodedProperty;
use crate::wait::{self, ResourceGoal};
use api::https::CHECK;
use client::role::{Address, Assignment};
use client::{HttpsSettings, Object, PropertyScope, Reply};
use jiff::Timestamp;
use model::Win32Code;
use model::flags::OfflineResourceFlags;
use role_planner::address_resource;
use serde::Serialize;
use service::certificates::{CertificateError, Identity, PermittedNames, inspect};

const RESTART_ACTION: &str = "RestartAction";

#[derive(Serialize)]
struct HttpsView {
    enabled: bool,
    port: u16,
    /// Null unless the connected node serves HTTPS.
    url: Option<String>,
    names: Vec<String>,
    /// `supplied` or `cluster_ca`.
    certificate: &'static str,
    /// Of the supplied certificate or of the CA: RFC 3339, UTC.
    expires: Option<String>,
    sha256: Option<String>,
}

pub(super) async fn enable(session: &Session<'_>, args: Enable) -> Result<Outcome, Failure> {
    let cluster = session.client.cluster().await?;
    let before = session.client.https_settings().await?;
    let settings = new_settings(before.clone(), &args, &cluster.name, own_names(session).await?)?;
    if let Some(address) = args.address {
        add_cluster_address(session, address).await?;
    }
    session.client.set_https_settings(settings).await?;
    if let Err(failure) = confirm_served(session).await {
        // Otherwise a port that is taken would leave the cluster without the console that it had.
        let was_enabled = before.is_enabled();
        session.client.set_https_settings(before).await?;
        if was_enabled {
            confirm_served(session).await.map_err(Failure::after_changes)?;
        }
        return Err(if args.address.is_some() { failure.after_changes() } else { failure });
    }
    print_validation_warnings(session, CHECK).await;
    show(session).await
}

/// Returns the names and addresses of the nodes, and the addresses in Cluster Group.
async fn own_names(session: &Session<'_>) -> Result<Vec<String>, Failure> {
    let (client, mut names) = (&session.client, Vec::new());
    for node in client.nodes().await? {
        names.extend(node.address.rsplit_once(':').map(|(host, _)| host.trim_matches(['[', ']']).to_owned()));
        names.push(node.name);
    }
    let addresses = client.network_interfaces().await?.into_iter().flat_map(|interface| interface.addresses);
    names.extend(addresses.filter_map(|address| Some(address.split('/').next()?.to_owned())));
    names.extend(cluster_addresses(session).await?.1.into_iter().map(|(_, address)| address));
    Ok(names)
}

/// Returns the id of Cluster Group, and those of its resources that have an address, each with that address.
async fn cluster_addresses(session: &Session<'_>) -> Result<(String, Vec<(String, String)>), Failure> {
    let (client, mut found) = (&session.client, Vec::new());
    let group = client.value("", api::keys::CLUSTER_GROUP).await?.texts().concat();
    for resource in client.resources_of(&group).await? {
        let properties = client.properties(Object::Resource(&resource.id), PropertyScope::Private).await?;
        let address =
            properties.into_iter().map(DecodedProperty::new).find(|it| it.property.name == api::keys::ADDRESS);
        found.extend(address.and_then(|it| it.value).map(|value| (resource.id, value.texts().concat())));
    }
    Ok((group, found))
}

fn new_settings(
    mut settings: HttpsSettings,
    args: &Enable,
    cluster: &str,
    mut own_names: Vec<String>,
) -> Result<HttpsSettings, Failure> {
    let mut new_names = Vec::from_iter(args.name.iter().filter(|name| !name.is_empty()).cloned());
    let names = (!args.name.is_empty()).then(|| new_names.clone());
    new_names.extend(args.address.map(|address| address.address.to_string()));
    let unusable = |error: CertificateError| {
        Failure::refused(Win32Code::ERROR_INVALID_DATA, format!("The certificate cannot be used: {error}"))
            .next("quorate web enable --help")
    };
    if let Some(file) = &args.certificate {
        let certificate = text_file::read_pem(file)?;
        let key = args.key.as_deref().map(text_file::read_pem).transpose()?;
        let supplied = Identity::supplied(&certificate, key.as_ref().unwrap_or(&certificate), Timestamp::now())
            .map_err(unusable)?;
        let names = Vec::from_iter(
            inspect(&supplied.certificate).map_err(unusable)?.names.into_iter().filter(|name| !name.contains('*')),
        );
        if !names.is_empty() && settings.names.first().is_none_or(|name| !names.contains(name)) {
            settings.names = names;
        }
        (settings.certificate, settings.private_key) = (supplied.certificate, supplied.private_key);
    } else if args.new_ca || settings.certificate.is_empty() && settings.ca_certificate.is_empty() {
        own_names.extend(names.as_ref().unwrap_or(&settings.names).iter().chain(&new_names).cloned());
        let ca = Identity::new_ca(cluster, &own_names, Timestamp::now()).map_err(unusable)?;
        (settings.ca_certificate, settings.ca_private_key) = (ca.certificate, ca.private_key);
        (settings.certificate, settings.private_key) = Default::default();
    }
    let permitted = PermittedNames::of(&settings.ca_certificate);
    if let Some(name) = new_names.iter().find(|name| settings.certificate.is_empty() && !permitted.includes(name)) {
        let message =
            format!("The certificate authority cannot vouch for {name}; add --new-ca, and import the new one");
        return Err(Failure::refused(Win32Code::ERROR_INVALID_PARAMETER, message).next("quorate web enable --help"));
    }
    settings.names = names.unwrap_or(settings.names);
    if !settings.is_enabled() {
        let mut key = [0; 32];
        getrandom::fill(&mut key).expect("the kernel gives random bytes");
        settings.session_key = model::to_hex(&key);
    }
    settings.port = args.port.unwrap_or(settings.port);
    Ok(settings)
}

/// A validation waits until its node has acted on the settings that it has.
async fn confirm_served(session: &Session<'_>) -> Result<(), Failure> {
    session.client.https_settings().await?;
    let (findings, node) = (session.client.validate().await?, session.client.status().await?.node_name);
    if served_url(session).await?.is_some() {
        return Ok(());
    }
    let cause = findings.into_iter().find(|it| it.check == CHECK && it.node == node);
    let cause = cause.map_or("HTTPS has not started".into(), |it| it.text);
    Err(Failure::refused(Win32Code::ERROR_SERVICE_NOT_ACTIVE, format!("On {node}, {cause}"))
        .next("quorate web enable --help"))
}

/// Adds the address to Cluster Group, unless it is there, and brings it online.
async fn add_cluster_address(session: &Session<'_>, address: Address) -> Result<(), Failure> {
    let (client, text) = (&session.client, address.address.to_string());
    let (group, existing) = cluster_addresses(session).await?;
    if let Some((resource, _)) = existing.iter().find(|(_, address)| *address == text) {
        return bring_online(session, resource).await;
    }
    let mut planned = address_resource(format!("Cluster IP Address {text}"), address);
    // Without recovery at first, so that a mistyped address does not send Cluster Group from node to node.
    planned.properties.push(Assignment::text(RESTART_ACTION, "0"));
    let id = resource::create(session, &group, &planned.name, planned.type_name, false, planned.properties).await?;
    let Err(failure) = bring_online(session, &id).await else {
        client.set_property(Object::Resource(&id), PropertyScope::Common, RESTART_ACTION, None).await?;
        return Ok(());
    };
    if client.offline_resource_with(&id, OfflineResourceFlags::FORCE_WITH_TERMINATION).await? == Reply::Pending {
        wait::resource(session, client.resource(&id).await?, ResourceGoal::Offline).await?;
    }
    client.delete_resource(&id).await?;
    Err(failure.next("quorate network list"))
}

async fn bring_online(session: &Session<'_>, resource: &str) -> Result<(), Failure> {
    let before = session.client.resource(resource).await?;
    if session.client.online_resource(resource).await? == Reply::Pending {
        wait::resource(session, before, ResourceGoal::Online).await?;
    }
    Ok(())
}

pub(super) async fn disable(session: &Session<'_>) -> Result<Outcome, Failure> {
    let mut settings = session.client.https_settings().await?;
    if settings.is_enabled() {
        settings.session_key.clear();
        session.client.set_https_settings(settings).await?;
        wait::poll(session, async || Ok(served_url(session).await?.is_none().then_some(()))).await?.ok_or_else(
            || Failure::failed(Win32Code::ERROR_TIMEOUT, "This node still serves HTTPS").next("quorate web show"),
        )?;
    }
    Ok(Outcome::done(Reply::Done, "HTTPS is off"))
}

pub(super) async fn served_url(session: &Session<'_>) -> Result<Option<String>, Failure> {
    Ok(session.client.status().await?.listen_addresses.into_iter().find(|address| address.starts_with("https://")))
}

pub(super) async fn show(session: &Session<'_>) -> Result<Outcome, Failure> {
    let (settings, url) = (session.client.https_settings().await?, served_url(session).await?);
    let (certificate, chain, description) = match settings.certificate.as_str() {
        "" => (
            "cluster_ca",
            &settings.ca_certificate[..],
            "from the cluster's CA; install it: quorate web ca-certificate",
        ),
        chain => ("supplied", chain, "your own"),
    };
    let (expires, sha256) = inspect(chain).ok().map(|info| (format!("{:.0}", info.expires), info.fingerprint)).unzip();
    let view = HttpsView {
        enabled: settings.is_enabled(),
        port: settings.port,
        url,
        names: settings.names,
        certificate,
        expires,
        sha256,
    };
    Ok(Outcome::new(view, |view, page| {
        let rows = [
            ("URL", view.url.as_deref().unwrap_or("none on this node; see quorate validate")),
            ("Certificate", description),
            ("Expires", view.expires.as_deref().unwrap_or_default()),
            ("SHA-256", view.sha256.as_deref().unwrap_or_default()),
            ("Login", "quorate web"),
        ];
        match view.enabled {
            true => key_values(page, &rows.map(|(name, text)| (name, Cell::new(text)))),
            false => "HTTPS is off. To turn it on, run: quorate web enable".into(),
        }
    }))
}

pub(super) async fn print_ca_certificate(session: &Session<'_>) -> Result<Outcome, Failure> {
    let settings = session.client.https_settings().await?;
    if settings.ca_certificate.is_empty() || !settings.certificate.is_empty() {
        return Err(Failure::refused(Win32Code::ERROR_FILE_NOT_FOUND, "The cluster does not use a CA of its own")
            .next("quorate web show"));
    }
    Ok(Outcome::new(serde_json::json!({ "certificate": settings.ca_certificate }), move |_, _| {
        settings.ca_certificate.clone()
    }))
}
