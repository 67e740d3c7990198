//! What the cluster database holds for the web console and the HTTP API over HTTPS.

use crate::command::{BatchStep, Command, PropertyScope};
use crate::history::{ChangedObject, ChangedValue, Fate};
use model::{Hive, Value, fold};

pub const KEY: &str = "WebConsole";
/// Key with one subkey for each recent request that had an idempotency key.
pub const IDEMPOTENCY_KEYS: &str = "WebConsoleRequests";
/// Key with the logins of each account that have ended before they expire.
pub const LOGOUTS: &str = "WebConsoleLogouts";
/// Name of the validation check.
pub const CHECK: &str = "https";
/// The value by which the history says whether HTTPS is on.
pub const SESSION_KEY: &str = "SessionKey";

pub const ENABLED: &str = "Enabled";

/// Certificates and keys are in PEM format. All keys are [sealed](crate::sealed) for the cluster name resource.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub struct HttpsSettings {
    pub port: u16,
    /// Further names and addresses by which browsers reach the cluster. URLs use the first one.
    pub names: Vec<String>,
    /// Signs the sessions, so that every node accepts them. Empty while HTTPS is off.
    pub session_key: String,
    /// The administrator's certificate with its chain. If it is empty, each node gets one from the cluster's CA.
    pub certificate: String,
    pub private_key: String,
    pub ca_certificate: String,
    pub ca_private_key: String,
}

impl HttpsSettings {
    pub fn is_enabled(&self) -> bool {
        !self.session_key.is_empty()
    }

    /// Parses the values of [`KEY`].
    pub fn read(value: impl Fn(&str) -> Option<Value>) -> HttpsSettings {
        let list = |name: &str| value(name).map(|value| value.texts().to_vec()).unwrap_or_default();
        let text = |name: &str| list(name).concat();
        let port = if let Some(Value::Dword(port)) = value("Port") { u16::try_from(port).ok() } else { None };
        HttpsSettings {
            port: port.unwrap_or(model::ports::DEFAULT_HTTPS_PORT),
            names: list("Names"),
            session_key: text(SESSION_KEY),
            certificate: text("Certificate"),
            private_key: text("PrivateKey"),
            ca_certificate: text("CaCertificate"),
            ca_private_key: text("CaPrivateKey"),
        }
    }

    pub fn store_steps(self) -> Vec<BatchStep> {
        let values = [
            ("Port", Value::Dword(self.port.into())),
            ("Names", Value::MultiSz(self.names)),
            (SESSION_KEY, Value::Sz(self.session_key)),
            ("Certificate", Value::Sz(self.certificate)),
            ("PrivateKey", Value::Sz(self.private_key)),
            ("CaCertificate", Value::Sz(self.ca_certificate)),
            ("CaPrivateKey", Value::Sz(self.ca_private_key)),
        ];
        let values = values.map(|(name, value)| BatchStep::SetValue { name: name.into(), value });
        [BatchStep::CreateKey { path: KEY.into() }].into_iter().chain(values).collect()
    }
}

pub fn changes_settings(command: &Command) -> bool {
    crate::record::writes_key(command, |path| fold::equals(path.trim_matches('\\'), KEY))
}

/// Compares the settings in two versions of the database. The keys are left out, so that the history keeps no old ones.
pub fn changed_settings(before: &Hive, after: &Hive) -> Option<ChangedObject> {
    let [before, after] = [before, after].map(|hive| {
        let settings = HttpsSettings::read(|name| hive.value(KEY, name).cloned());
        let text = |text: String| (!text.is_empty()).then_some(Value::Sz(text));
        [
            (ENABLED, Some(Value::Dword(settings.is_enabled().into()))),
            ("Port", Some(Value::Dword(settings.port.into()))),
            ("Names", Some(Value::MultiSz(settings.names))),
            ("Certificate", text(settings.certificate)),
            ("CaCertificate", text(settings.ca_certificate)),
        ]
    });
    let changed = before.into_iter().zip(after).filter(|(before, after)| before != after);
    let values = Vec::from_iter(changed.map(|((name, before), (_, after))| ChangedValue {
        scope: PropertyScope::Common,
        name: name.into(),
        before,
        after,
    }));
    (!values.is_empty()).then(|| ChangedObject {
        path: KEY.into(),
        name: "HTTPS".into(),
        group: String::new(),
        fate: Fate::Changed,
        values,
    })
}
