//! Self-signed certificates and rustls configurations for mutual TLS 1.3. A certificate only carries a key, whose owner
//! each side knows in advance. So nothing is issued, nothing expires, and a wrong clock cannot cut a node off.

use model::PublicKey;
use rcgen::{CertificateParams, DistinguishedName, DnType, KeyPair, PKCS_ED25519};
use rustls::client::Resumption;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::{CryptoProvider, ring, verify_tls13_signature};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, PrivatePkcs8KeyDer, ServerName, UnixTime};
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::server::{NoServerSessionStorage, ParsedCertificate};
use rustls::version::TLS13;
use rustls::{
    CertificateError, ClientConfig, DigitallySignedStruct, DistinguishedName as Name, Error, ServerConfig,
    SignatureScheme,
};
use std::sync::{Arc, LazyLock};

/// DER prefixes of a 32-byte Ed25519 key: private (PKCS #8) and public (RFC 8410 7 and 4).
const PRIVATE_KEY_PREFIX: [u8; 16] = [0x30, 0x2e, 2, 1, 0, 0x30, 5, 6, 3, 0x2b, 0x65, 0x70, 4, 0x22, 4, 0x20];
const PUBLIC_KEY_PREFIX: [u8; 12] = [0x30, 0x2a, 0x30, 5, 6, 3, 0x2b, 0x65, 0x70, 3, 0x21, 0];
const ALPN_HTTP2: &[u8] = b"h2";

/// A certificate and its private key.
pub struct Credentials {
    certificate: CertificateDer<'static>,
    key: PrivatePkcs8KeyDer<'static>,
    signing: PublicKey,
}

impl Credentials {
    /// Creates a self-signed certificate from an Ed25519 `seed`. `name` is only for people who inspect it with other
    /// tools.
    pub fn new(seed: &[u8; 32], name: &str) -> Credentials {
        let key = PrivatePkcs8KeyDer::from([&PRIVATE_KEY_PREFIX[..], seed].concat());
        let pair = KeyPair::from_pkcs8_der_and_sign_algo(&key, &PKCS_ED25519).expect("any 32 bytes are a key");
        let mut params = CertificateParams::default();
        params.distinguished_name = DistinguishedName::new();
        params.distinguished_name.push(DnType::CommonName, name);
        let certificate = params.self_signed(&pair).expect("the key signs").der().clone();
        let signing = key_of(&certificate).expect("the certificate has the key");
        Credentials { certificate, key, signing }
    }

    /// Returns the public key.
    pub fn signing_key(&self) -> PublicKey {
        self.signing
    }

    /// Returns a server configuration that accepts any client that proves possession of its key. Authorization happens
    /// per call.
    pub fn server(&self) -> Arc<ServerConfig> {
        let config = ServerConfig::builder_with_provider(provider()).with_protocol_versions(&[&TLS13]);
        let config = config.expect("ring has TLS 1.3").with_client_cert_verifier(Arc::new(AnyKeyVerifier));
        let mut config = config.with_single_cert(vec![self.certificate.clone()], self.key()).expect("the key fits");
        config.alpn_protocols = vec![ALPN_HTTP2.to_vec()];
        // Disable session resumption, so that each connection proves its key.
        config.session_storage = Arc::new(NoServerSessionStorage {});
        config.send_tls13_tickets = 0;
        Arc::new(config)
    }

    /// Returns a client configuration that accepts only the `expected` server key, or any key if it is `None`.
    pub(crate) fn client(&self, expected: Option<PublicKey>) -> Arc<ClientConfig> {
        let config = ClientConfig::builder_with_provider(provider()).with_protocol_versions(&[&TLS13]);
        let config = config.expect("ring has TLS 1.3").dangerous();
        let config = config.with_custom_certificate_verifier(Arc::new(PinnedKeyVerifier(expected)));
        let mut config =
            config.with_client_auth_cert(vec![self.certificate.clone()], self.key()).expect("the key fits");
        config.alpn_protocols = vec![ALPN_HTTP2.to_vec()];
        config.resumption = Resumption::disabled();
        config.enable_sni = false;
        Arc::new(config)
    }

