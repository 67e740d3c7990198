//! Which values of the cluster database are known to be harmless. Anything that is not listed here is masked.

use api::keys::{self, PARAMETERS};
use api::record::SECRETS;
use api::{alert, copies, hooks, https, name_server, node_check, rolling_update, token};
use model::fold::equals;
use model::hive::{Hive, Key, ValueFilter, join};
use model::message::HIDDEN;
use model::secret::{self, MASK};
use model::{ObjectKind, Value, health, property};
use resource_schema::types::generic_application::ENVIRONMENT;
use resource_schema::types::scheduled_task::LAST_RESULTS;

/// The classes of objects by the name of their key.
const KINDS: [(&str, ObjectKind); 9] = [
    (keys::NODES, ObjectKind::Node),
    (keys::GROUPS, ObjectKind::Group),
    (keys::RESOURCES, ObjectKind::Resource),
    (keys::RESOURCE_TYPES, ObjectKind::ResourceType),
    (keys::GROUP_SETS, ObjectKind::GroupSet),
    (keys::AFFINITY_RULES, ObjectKind::AffinityRule),
    (keys::FAULT_DOMAINS, ObjectKind::FaultDomain),
    (keys::NETWORKS, ObjectKind::Network),
    (keys::NETWORK_INTERFACES, ObjectKind::NetworkInterface),
];
/// The values of an object's key that are no properties.
const STRUCTURE: &[&str] = &[
    keys::ADAPTER,
    keys::ADDRESS,
    keys::AVAILABLE_STORAGE,
    keys::CLUSTER_GROUP,
    keys::CLUSTER_INSTANCE_ID,
    keys::CLUSTER_NAME,
    keys::CLUSTER_NAME_RESOURCE,
    keys::CONTAINS,
    keys::DEPENDS_ON,
    keys::DEPENDS_ON_REMOTE,
    keys::DEPENDS_ON_SET,
    keys::DLL_NAME,
    keys::FAULT_DOMAIN_ID,
    keys::ID,
    keys::LEFT_BEHIND,
    keys::NAME,
    keys::NETWORK,
    keys::NODE,
    keys::NODE_NAME,
    keys::PARENT_ID,
    keys::POSSIBLE_OWNERS,
    keys::PREFERRED_OWNERS,
    keys::QUORUM_RESOURCE,
    keys::SUBNET,
    keys::SUBNETS,
    keys::TYPE,
    keys::WITNESS_LATENCY,
    keys::WITNESS_PLACES,
    copies::COPY_OF,
    model::security::access::PROPERTY,
];
/// The common properties with command lines or the words of a program.
const NOT_HARMLESS: &[&str] = &[hooks::ON_ACTIVE, hooks::ON_STANDBY, "ResourceSpecificStatus"];
const NAME_SERVER: &[&str] =
    &[name_server::ADDRESS, name_server::ZONE, name_server::KEY_NAME, name_server::KEY_ALGORITHM];
/// The other keys below the root that the cluster writes, each with its subkeys.
const TREES: &[(&str, Shown)] = &[
    (PARAMETERS, Shown::Only(NAME_SERVER)),
    (keys::DELETED_NAMES, Shown::All),
    (keys::EVICTED_NODES, Shown::All),
    (keys::WITNESSES, Shown::AllBut(&["PrimaryKey", "PrimaryToken"])),
    (token::KEYS, Shown::All),
    (token::EXPIRY, Shown::All),
    (keys::ACCOUNT_NAMES, Shown::All),
    (SECRETS, Shown::NONE),
    (https::KEY, Shown::Only(&["Names", "Certificate", "CaCertificate"])),
    (https::IDEMPOTENCY_KEYS, Shown::NONE),
    (https::LOGOUTS, Shown::NONE),
    (alert::ALERTS, Shown::Only(&[alert::ON, alert::ABOUT, alert::USER, alert::HOST, alert::MAIL])),
    (alert::DELIVERIES, Shown::Only(&[alert::SENDER])),
    (node_check::NODE_CHECKS, Shown::Only(&["tcp", "process", "link", "ping", "user"])),
    (rolling_update::KEY, Shown::Only(&["Done", "Pending", "Step", "Groups"])),
];

