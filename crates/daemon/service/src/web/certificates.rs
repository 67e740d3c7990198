//! Certificates for HTTPS: the cluster's certificate authority (CA), and the checks of one that a user supplies.
//! Browsers do not accept the Ed25519 keys of the nodes, so the CA uses P-256.

pub use super::name_constraints::PermittedNames;
use super::name_constraints::{constraints, name_text};
use jiff::tz::TimeZone;
use jiff::{SignedDuration, Timestamp};
use rcgen::{
    BasicConstraints, CertificateParams, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair, KeyUsagePurpose,
    date_time_ymd,
};
use rustls::ServerConfig;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use x509_parser::oid_registry::OID_SIG_ED25519;

const CA_DAYS: i64 = 20 * 365;
/// A node renews its certificate every day. The rest allows for the clocks of browsers.
const NODE_DAYS: i64 = 30;

#[derive(Debug, thiserror::Error)]
pub enum CertificateError {
    #[error("there is no certificate in PEM format")]
    NoCertificate,
    #[error("there is no private key in PEM format without a passphrase")]
    NoKey,
    #[error("the private key does not belong to the first certificate")]
    WrongKey,
    #[error("browsers do not accept Ed25519 keys; use RSA or ECDSA")]
    Ed25519,
    #[error("the certificate has no subject alternative name, which browsers require")]
    NoNames,
    #[error("the certificate is valid only from {0:.0} to {1:.0}")]
    NotValidNow(Timestamp, Timestamp),
    #[error(transparent)]
    Tls(rustls::Error),
    #[error(transparent)]
    Issuing(#[from] rcgen::Error),
}

type Result<T> = std::result::Result<T, CertificateError>;

/// A certificate with its chain, and its private key, in PEM format.
pub struct Identity {
    pub certificate: String,
    pub private_key: String,
}

pub struct CertificateInfo {
    pub names: Vec<String>,
    valid_from: Timestamp,
    pub expires: Timestamp,
    /// SHA-256, as browsers show it.
    pub fingerprint: String,
}

pub fn is_valid_name(name: &str) -> bool {
    ServerName::try_from(name).is_ok()
}

impl Identity {
    /// Creates a CA that can vouch only for the cluster's name, the other `names`, and loopback.
    pub fn new_ca(cluster: &str, names: &[String], now: Timestamp) -> Result<Identity> {
        // Browsers confuse CAs of the same name, such as those of a cluster and of its predecessor.
        let mut params = parameters(
            &format!("Quorate {cluster:.40} {}", hex::encode(crate::secrets::random::<4>())),
            Vec::new(),
            now,
            CA_DAYS,
        )?;
        params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
        let names = names.iter().map(String::as_str).chain([cluster]).filter(|name| is_valid_name(name));
        params.name_constraints = Some(constraints(names));
        params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
        let key = KeyPair::generate()?;
        Ok(Identity { certificate: params.self_signed(&key)?.pem(), private_key: key.serialize_pem() })
    }

    /// Checks the files of a user. They may be one and the same, so only the certificates of the first are kept.
    pub fn supplied(certificate: &str, private_key: &str, now: Timestamp) -> Result<Identity> {
        let identity = Identity {
            certificate: pem_blocks(certificate, "CERTIFICATE"),
            private_key: pem_blocks(private_key, "PRIVATE KEY"),
        };
        let info = inspect(&identity.certificate)?;
        identity.server_config()?;
        if !(info.valid_from..info.expires).contains(&now) {
            return Err(CertificateError::NotValidNow(info.valid_from, info.expires));
        }
        if info.names.is_empty() { Err(CertificateError::NoNames) } else { Ok(identity) }
    }

    /// Has this CA issue a certificate for a node.
    pub(super) fn issue(&self, node: &str, names: Vec<String>, now: Timestamp) -> Result<Identity> {
        let issuer = Issuer::from_ca_cert_pem(&self.certificate, KeyPair::from_pem(&self.private_key)?)?;
        let (mut params, key) = (parameters(node, names, now, NODE_DAYS)?, KeyPair::generate()?);
        params.use_authority_key_identifier_extension = true;
        params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
        Ok(Identity { certificate: params.signed_by(&key, &issuer)?.pem(), private_key: key.serialize_pem() })
    }

