//! What a Network Name has registered in the DNS outlives its resource: the cluster keeps a list until a service has removed it there.

use super::super::Draft;
use crate::state::State;
use api::keys;
use model::{Refused, ResourceId, Value, fold};
use resource_types::{DNS_RECORDS, NETWORK_NAME};

impl State {
    /// Before the resource is taken from the draft. Without records nothing is kept: clusters of the first level have none.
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
            // A resource is deleted even if its names cannot be noted.
            drop(store());
        }
    }
}