/// The texts and binary values of a key that are shown. So are numbers, unless their name suggests a password.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(super) enum Shown {
    All,
    AllBut(&'static [&'static str]),
    Only(&'static [&'static str]),
    /// The same, unless the key or one above it is marked with [`keys::READABLE`].
    Unmarked(&'static [&'static str]),
    Common(ObjectKind),
}

/// A key of the database.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(super) enum Place {
    Class(ObjectKind),
    /// Of the keys below it, only those with the nodes' public keys are shown.
    Vault,
    /// With what is shown of the object's private properties.
    Object(ObjectKind, Shown),
    Tree(Shown),
}

impl Shown {
    const NONE: Shown = Shown::Only(&[]);
    const APPLICATION_DATA: Shown = Shown::Unmarked(&[]);

    fn includes(self, name: &str) -> bool {
        let is_in = |list: &[&str]| list.iter().any(|other| equals(other, name));
        match self {
            Shown::All => true,
            Shown::AllBut(names) => !is_in(names),
            Shown::Only(names) | Shown::Unmarked(names) => is_in(names),
            Shown::Common(kind) => {
                is_in(STRUCTURE) || property::find(property::table(kind), name).is_some() && !is_in(NOT_HARMLESS)
            }
        }
    }
}

impl Place {
    pub(super) const ROOT: Place = Place::Object(ObjectKind::Cluster, Shown::Only(NAME_SERVER));

    /// `type_name` is the type of a resource, or the name of a resource type.
    pub(super) fn object(kind: ObjectKind, type_name: &str) -> Place {
        let private = match (kind, resource_schema::implementation(type_name)) {
            (ObjectKind::Cluster, _) => return Place::ROOT,
            (ObjectKind::Group, _) => Shown::Unmarked(&["Url"]),
            (ObjectKind::Resource | ObjectKind::ResourceType, Some(known)) => {
                Shown::Only(known.safeguards.secrets.harmless)
            }
            _ => Shown::APPLICATION_DATA,
        };
        Place::Object(kind, private)
    }

    /// Also works for a key that has been deleted. Less is known about it then, so less is shown.
    pub(super) fn of_path(hive: &Hive, path: &str) -> Place {
        let (mut place, mut key) = (Place::ROOT, Some(hive.root()));
        for name in path.split('\\').filter(|name| !name.is_empty()) {
            key = key.and_then(|key| key.subkey(name));
            place = place.subkey(name, key);
        }
        place
    }

    pub(super) fn private(self) -> Place {
        self.subkey(PARAMETERS, None)
    }

    fn subkey(self, name: &str, key: Option<&Key>) -> Place {
        let shown = match self {
            Place::Object(ObjectKind::Cluster, _) if equals(name, keys::VAULT) => return Place::Vault,
            Place::Vault if [keys::VAULT_NODES, keys::VAULT_SIGNING].contains(&&*join(keys::VAULT, name)) => Shown::All,
            Place::Vault => Shown::NONE,
            Place::Object(ObjectKind::Cluster, _) => match KINDS.iter().find(|(class, _)| equals(class, name)) {
                Some((_, kind)) => return Place::Class(*kind),
                None => TREES.iter().find(|(tree, _)| equals(tree, name)).map_or(Shown::APPLICATION_DATA, |it| it.1),
            },
            Place::Class(ObjectKind::Resource) => {
                return Place::object(ObjectKind::Resource, key.map_or("", |key| api::stored::text(key, keys::TYPE)));
            }
            Place::Class(kind) => return Place::object(kind, name),
            Place::Object(_, private) if equals(name, PARAMETERS) => private,
            Place::Object(..) if equals(name, keys::FILE_CHECKPOINTS) => {
                Shown::Only(&[keys::FILE_OWNER, keys::FILE_GROUP, keys::FILE_PROBLEM])
            }
            Place::Object(..) => Shown::APPLICATION_DATA,
            Place::Tree(shown) => shown,
        };
        let is_marked = key.and_then(|key| key.value(keys::READABLE)) == Some(&Value::Dword(1));
        Place::Tree(if is_marked && matches!(shown, Shown::Unmarked(_)) { Shown::All } else { shown })
    }

