//! `Network Name`: a name by which clients find the group.

use crate::built_in::{BuiltInType, ResourceClass};
use crate::declarations::{Data, Proof, Runs, Safeguards, SecretRule, Serving, StopCase, StopProof};
use crate::leftover::{Leftover, LeftoverRule};
use model::property::Range::{Any, Within, WithinOr};
use model::property::row::{ALL_BITS, SWITCH, binary, dword, file_time, list, text};

pub const TYPE: BuiltInType = BuiltInType {
    private: &[
        dword(
            "ADAware",
            ALL_BITS,
            WithinOr(0, 2, &[(ALL_BITS, "not set")]),
            "no effect; in WSFC: how the name is stored in the directory",
        ),
        text(ALIASES, "additional names, separated by commas"),
        text("CreatingDC", "no effect; in WSFC: directory server that created the computer object").read_only(),
        text("CryptoContainerGUID", "no effect; in WSFC: id of the key container").read_only(),
        text(DNS_NAME, "DNS label; if not set, Name"),
        list(DNS_RECORDS, "the records registered in the DNS: names, and addresses with a reverse record").read_only(),
        text("DnsSuffix", "DNS domain").read_only(),
        dword(TTL, 1200, Any, "time to live of the host record").unit("s"),
        file_time("LastDNSUpdateTime", "last registration in DNS").read_only(),
        text(NAME, "the name").required(),
        text("ObjectGUID", "no effect; in WSFC: id of the computer object").read_only(),
        dword(REVERSE, 0, SWITCH, "also register reverse records"),
        dword(ALL_ADDRESSES, 0, SWITCH, "register the address of every provider, online or not"),
        dword("RemapPipeNames", 0, SWITCH, "no effect; in WSFC: map pipe names to the name"),
        binary("ResourceData", "no effect; in WSFC: secret of the computer object").read_only(),
        dword("StatusDNS", ALL_BITS, Any, "result code of the last registration in DNS").read_only(),
        dword(
            "StatusKerberos",
            ALL_BITS,
            Any,
            "no effect; in WSFC: result code of the last registration in the directory",
        )
        .read_only(),
        dword("StatusNetBIOS", ALL_BITS, Any, "no effect; in WSFC: result code of the last NetBIOS registration")
            .read_only(),
        dword(
            "TimerCallbackAdditionalThreshold",
            5,
            Within(0, 0x7FFF_FFFF),
            "no effect; in WSFC: time added to the registration timer",
        ),
        text("VcoContainer", "no effect; in WSFC: directory container of the computer object").read_only(),
    ],
    required_class: Some(ResourceClass::Network),
    reconfigurable: &[ALIASES, TTL, REVERSE, ALL_ADDRESSES],
    controls: &[REGISTER_DNS_RECORDS],
    ..BuiltInType::new(NETWORK_NAME, "network-name", SAFEGUARDS)
};

const SAFEGUARDS: Safeguards = Safeguards {
    stop_proof: StopProof {
        runs: Runs::Nothing,
        leftover: LeftoverRule::Always(Leftover::Nothing),
        cases: &[StopCase::usually("the DNS record", Proof::None("the next owner replaces the record"))],
    },
    data: Data::None("its properties are all that it has"),
    secrets: SecretRule::none(
        "the key for DNS updates is no property of it",
        &["Aliases", "DnsName", "DnsRecords", "DnsSuffix", "Name"],
    ),
    serving: Serving::None("clients use its addresses; StatusDNS has the result of the last registration"),
};

/// The name of the type.
pub const NETWORK_NAME: &str = "Network Name";
/// The property that lists the records to remove when the resource is deleted.
pub const DNS_RECORDS: &str = "DnsRecords";
/// CLUSCTL_RESOURCE_NETNAME_REGISTER_DNS_RECORDS
pub const REGISTER_DNS_RECORDS: u32 = 0x0100_0172;
pub const ALIASES: &str = "Aliases";
pub const ALL_ADDRESSES: &str = "RegisterAllProvidersIP";
pub const DNS_NAME: &str = "DnsName";
pub const NAME: &str = "Name";
pub const REVERSE: &str = "PublishPTRRecords";
pub const TTL: &str = "HostRecordTTL";

/// Extra property that lists the addresses on which a Network Name depends: one resource id per line, followed by its
/// configured address if it has one. The cluster generates it for the host only.
pub const ADDRESS_PROVIDERS: &str = "AddressProviders";
