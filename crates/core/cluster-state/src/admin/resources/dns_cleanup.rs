//! DNS records of a Network Name outlive the resource, so the cluster lists them until a service has removed them from
//! DNS.

use super::super::Draft;
use crate::state::State;
use api::keys;
use model::{Refused, ResourceId, Value, fold};
use resource_schema::{DNS_RECORDS, NETWORK_NAME};

impl State {
    /// Queues the resource's DNS records for removal. Call it before removing the resource from the draft. Writes
    /// nothing if there are no records.
    pub(crate) fn queue_dns_cleanup(&self, draft: &mut Draft, id: ResourceId) {
        let config = self.config.resource(id);
        if let Some(records @ Value::MultiSz(names)) = self.explicit_private(id, DNS_RECORDS)
            && fold::equals(&config.type_name, NETWORK_NAME)
            && !names.is_empty()
        {
            let mut store = || -> Result<(), Refused> {
                draft.create_key(keys::DELETED_NAMES)?;
                draft.change_value(keys::DELETED_NAMES, &id.to_string(), Some(records.clone()))
            };
            // The resource is deleted even if its records cannot be queued.
            drop(store());
        }
    }
}