    pub(super) fn shows(self, name: &str) -> bool {
        match self {
            Place::Class(_) | Place::Vault => false,
            Place::Object(kind, _) => Shown::Common(kind).includes(name),
            Place::Tree(shown) => shown.includes(name),
        }
    }

    pub(super) fn filter(self, name: &str, value: &mut Value) {
        if let Some(replacement) = self.replacement(name, value) {
            *value = replacement;
        }
    }
}

impl ValueFilter for Place {
    fn below(&self, subkey: &Key) -> Place {
        self.subkey(subkey.name(), Some(subkey))
    }

    fn replacement(&self, name: &str, value: &Value) -> Option<Value> {
        let is_shown = self.shows(name);
        let mask: fn(&str) -> String = match value {
            Value::Binary(_) if *self == Place::ROOT.private() && equals(name, health::PROPERTY) => {
                return Some(without_output(value));
            }
            Value::Binary(bytes) => return (!is_shown && !bytes.is_empty()).then(|| MASK.into()),
            Value::Dword(_) | Value::Qword(_) => {
                return (!is_shown && secret::has_sensitive_name(name)).then(|| MASK.into());
            }
            // A harmless text can still be a URL with a password.
            _ if is_shown => secret::mask_embedded,
            _ if equals(name, ENVIRONMENT.name) => mask_variable,
            _ if name == alert::LOG => mask_delivery,
            _ if name == LAST_RESULTS => mask_result,
            _ if name == alert::WEBHOOK || equals(name, node_check::HTTP.name) => mask_url,
            _ if name == rolling_update::ERROR => mask_update_error,
            _ => mask_text,
        };
        let mut masked = value.clone();
        masked.texts_mut().iter_mut().for_each(|text| *text = mask(text));
        (masked != *value).then_some(masked)
    }
}

fn mask_text(text: &str) -> String {
    if secret::is_written_out(text) { MASK.into() } else { text.into() }
}

/// An alert or a node check without a URL would not be one.
fn mask_url(text: &str) -> String {
    if text.is_empty() { String::new() } else { format!("http://hidden/{MASK}") }
}

fn mask_update_error(text: &str) -> String {
    if text.is_empty() { String::new() } else { format!("The update has stopped: {HIDDEN}") }
}

/// A task's run is a time, a node and a result, in which the output follows a colon.
fn mask_result(run: &str) -> String {
    match Vec::from_iter(run.splitn(3, ' '))[..] {
        [time, node, result] if time.starts_with(|c: char| c.is_ascii_digit()) && time.contains('T') => {
            let result = result.split_once(':').map_or(result.to_owned(), |(how, _)| format!("{how}: {HIDDEN}"));
            format!("{time} {node} {result}")
        }
        _ => mask_text(run),
    }
}

fn mask_variable(item: &str) -> String {
    // Base64 ends with equals signs.
    let is_variable = |(name, value): &(&str, &str)| secret::is_variable_name(name) && !matches!(*value, "" | "=");
    let variable = item.split_once('=').filter(is_variable);
    variable.map_or_else(|| mask_text(item), |(name, value)| format!("{name}={}", mask_text(value)))
}

fn mask_delivery(line: &str) -> String {
    let Some(delivery) = alert::Delivery::from_line(line) else { return mask_text(line) };
    let failure = if delivery.failure.is_empty() { "" } else { HIDDEN }.into();
    alert::Delivery { failure, text: HIDDEN.into(), ..delivery }.to_line()
}

fn without_output(faults: &Value) -> Value {
    let mut faults = health::decode(Some(faults));
    for fault in faults.iter_mut().filter(|fault| health::QUOTING_PROVIDERS.contains(&fault.provider.as_str())) {
        fault.description = format!("{} has failed: {HIDDEN}", fault.id);
    }
    Value::Binary(health::encode(&faults))
}
