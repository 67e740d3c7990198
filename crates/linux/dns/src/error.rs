//! Errors from DNS queries and updates.

use hickory_proto::op::ResponseCode;
use hickory_proto::rr::rdata::tsig::TsigError;
use model::Win32Code;

/// An error message for the user, with the code that WSFC would return.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("{message}")]
pub struct DnsError {
    pub code: Win32Code,
    pub message: String,
}

impl DnsError {
    pub(crate) fn new(code: Win32Code, message: impl Into<String>) -> DnsError {
        DnsError { code, message: message.into() }
    }

    /// Returns true if the server did not respond, in which case further requests are pointless.
    pub fn is_unreachable(&self) -> bool {
        matches!(self.code, Win32Code::ERROR_TIMEOUT | Win32Code::ERROR_NETWORK_NOT_AVAILABLE)
    }

    /// Converts the error code of a response.
    pub(crate) fn from_response_code(code: ResponseCode, zone: &str) -> DnsError {
        let (code, message) = match code {
            ResponseCode::Refused => {
                let message =
                    format!("the server refuses to change {zone}: it must allow updates from this key or this machine");
                (Win32Code::DNS_ERROR_RCODE_REFUSED, message)
            }
            // Knot also returns this when it has the zone but requires a different key.
            ResponseCode::NotAuth => {
                let message = format!("the server is not the primary server of {zone}, or does not permit this change");
                (Win32Code::DNS_ERROR_RCODE_NOTAUTH, message)
            }
            ResponseCode::NotZone => {
                (Win32Code::DNS_ERROR_RCODE_NOTZONE, format!("the server says that the name is not in {zone}"))
            }
            ResponseCode::NotImp => {
                (Win32Code::DNS_ERROR_RCODE_NOT_IMPLEMENTED, "the server does not support updates (NOTIMP)".to_owned())
            }
            ResponseCode::ServFail => {
                (Win32Code::DNS_ERROR_RCODE_SERVER_FAILURE, "the server failed (SERVFAIL): see its log".to_owned())
            }
            ResponseCode::FormErr => (
                Win32Code::DNS_ERROR_RCODE_FORMAT_ERROR,
                "the server did not understand the update (FORMERR)".to_owned(),
            ),
            other => (Win32Code::DNS_ERROR_BAD_PACKET, format!("the server responded: {other}")),
        };
        DnsError { code, message }
    }

    /// Converts a TSIG error: the server has rejected the signature.
    pub(crate) fn from_tsig_error(error: TsigError, key: &str) -> DnsError {
        let (code, message) = match error {
            TsigError::BadKey => (
                Win32Code::DNS_ERROR_RCODE_BADKEY,
                format!("the server does not know the key {key}, or knows it with another algorithm"),
            ),
            TsigError::BadTime => (
                Win32Code::DNS_ERROR_RCODE_BADTIME,
                "the clock of this machine differs from that of the server by more than five minutes".to_owned(),
            ),
            _ => (Win32Code::DNS_ERROR_RCODE_BADSIG, format!("the server has a different secret for the key {key}")),
        };
        DnsError { code, message }
    }
}
