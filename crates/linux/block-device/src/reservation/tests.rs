//! Two nodes and a disk that keeps the rules of SPC. One of them is stopped before any of its commands, for as long as the other one needs.

use super::*;
use model::{Epoch, Guid, NodeId, ResourceId};
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;

/// By path.
#[derive(Default, Clone, Debug)]
struct Array {
    keys: BTreeMap<u32, Key>,
    holder: Option<u32>,
}

impl Array {
    fn may_write(&self, path: u32) -> bool {
        self.holder.is_none() || self.keys.contains_key(&path)
    }

    fn need(&self, path: u32, own: Key) -> Result<(), Refused> {
        if self.keys.get(&path) == Some(&own) { Ok(()) } else { Err(Refused::Conflict) }
    }
}

/// What happens before a command of this path reaches the disk.
type Meanwhile = Box<dyn FnMut()>;

struct Path {
    array: Rc<RefCell<Array>>,
    path: u32,
    /// Before which command, counted from now.
    stop: Option<(usize, Meanwhile)>,
}

impl Path {
    fn new(array: &Rc<RefCell<Array>>, path: u32) -> Path {
        Path { array: Rc::clone(array), path, stop: None }
    }

    fn command(&mut self) -> std::cell::RefMut<'_, Array> {
        match &mut self.stop {
            Some((0, meanwhile)) => {
                meanwhile();
                self.stop = None;
            }
            Some((left, _)) => *left -= 1,
            None => {}
        }
        self.array.borrow_mut()
    }
}

impl Reservations for Path {
    fn read(&mut self) -> Result<Registered, Refused> {
        let array = self.command();
        let holder = array.holder.and_then(|path| array.keys.get(&path).copied());
        Ok(Registered { keys: array.keys.values().copied().collect(), holder })
    }

    fn register(&mut self, own: Key) -> Result<(), Refused> {
        let path = self.path;
        self.command().keys.insert(path, own);
        Ok(())
    }

    fn unregister(&mut self, own: Key) -> Result<(), Refused> {
        let path = self.path;
        let mut array = self.command();
        array.need(path, own)?;
        array.keys.remove(&path);
        array.holder = array.holder.filter(|holder| *holder != path);
        Ok(())
    }

    fn reserve(&mut self, own: Key) -> Result<(), Refused> {
        let path = self.path;
        let mut array = self.command();
        array.need(path, own)?;
        if array.holder.is_some_and(|holder| holder != path) {
            return Err(Refused::Conflict);
        }
        array.holder = Some(path);
        Ok(())
    }

    fn preempt(&mut self, own: Key, other: Key) -> Result<(), Refused> {
        let path = self.path;
        let mut array = self.command();
        array.need(path, own)?;
        if !array.keys.values().any(|key| *key == other) {
            return Err(Refused::Conflict);
        }
        let holds = array.holder.is_some_and(|holder| array.keys.get(&holder) == Some(&other));
        array.keys.retain(|_, key| *key != other);
        if holds {
            array.holder = Some(path);
        }
        Ok(())
    }

    fn clear(&mut self, own: Key) -> Result<(), Refused> {
        let path = self.path;
        let mut array = self.command();
        array.need(path, own)?;
        *array = Array::default();
        Ok(())
    }
}

fn taker(node: u32, epoch: u64) -> Taker {
    let key = Key::new(NodeId(node), Epoch(epoch), ResourceId(Guid([9; 16])));
    Taker { key, from_others: false }
}

/// A disk that node 3 had before.
fn of_node_3() -> Rc<RefCell<Array>> {
    let array = Rc::new(RefCell::new(Array::default()));
    take(&mut Path::new(&array, 3), taker(3, 1), &|| true).expect("nobody has it");
    array
}

#[test]
fn a_new_owner_alone_can_write() {
    let array = of_node_3();
    assert!(array.borrow().may_write(3) && !array.borrow().may_write(1));
    take(&mut Path::new(&array, 1), taker(1, 2), &|| true).expect("it is taken");
    assert!(array.borrow().may_write(1) && !array.borrow().may_write(3));
    assert!(check(&mut Path::new(&array, 1), taker(1, 2).key).is_ok());
    assert!(matches!(check(&mut Path::new(&array, 3), taker(3, 1).key), Err(Refused::Conflict)));
}

/// The lease of node 1 ends while it is stopped. Node 2 then takes the disk, in part or as a whole, before node 1 goes on.
#[test]
fn a_taker_that_is_stopped_anywhere_keeps_nobody_from_the_disk() {
    let mut stops = 0;
    for stopped_before in 0..20 {
        for steps_meanwhile in 0..12 {
            let array = of_node_3();
            let (lease, was_stopped) = (Rc::new(Cell::new(true)), Rc::new(Cell::new(false)));
            let mut first = Path::new(&array, 1);
            let meanwhile = {
                let (array, lease, was_stopped) = (Rc::clone(&array), Rc::clone(&lease), Rc::clone(&was_stopped));
                move || {
                    lease.set(false);
                    was_stopped.set(true);
                    let mut second = Path::new(&array, 2);
                    for _ in 0..steps_meanwhile {
                        step(&mut second, taker(2, 3), &|| true).expect("nothing stands against it");
                    }
                }
            };
            first.stop = Some((stopped_before, Box::new(meanwhile)));
            let taken = take(&mut first, taker(1, 2), &|| lease.get());
            let case = format!("stopped before command {stopped_before}, {steps_meanwhile} steps meanwhile");
            if !was_stopped.get() {
                assert!(taken.is_ok(), "{case}");
                continue;
            }
            stops += 1;
            take(&mut Path::new(&array, 2), taker(2, 3), &|| true).expect("the later owner gets it");
            assert!(array.borrow().may_write(2), "{case}");
            assert!(!array.borrow().may_write(1) && !array.borrow().may_write(3), "{case}: {:?}", array.borrow());
            assert!(matches!(taken, Err(NotTaken::NoLease)), "{case}: {taken:?}");
        }
    }
    assert!(stops >= 60, "a taker has five commands for the disk: {stops}");
}

#[test]
fn what_others_have_reserved_is_left_to_them() {
    let array = of_node_3();
    let other_disk = |from_others| {
        let key = Key::new(NodeId(1), Epoch(5), ResourceId(Guid([7; 16])));
        Taker { key, from_others }
    };
    let refused = take(&mut Path::new(&array, 1), other_disk(false), &|| true);
    assert!(matches!(refused, Err(NotTaken::OfOthers(key)) if key == taker(3, 1).key), "{refused:?}");
    assert_eq!(array.borrow().keys.len(), 1, "nothing was registered");
    take(&mut Path::new(&array, 1), other_disk(true), &|| true).expect("it was asked for");
    assert!(!array.borrow().may_write(3));
}

#[test]
fn who_is_no_owner_any_more_ends_nothing_but_his_own_key() {
    let array = of_node_3();
    array.borrow_mut().keys.insert(1, taker(1, 2).key);
    release(&mut Path::new(&array, 1), taker(1, 2).key).expect("its key is there");
    assert!(array.borrow().may_write(3) && !array.borrow().may_write(1));
    release(&mut Path::new(&array, 3), taker(3, 1).key).expect("it is the owner");
    assert!(array.borrow().holder.is_none() && array.borrow().keys.is_empty());
}

#[test]
fn a_key_that_a_late_taker_has_left_is_removed() {
    let array = of_node_3();
    array.borrow_mut().keys.insert(1, taker(1, 2).key);
    check(&mut Path::new(&array, 3), taker(3, 1).key).expect("it is still the owner");
    assert!(!array.borrow().may_write(1));
}
