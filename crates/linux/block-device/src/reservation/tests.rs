//! Tests with two nodes and a fake disk that follows SPC. One node is paused before each of its commands in turn, while
//! the other proceeds.

use super::*;
use model::{Epoch, Guid, NodeId, ResourceId};
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;

/// The reservation state of the fake disk, indexed by path.
#[derive(Default, Clone, Debug)]
pub(crate) struct FakeDisk {
    keys: BTreeMap<u32, Key>,
    holder: Option<u32>,
}

impl FakeDisk {
    pub(crate) fn may_write(&self, path: u32) -> bool {
        self.holder.is_none() || self.keys.contains_key(&path)
    }

    fn require_key(&self, path: u32, own: Key) -> Result<(), DeviceError> {
        if self.keys.get(&path) == Some(&own) { Ok(()) } else { Err(DeviceError::Conflict) }
    }
}

/// Runs while a path is paused, before its command reaches the disk.
type PauseHook = Box<dyn FnMut()>;

pub(crate) struct FakePath {
    disk: Rc<RefCell<FakeDisk>>,
    path: u32,
    /// The number of commands left before the pause, and what runs during it.
    pause: Option<(usize, PauseHook)>,
}

impl FakePath {
    pub(crate) fn new(disk: &Rc<RefCell<FakeDisk>>, path: u32) -> FakePath {
        FakePath { disk: Rc::clone(disk), path, pause: None }
    }

    fn command(&mut self) -> std::cell::RefMut<'_, FakeDisk> {
        match &mut self.pause {
            Some((0, hook)) => {
                hook();
                self.pause = None;
            }
            Some((left, _)) => *left -= 1,
            None => {}
        }
        self.disk.borrow_mut()
    }
}

impl Reservations for FakePath {
    fn read(&mut self) -> Result<ReservationState, DeviceError> {
        let disk = self.command();
        let holder = disk.holder.and_then(|path| disk.keys.get(&path).copied());
        Ok(ReservationState { keys: disk.keys.values().copied().collect(), holder })
    }

    fn register(&mut self, own: Key) -> Result<(), DeviceError> {
        let path = self.path;
        self.command().keys.insert(path, own);
        Ok(())
    }

    fn unregister(&mut self, own: Key) -> Result<(), DeviceError> {
        let path = self.path;
        let mut disk = self.command();
        disk.require_key(path, own)?;
        disk.keys.remove(&path);
        disk.holder = disk.holder.filter(|holder| *holder != path);
        Ok(())
    }

    fn reserve(&mut self, own: Key) -> Result<(), DeviceError> {
        let path = self.path;
        let mut disk = self.command();
        disk.require_key(path, own)?;
        if disk.holder.is_some_and(|holder| holder != path) {
            return Err(DeviceError::Conflict);
        }
        disk.holder = Some(path);
        Ok(())
    }

    fn preempt(&mut self, own: Key, other: Key) -> Result<(), DeviceError> {
        let path = self.path;
        let mut disk = self.command();
        disk.require_key(path, own)?;
        if !disk.keys.values().any(|key| *key == other) {
            return Err(DeviceError::Conflict);
        }
        let holds = disk.holder.is_some_and(|holder| disk.keys.get(&holder) == Some(&other));
        disk.keys.retain(|_, key| *key != other);
        if holds {
            disk.holder = Some(path);
        }
        Ok(())
    }

    fn clear(&mut self, own: Key) -> Result<(), DeviceError> {
        let path = self.path;
        let mut disk = self.command();
        disk.require_key(path, own)?;
        *disk = FakeDisk::default();
        Ok(())
    }
}

pub(crate) fn claimant(node: u32, epoch: u64) -> Claimant {
    let key = Key::new(NodeId(node), Epoch(epoch), ResourceId(Guid([9; 16])));
    Claimant { key, from_others: false }
}

/// Returns a disk that node 3 has reserved.
pub(crate) fn reserved_by_node_3() -> Rc<RefCell<FakeDisk>> {
    let disk = Rc::new(RefCell::new(FakeDisk::default()));
    acquire(&mut FakePath::new(&disk, 3), claimant(3, 1), &|| true).expect("nobody has it");
    disk
}

#[test]
fn only_new_owner_can_write() {
    let disk = reserved_by_node_3();
    assert!(disk.borrow().may_write(3) && !disk.borrow().may_write(1));
    acquire(&mut FakePath::new(&disk, 1), claimant(1, 2), &|| true).expect("it is taken");
    assert!(disk.borrow().may_write(1) && !disk.borrow().may_write(3));
    assert!(check(&mut FakePath::new(&disk, 1), claimant(1, 2).key).is_ok());
    assert!(matches!(check(&mut FakePath::new(&disk, 3), claimant(3, 1).key), Err(DeviceError::Conflict)));
}

