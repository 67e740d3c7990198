//! Gives each standby a copy of the physical slots that users have on the primary, so that a backup server or a replica
//! of their own goes on after a promotion. A standby's other slots are left alone.

use crate::Config;
use crate::connection::{Connection, Row};
use crate::data_directory::{read_if_present, write_durably};
use crate::error::Result;
use crate::slots::Change;
use replication::streaming::{UserSlot, UserSlots};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::{fs, io};

const LIST: &str = "SELECT slot_name, slot_type = 'physical', CASE WHEN wal_status <> 'lost' THEN restart_lsn END,
    active, xmin IS NOT NULL FROM pg_replication_slots WHERE NOT temporary AND slot_name !~ '^quorate_[0-9]+$'";

pub(crate) struct SlotCopies {
    /// Has the names of the slots here that belong to the role.
    names_file: PathBuf,
    /// The slots that were last handled, and whether each retains log.
    handled: Option<Vec<(String, bool)>>,
}

struct OwnSlot {
    name: String,
    slot: UserSlot,
    is_active: bool,
    /// That of a former primary's slot would hold back vacuum.
    has_xmin: bool,
}

impl SlotCopies {
    pub fn new(config: &Config) -> SlotCopies {
        SlotCopies { names_file: config.local_directory().join("role-slots"), handled: None }
    }

    /// Returns the slots of a primary, if that is due or they have changed in more than their positions.
    pub async fn lead(&mut self, connection: &Connection, is_due: bool) -> Result<Option<UserSlots>> {
        let slots = to_report(list(connection).await?);
        if !(self.has_changed(&slots) || is_due) {
            return Ok(None);
        }
        self.store_names(&slots).map(|()| Some(slots))
    }

    /// Makes the copies of a standby like the slots of its primary, on the same occasions. Returns its slots then.
    pub async fn follow(
        &mut self,
        connection: &Connection,
        wanted: Option<&UserSlots>,
        is_due: bool,
    ) -> Result<Option<UserSlots>> {
        let Some(wanted) = wanted.filter(|wanted| self.has_changed(wanted) || is_due) else { return Ok(None) };
        let names = read_if_present(&self.names_file)?;
        for change in plan(&list(connection).await?, wanted, &names.lines().collect()) {
            change.apply(connection).await?;
        }
        self.store_names(wanted)?;
        Ok(Some(to_report(list(connection).await?)))
    }

    fn has_changed(&mut self, slots: &UserSlots) -> bool {
        let now = Some(Vec::from_iter(slots.iter().map(|(name, slot)| (name.clone(), slot.restart_lsn != 0))));
        std::mem::replace(&mut self.handled, now) != self.handled
    }

    fn store_names(&self, slots: &UserSlots) -> Result<()> {
        let names = String::from_iter(slots.keys().flat_map(|name| [name, "\n"]));
        if read_if_present(&self.names_file)? == names { Ok(()) } else { write_durably(&self.names_file, &names) }
    }
}

/// Returns the slots of users that a data directory has at this moment. A report of them may be a second old.
pub fn user_slot_names(data: &Path) -> io::Result<Vec<String>> {
    let is_numbered = |name: &str, prefix| name.strip_prefix(prefix).is_some_and(|rest| rest.parse::<u64>().is_ok());
    let mut names = Vec::new();
    for entry in fs::read_dir(data.join("pg_replslot"))? {
        let name = entry?.file_name().to_string_lossy().into_owned();
        if !(name.ends_with(".tmp") || is_numbered(&name, "quorate_") || is_numbered(&name, "pg_basebackup_")) {
            names.push(name);
        }
    }
    Ok(names)
}

async fn list(connection: &Connection) -> Result<Vec<OwnSlot>> {
    let read = |row: &Row| {
        let slot = UserSlot { is_physical: row.is_true(1), restart_lsn: row.lsn(2)? };
        Ok(OwnSlot { name: row.text(0).into(), slot, is_active: row.is_true(3), has_xmin: row.is_true(4) })
    };
    connection.rows(LIST).await?.iter().map(read).collect()
}

fn to_report(slots: Vec<OwnSlot>) -> UserSlots {
    slots.into_iter().map(|own| (own.name, own.slot)).collect()
}

/// `of_role` has the names that the primary had when this replica last looked.
fn plan(own: &[OwnSlot], wanted: &UserSlots, of_role: &BTreeSet<&str>) -> Vec<Change> {
    let may_change = |own: &OwnSlot| own.slot.is_physical && !own.is_active;
    let gone = own.iter().filter(|it| may_change(it) && of_role.contains(&*it.name) && !wanted.contains_key(&it.name));
    let mut changes = Vec::from_iter(gone.map(|it| Change::Drop(it.name.clone())));
    for (name, UserSlot { restart_lsn, .. }) in wanted.iter().filter(|(_, slot)| slot.is_physical) {
        let create = if *restart_lsn == 0 { Change::CreateIdle(name.clone()) } else { Change::Create(name.clone()) };
        match own.iter().find(|it| it.name == *name) {
            None => changes.push(create),
            Some(copy) if !may_change(copy) => {}
            Some(copy) if copy.has_xmin || (copy.slot.restart_lsn == 0) != (*restart_lsn == 0) => {
                changes.extend([Change::Drop(name.clone()), create]);
            }
            Some(copy) if copy.slot.restart_lsn < *restart_lsn => {
                changes.push(Change::Advance(name.clone(), *restart_lsn))
            }
            Some(_) => {}
        }
    }
    changes
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_slots_of_the_role_are_copied_advanced_and_dropped() {
        let slot = |restart_lsn| UserSlot { is_physical: true, restart_lsn };
        let own = ["behind", "ahead", "dropped", "cascade"].into_iter().zip([10, 90, 10, 10]);
        let own = Vec::from_iter(own.map(|(name, lsn)| OwnSlot {
            name: name.into(),
            slot: slot(lsn),
            is_active: false,
            has_xmin: false,
        }));
        let logical = UserSlot { is_physical: false, restart_lsn: 50 };
        let wanted =
            [("behind", slot(50)), ("ahead", slot(50)), ("idle", slot(0)), ("logical", logical), ("new", slot(50))];
        let changes = plan(&own, &wanted.map(|(name, slot)| (name.into(), slot)).into(), &["dropped"].into());
        let expected = [
            Change::Drop("dropped".into()),
            Change::Advance("behind".into(), 50),
            Change::CreateIdle("idle".into()),
            Change::Create("new".into()),
        ];
        assert_eq!(changes, expected);
    }
}
