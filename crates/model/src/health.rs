//! Health faults: problems that monitors have reported, stored in the cluster's property `ClusterHealth`.

use crate::Value;
use crate::property_list::{ListedProperty, PropertyValue, decode_property_list, encode_property_list};
use bytes::Bytes;

/// Private cluster property that stores all faults, as a property list that repeats the labels below for each fault.
pub const PROPERTY: &str = "ClusterHealth";

/// Maximum length of an id or a provider name, in UTF-16 units.
pub const NAME_UNITS_MAX: usize = 255;
/// Maximum length of a description, in UTF-16 units.
pub const DESCRIPTION_UNITS_MAX: usize = 4_096;
/// Maximum number of stored faults.
pub const FAULTS_MAX: usize = 100;

/// The provider of the fault that reports a failed delivery of an alert.
pub const ALERTS_PROVIDER: &str = "quorate alerts";
pub const POWER_AGENT_PROVIDER: &str = "power agent";
pub const UPDATE_PROVIDER: &str = "quorate update";
/// The providers whose descriptions quote the output of a program.
pub const QUOTING_PROVIDERS: [&str; 3] = [ALERTS_PROVIDER, POWER_AGENT_PROVIDER, UPDATE_PROVIDER];

const LABELS: [&str; 7] = ["Id", "ErrorType", "ErrorCode", "Description", "Provider", "Flags", "Reserved"];

/// CLUSTER_HEALTH_FAULT. The cluster interprets only the id.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct HealthFault {
    pub id: String,
    pub error_type: u32,
    pub error_code: u32,
    pub description: String,
    pub provider: String,
    pub flags: u32,
    pub reserved: u32,
}

impl HealthFault {
    fn to_properties(&self) -> [ListedProperty; 7] {
        let values = [
            PropertyValue::Sz(self.id.clone()),
            PropertyValue::Dword(self.error_type),
            PropertyValue::Dword(self.error_code),
            PropertyValue::Sz(self.description.clone()),
            PropertyValue::Sz(self.provider.clone()),
            PropertyValue::Dword(self.flags),
            PropertyValue::Dword(self.reserved),
        ];
        let mut values = values.into_iter();
        LABELS.map(|label| ListedProperty { name: label.into(), values: values.next().into_iter().collect() })
    }
}

/// Encodes faults as the value of the property.
pub fn encode(faults: &[HealthFault]) -> Bytes {
    encode_property_list(&faults.iter().flat_map(HealthFault::to_properties).collect::<Vec<_>>())
}

/// Decodes the value of the property. Users can write anything to it, so invalid content yields no faults instead of an
/// error.
pub fn decode(value: Option<&Value>) -> Vec<HealthFault> {
    let Some(Value::Binary(bytes)) = value else { return Vec::new() };
    let list = decode_property_list(bytes).unwrap_or_default();
    list.as_chunks::<{ LABELS.len() }>().0.iter().filter_map(|fault| parse_fault(fault)).collect()
}

fn parse_fault(properties: &[ListedProperty]) -> Option<HealthFault> {
    let mut values = properties.iter().zip(LABELS).map(|(property, label)| {
        let value = property.values.first().filter(|_| property.name == label)?;
        value.to_value()
    });
    let mut next = || values.next().flatten();
    let text = |value: Option<Value>| if let Some(Value::Sz(text)) = value { Some(text) } else { None };
    let number = |value: Option<Value>| if let Some(Value::Dword(number)) = value { Some(number) } else { None };
    Some(HealthFault {
        id: text(next())?,
        error_type: number(next())?,
        error_code: number(next())?,
        description: text(next())?,
        provider: text(next())?,
        flags: number(next())?,
        reserved: number(next())?,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn faults_round_trip_and_garbage_decodes_to_none() {
        let fault = |id: &str| HealthFault {
            id: id.into(),
            error_type: 1,
            error_code: u32::MAX,
            description: "Größe".into(),
            provider: String::new(),
            flags: 4,
            reserved: 5,
        };
        let faults = vec![fault("a"), fault("b")];
        assert_eq!(decode(Some(&Value::Binary(encode(&faults)))), faults);
        assert_eq!(decode(Some(&Value::Binary(encode(&[])))), []);
        assert_eq!(decode(None), []);
        assert_eq!(decode(Some(&Value::Dword(1))), []);
        assert_eq!(decode(Some(&Value::Binary(Bytes::from_static(&[1, 2, 3])))), []);
        let shuffled: Vec<_> = fault("a").to_properties().into_iter().rev().collect();
        assert_eq!(decode(Some(&Value::Binary(encode_property_list(&shuffled)))), []);
    }
}