/// Node 1's lease expires while it is paused. Node 2 then acquires the disk, partly or fully, before node 1 resumes.
#[test]
fn paused_claimant_never_blocks_next_owner() {
    let mut stops = 0;
    for stopped_before in 0..20 {
        for steps_meanwhile in 0..12 {
            let disk = reserved_by_node_3();
            let (lease, was_stopped) = (Rc::new(Cell::new(true)), Rc::new(Cell::new(false)));
            let mut first = FakePath::new(&disk, 1);
            let hook = {
                let (disk, lease, was_stopped) = (Rc::clone(&disk), Rc::clone(&lease), Rc::clone(&was_stopped));
                move || {
                    lease.set(false);
                    was_stopped.set(true);
                    let mut second = FakePath::new(&disk, 2);
                    for number in 0..steps_meanwhile {
                        step(&mut second, claimant(2, 3), number > 0, &|| true).expect("nothing stands against it");
                    }
                }
            };
            first.pause = Some((stopped_before, Box::new(hook)));
            let acquired = acquire(&mut first, claimant(1, 2), &|| lease.get());
            let case = format!("stopped before command {stopped_before}, {steps_meanwhile} steps meanwhile");
            if !was_stopped.get() {
                assert!(acquired.is_ok(), "{case}");
                continue;
            }
            stops += 1;
            acquire(&mut FakePath::new(&disk, 2), claimant(2, 3), &|| true).expect("the later owner gets it");
            assert!(disk.borrow().may_write(2), "{case}");
            assert!(!disk.borrow().may_write(1) && !disk.borrow().may_write(3), "{case}: {:?}", disk.borrow());
            assert!(matches!(acquired, Err(AcquireError::NoLease)), "{case}: {acquired:?}");
        }
    }
    assert!(stops >= 60, "a taker has five commands for the disk: {stops}");
}

#[test]
fn foreign_reservation_is_only_preempted_on_request() {
    let disk = reserved_by_node_3();
    let other_disk = |from_others| {
        let key = Key::new(NodeId(1), Epoch(5), ResourceId(Guid([7; 16])));
        Claimant { key, from_others }
    };
    let refused = acquire(&mut FakePath::new(&disk, 1), other_disk(false), &|| true);
    assert!(matches!(refused, Err(AcquireError::ReservedByOthers(key)) if key == claimant(3, 1).key), "{refused:?}");
    assert_eq!(disk.borrow().keys.len(), 1, "nothing was registered");
    acquire(&mut FakePath::new(&disk, 1), other_disk(true), &|| true).expect("it was asked for");
    assert!(!disk.borrow().may_write(3));
}

#[test]
fn release_by_former_owner_removes_only_its_key() {
    let disk = reserved_by_node_3();
    disk.borrow_mut().keys.insert(1, claimant(1, 2).key);
    release(&mut FakePath::new(&disk, 1), claimant(1, 2).key).expect("its key is there");
    assert!(disk.borrow().may_write(3) && !disk.borrow().may_write(1));
    release(&mut FakePath::new(&disk, 3), claimant(3, 1).key).expect("it is the owner");
    assert!(disk.borrow().holder.is_none() && disk.borrow().keys.is_empty());
}

#[test]
fn check_removes_key_of_late_claimant() {
    let disk = reserved_by_node_3();
    disk.borrow_mut().keys.insert(1, claimant(1, 2).key);
    check(&mut FakePath::new(&disk, 3), claimant(3, 1).key).expect("it is still the owner");
    assert!(!disk.borrow().may_write(1));
}

#[test]
fn owner_registers_again_on_its_second_path() {
    let disk = reserved_by_node_3();
    acquire(&mut FakePath::new(&disk, 33), claimant(3, 1), &|| true).expect("it is the owner");
    assert!(disk.borrow().may_write(33));
}

#[test]
fn preempted_owner_stays_fenced_when_the_lease_of_its_successor_ends() {
    let disk = reserved_by_node_3();
    let has_lease = || disk.borrow().may_write(3);
    let acquired = acquire(&mut FakePath::new(&disk, 1), claimant(1, 2), &has_lease);
    assert!(matches!(acquired, Err(AcquireError::NoLease)) && !disk.borrow().may_write(3));
}