    pub(super) fn server_config(&self) -> Result<ServerConfig> {
        let chain: std::result::Result<_, _> = CertificateDer::pem_slice_iter(self.certificate.as_bytes()).collect();
        let chain = chain.map_err(|_| CertificateError::NoCertificate)?;
        let key = PrivateKeyDer::from_pem_slice(self.private_key.as_bytes()).map_err(|_| CertificateError::NoKey)?;
        let builder = ServerConfig::builder_with_provider(tls::provider());
        let config = builder
            .with_safe_default_protocol_versions()
            .and_then(|builder| builder.with_no_client_auth().with_single_cert(chain, key));
        config.map_err(|error| match error {
            rustls::Error::InconsistentKeys(_) => CertificateError::WrongKey,
            other => CertificateError::Tls(other),
        })
    }
}

fn parameters(common_name: &str, names: Vec<String>, now: Timestamp, days: i64) -> Result<CertificateParams> {
    let midnight = |days: i64| {
        let date = (now + SignedDuration::from_hours(24 * days)).to_zoned_datetime(TimeZone::UTC).date();
        date_time_ymd(date.year().into(), date.month().unsigned_abs(), date.day().unsigned_abs())
    };
    let mut params = CertificateParams::new(names)?;
    params.distinguished_name.push(DnType::CommonName, common_name);
    (params.not_before, params.not_after) = (midnight(-1), midnight(days));
    params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
    Ok(params)
}

/// Returns the PEM blocks whose label ends with `label`.
fn pem_blocks(text: &str, label: &str) -> String {
    let blocks = pem::parse_many(text).unwrap_or_default();
    pem::encode_many(&Vec::from_iter(blocks.into_iter().filter(|block| block.tag().ends_with(label))))
}

/// Describes the first certificate of a chain.
pub fn inspect(chain: &str) -> Result<CertificateInfo> {
    let der = CertificateDer::from_pem_slice(chain.as_bytes()).map_err(|_| CertificateError::NoCertificate)?;
    let (_, certificate) = x509_parser::parse_x509_certificate(&der).map_err(|_| CertificateError::NoCertificate)?;
    if certificate.public_key().algorithm.algorithm == OID_SIG_ED25519 {
        return Err(CertificateError::Ed25519);
    }
    let names = certificate.subject_alternative_name().ok().flatten();
    let names = names.iter().flat_map(|names| &names.value.general_names).filter_map(name_text);
    let [valid_from, expires] = [certificate.validity.not_before, certificate.validity.not_after]
        .map(|time| Timestamp::from_second(time.timestamp()).unwrap_or(Timestamp::MAX));
    let fingerprint = hex::encode(ring::digest::digest(&ring::digest::SHA256, &der));
    Ok(CertificateInfo { names: names.collect(), valid_from, expires, fingerprint })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn authority_vouches_only_for_the_names_of_the_cluster() {
        use rustls::client::WebPkiServerVerifier;
        use rustls::client::danger::ServerCertVerifier;
        let ca = Identity::new_ca("dev", &["Lab.Example".into(), "10.0.0.1".into()], Timestamp::now()).unwrap();
        let der = |identity: &Identity| CertificateDer::from_pem_slice(identity.certificate.as_bytes()).unwrap();
        let mut roots = rustls::RootCertStore::empty();
        roots.add(der(&ca)).unwrap();
        let browser = WebPkiServerVerifier::builder_with_provider(roots.into(), tls::provider()).build().unwrap();
        let own = ["dev", "lab.example", "10.0.0.1", "localhost", "::1"];
        for name in own.into_iter().chain(["bank.example", "bank.dev", "a.lab.example", "10.0.0.2", "fd00::1"]) {
            let issued = der(&ca.issue("n1", vec![name.into()], Timestamp::now()).unwrap());
            let now = rustls::pki_types::UnixTime::now();
            let verdict = browser.verify_server_cert(&issued, &[], &name.try_into().unwrap(), &[], now);
            assert_eq!(verdict.is_ok(), own.contains(&name), "{name}: {verdict:?}");
            assert_eq!(PermittedNames::of(&ca.certificate).includes(name), own.contains(&name), "{name}");
        }
    }

    #[test]
    fn supplied_files_are_checked_and_the_key_is_kept_apart() {
        let now: Timestamp = "2030-01-10T00:00:00Z".parse().unwrap();
        let ca = Identity::new_ca("lab", &["lab.example".into(), "fd00::1".into()], now).unwrap();
        let node = ca.issue("n1", vec!["lab.example".into(), "fd00::1".into()], now).unwrap();
        let both =
            format!("Bag Attributes\n{}{}{}", node.private_key, node.certificate, ca.certificate).replace('\n', "\r\n");
        let stored = Identity::supplied(&both, &both, now).unwrap().certificate;
        assert_eq!((stored.matches("BEGIN CERTIFICATE").count(), stored.contains("KEY-")), (2, false));
        assert_eq!(inspect(&stored).unwrap().names, ["lab.example", "fd00::1"]);

        let error = |certificate: &str, key: &str, now| Identity::supplied(certificate, key, now).err().unwrap();
        assert!(matches!(error(&node.private_key, &both, now), CertificateError::NoCertificate));
        assert!(matches!(error(&both, &node.certificate, now), CertificateError::NoKey));
        assert!(matches!(error(&both, &ca.private_key, now), CertificateError::WrongKey));
        assert!(matches!(error(&ca.certificate, &ca.private_key, now), CertificateError::NoNames));
        assert!(matches!(error(&both, &both, Timestamp::MAX), CertificateError::NotValidNow(..)));
    }
}