    fn key(&self) -> PrivateKeyDer<'static> {
        PrivateKeyDer::Pkcs8(self.key.clone_key())
    }
}

/// Returns the `ring` provider, which the rest of the project uses too. It has no post-quantum key exchange.
#[expect(deprecated, reason = "what has one needs tools of C to be built")]
pub fn provider() -> Arc<CryptoProvider> {
    static PROVIDER: LazyLock<Arc<CryptoProvider>> = LazyLock::new(|| Arc::new(ring::default_provider()));
    PROVIDER.clone()
}

/// Returns the Ed25519 public key of a certificate.
pub(crate) fn key_of(certificate: &CertificateDer<'_>) -> Result<PublicKey, Error> {
    let key = ParsedCertificate::try_from(certificate)?.subject_public_key_info();
    let key = key.strip_prefix(&PUBLIC_KEY_PREFIX[..]).and_then(|key| key.try_into().ok());
    key.ok_or(Error::InvalidCertificate(CertificateError::BadEncoding))
}

/// Returns the public key of a DER certificate; `None` if the certificate is malformed or its key is not Ed25519.
pub fn key_of_certificate(certificate: &[u8]) -> Option<PublicKey> {
    key_of(&CertificateDer::from(certificate)).ok()
}

/// Like [`key_of_certificate`], for a certificate in PEM.
pub fn key_of_pem(certificate: &[u8]) -> Option<PublicKey> {
    key_of_certificate(&CertificateDer::from_pem_slice(certificate).ok()?)
}

/// Parses an Ed25519 private key in PEM (PKCS #8), as written by `openssl genpkey`.
pub fn seed_of_pem(key: &[u8]) -> Option<[u8; 32]> {
    let key = PrivatePkcs8KeyDer::from_pem_slice(key).ok()?;
    key.secret_pkcs8_der().strip_prefix(&PRIVATE_KEY_PREFIX[..])?.try_into().ok()
}

/// Returns true if a handshake failed because the peer does not have the expected key.
pub fn is_key_mismatch(error: &std::io::Error) -> bool {
    let error = error.get_ref().and_then(|error| error.downcast_ref::<Error>());
    matches!(error, Some(Error::General(_)))
}

/// Signature checks shared by both verifiers: the peer must prove possession of its private key, in TLS 1.3.
macro_rules! signature_checks {
    () => {
        fn verify_tls12_signature(
            &self,
            _: &[u8],
            _: &CertificateDer<'_>,
            _: &DigitallySignedStruct,
        ) -> Result<HandshakeSignatureValid, Error> {
            Err(Error::General("TLS 1.3 is wanted".into()))
        }

        fn verify_tls13_signature(
            &self,
            message: &[u8],
            certificate: &CertificateDer<'_>,
            signature: &DigitallySignedStruct,
        ) -> Result<HandshakeSignatureValid, Error> {
            let algorithms = &provider().signature_verification_algorithms;
            verify_tls13_signature(message, certificate, signature, algorithms)
        }

        fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
            vec![SignatureScheme::ED25519]
        }
    };
}

#[derive(Debug)]
struct AnyKeyVerifier;

impl ClientCertVerifier for AnyKeyVerifier {
    fn root_hint_subjects(&self) -> &[Name] {
        &[]
    }

    fn verify_client_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: UnixTime,
    ) -> Result<ClientCertVerified, Error> {
        key_of(end_entity).map(|_| ClientCertVerified::assertion())
    }

    signature_checks!();
}

#[derive(Debug)]
struct PinnedKeyVerifier(Option<PublicKey>);

impl ServerCertVerifier for PinnedKeyVerifier {
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        _: &[u8],
        _: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let presented = key_of(end_entity)?;
        match self.0 {
            Some(expected) if expected != presented => {
                Err(Error::General("it has another key than is known of that node".into()))
            }
            _ => Ok(ServerCertVerified::assertion()),
        }
    }

    signature_checks!();
}
