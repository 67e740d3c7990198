use super::*;
use rustix::fs::{FileType, RenameFlags, mknodat, renameat_with};
use std::fs::{self, Permissions};
use std::os::unix::fs::{PermissionsExt, symlink};
use std::sync::atomic::{AtomicBool, Ordering};

/// `open` is a directory that everybody can change. Nobody else can enter `closed`, which has the file `key`.
struct Tree(tempfile::TempDir);

impl Tree {
    fn new() -> Tree {
        let tree = Tree(tempfile::tempdir().unwrap());
        tree.set_mode("", 0o755);
        tree.directory("open", 0o777);
        tree.directory("closed", 0o700);
        tree.file("closed/key", "private", 0o600);
        tree
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    fn set_mode(&self, name: &str, mode: u32) {
        fs::set_permissions(self.path(name), Permissions::from_mode(mode)).unwrap();
    }

    fn directory(&self, name: &str, mode: u32) {
        fs::create_dir(self.path(name)).unwrap();
        self.set_mode(name, mode);
    }

    fn file(&self, name: &str, content: &str, mode: u32) {
        fs::write(self.path(name), content).unwrap();
        self.set_mode(name, mode);
    }

    fn link(&self, name: &str, target: &str) {
        symlink(self.path(target), self.path(name)).unwrap();
    }

    fn read(&self, name: &str) -> io::Result<String> {
        io::read_to_string(PinnedPath::resolve(&self.path(name))?.open()?)
    }

    fn write(&self, name: &str) -> io::Result<()> {
        PinnedPath::resolve(&self.path(name))?.replace(b"new", 0o600, publish)
    }

    #[track_caller]
    fn assert_key_is_untouched(&self) {
        let key = self.path("closed/key");
        assert_eq!(fs::read_to_string(&key).unwrap(), "private");
        assert_eq!(fs::metadata(&key).unwrap().mode() & 0o777, 0o600);
        assert_eq!(fs::read_dir(self.path("closed")).unwrap().count(), 1);
    }
}

fn publish(file: &File) -> io::Result<()> {
    file.set_permissions(Permissions::from_mode(0o644))
}

#[track_caller]
fn assert_refused<T: std::fmt::Debug>(result: io::Result<T>, reason: &str) {
    let error = result.unwrap_err().to_string();
    assert!(error.contains(reason), "{error}");
}

#[test]
fn links_that_nobody_else_controls_are_followed() {
    let tree = Tree::new();
    tree.directory("var", 0o755);
    symlink("../open", tree.path("var/run")).unwrap();
    tree.link("settings", "var/run/settings");
    tree.write("settings").unwrap();
    assert_eq!(fs::read_to_string(tree.path("open/settings")).unwrap(), "new");
    assert_eq!(tree.read("settings").unwrap(), "new");
    assert!(tree.path("settings").is_symlink());
    PinnedPath::resolve(&tree.path("settings")).unwrap().sync().unwrap();
    tree.link("loop", "loop");
    assert_eq!(tree.read("loop").unwrap_err().raw_os_error(), Some(Errno::LOOP.raw_os_error()));
    assert_eq!(tree.read("closed/key/below").unwrap_err().kind(), ErrorKind::NotADirectory);
    assert_eq!(tree.write("missing/file").unwrap_err().kind(), ErrorKind::NotFound);
}

#[test]
fn link_that_others_control_is_refused_in_every_component() {
    let tree = Tree::new();
    tree.link("open/file", "closed/key");
    tree.link("open/dangling", "closed/new");
    tree.link("open/directory", "closed");
    tree.directory("open/movable", 0o755);
    tree.link("open/movable/file", "closed/key");
    tree.link("trusted", "open/file");
    tree.directory("sticky", 0o1777);
    tree.link("sticky/directory", "closed");
    for name in
        ["open/file", "open/dangling", "open/directory/key", "open/movable/file", "trusted", "sticky/directory/key"]
    {
        assert_refused(tree.read(name), "is a symbolic link");
        assert_refused(tree.write(name), "is a symbolic link");
    }
    assert_refused(tree.write("open/movable/../../closed/key"), "`..`");
    tree.assert_key_is_untouched();
}

#[test]
fn hard_link_is_not_written_through() {
    let tree = Tree::new();
    fs::hard_link(tree.path("closed/key"), tree.path("open/file")).unwrap();
    assert_eq!(tree.read("closed/key").unwrap(), "private");
    tree.write("open/file").unwrap();
    tree.assert_key_is_untouched();
}

#[test]
fn file_of_root_is_not_read_where_others_can_have_put_it() {
    let tree = Tree::new();
    fs::hard_link(tree.path("closed/key"), tree.path("open/file")).unwrap();
    // The file belongs to whoever runs the test, so the directory has to count as somebody else's.
    let mut pinned = PinnedPath::resolve(&tree.path("open/file")).unwrap();
    pinned.untrusted[0].1 = Access { owner: 4711, group: 4711, mode: Mode::RWXU };
    assert_refused(pinned.open(), "hard links");
    fs::remove_file(tree.path("closed/key")).unwrap();
    assert_refused(pinned.open(), "is closed to the users");
    tree.set_mode("open/file", 0o644);
    pinned.open().unwrap();
}

#[test]
fn owners_and_modes_decide_whom_a_file_is_open_to() {
    let access = |(owner, group, mode)| Access { owner, group, mode: Mode::from_raw_mode(mode) };
    let (app, other) = (4711, 4712);
    assert!(
        access((app, app, 0o500)).lets_others_replace(&[ROOT], true)
            && access((0, 0, 0o775)).lets_others_replace(&[ROOT], true)
    );
    assert!(
        access((app, app, 0o1777)).lets_others_replace(&[ROOT], true)
            && !access((0, app, 0o755)).lets_others_replace(&[ROOT], false)
    );
    for (directory, file, is_open) in [
        ((app, app, 0o755), (app, app, 0o600), true),
        ((app, app, 0o755), (0, app, 0o640), true),
        ((app, app, 0o755), (0, 0, 0o644), true),
        ((0, app, 0o775), (app, app, 0o600), true),
        ((0, app, 0o775), (0, app, 0o600), false),
        ((app, app, 0o755), (0, 0, 0o600), false),
        ((app, 0, 0o755), (0, 0, 0o640), false),
        ((app, app, 0o755), (other, app, 0o600), false),
        ((app, app, 0o755), (other, other, 0o640), false),
        ((0, 0, 0o1777), (0, 0, 0o600), false),
    ] {
        let (directory, file) = (access(directory), access(file));
        assert_eq!(file.has_owner_of(&directory) || file.is_shared_with(&directory), is_open, "{directory:?} {file:?}");
    }
}

#[test]
fn fifo_is_never_opened() {
    let tree = Tree::new();
    mknodat(CWD, tree.path("open/file"), FileType::Fifo, Mode::RWXU, 0).unwrap();
    assert_refused(tree.read("open/file"), "not a regular file");
    assert_refused(PinnedPath::resolve(&tree.path("open/file")).unwrap().sync(), "not a regular file");
    tree.write("open/file").unwrap();
    assert_eq!(tree.read("open/file").unwrap(), "new");
}

#[test]
fn links_that_appear_after_the_check_are_not_followed() {
    let tree = Tree::new();
    tree.directory("open/conf", 0o777);
    let pinned = PinnedPath::resolve(&tree.path("open/conf/key")).unwrap();
    fs::rename(tree.path("open/conf"), tree.path("open/moved")).unwrap();
    tree.link("open/conf", "closed");
    tree.link("open/moved/key", "closed/key");
    assert_refused(pinned.open(), "not a regular file");
    pinned.replace(b"new", 0o600, publish).unwrap();
    assert_eq!(tree.read("open/moved/key").unwrap(), "new");
    tree.assert_key_is_untouched();
}

#[test]
fn link_in_place_of_the_temporary_file_is_not_followed() {
    let tree = Tree::new();
    let exchange = |new: &File| {
        let temporary = fs::read_dir(tree.path("open"))?.next().unwrap()?.path();
        fs::remove_file(&temporary)?;
        symlink(tree.path("closed/key"), temporary)?;
        publish(new)
    };
    PinnedPath::resolve(&tree.path("open/file")).unwrap().replace(b"new", 0o600, exchange).unwrap();
    tree.assert_key_is_untouched();
}

#[test]
fn directory_that_keeps_changing_into_a_link_leads_nowhere_else() {
    let tree = Tree::new();
    tree.directory("open/conf", 0o777);
    tree.file("open/conf/key", "new", 0o644);
    tree.link("open/spare", "closed");
    let is_over = AtomicBool::new(false);
    let mut contents = Vec::new();
    std::thread::scope(|scope| {
        let exchanger = scope.spawn(|| {
            while !is_over.load(Ordering::Relaxed) {
                renameat_with(CWD, tree.path("open/conf"), CWD, tree.path("open/spare"), RenameFlags::EXCHANGE)
                    .unwrap();
            }
        });
        let mut refusals = 0;
        while (contents.len() < 20 || refusals < 20) && !exchanger.is_finished() {
            refusals += usize::from(tree.write("open/conf/key").is_err());
            contents.extend(tree.read("open/conf/key"));
        }
        is_over.store(true, Ordering::Relaxed);
    });
    assert!(contents.iter().all(|content| content == "new"));
    tree.assert_key_is_untouched();
}

#[test]
fn paths_for_other_programs_are_checked() {
    let tree = Tree::new();
    tree.link("open/link", "closed");
    tree.directory("open/share", 0o755);
    let passes = |check: PathCheck, name: &str| check.run(&tree.path(name)).is_ok();
    assert!(passes(PathCheck::Links, "open/share") && !passes(PathCheck::Links, "open/link"));
    assert!(passes(PathCheck::Parents, "open") && !passes(PathCheck::Parents, "open/share"));
    let own = PathCheck::OwnDirectory(0o700);
    assert!(["open", "open/new", "open/link/new/state"].iter().all(|name| !passes(own, name)));
    assert!(!tree.path("closed/new").exists() && !tree.path("open/new").exists());
    assert!(passes(own, "closed/state") && tree.path("closed/state").is_dir());
}

#[test]
fn what_is_held_stays_the_same() {
    let tree = Tree::new();
    let held = PinnedPath::create_parents(&tree.path("open/a/b")).unwrap().create_directory(0o755).unwrap();
    fs::rename(tree.path("open/a"), tree.path("open/moved")).unwrap();
    tree.link("open/a", "closed");
    assert_eq!(fs::canonicalize(held.path_for_child().unwrap()).unwrap(), tree.path("open/moved/b"));
    fs::hard_link(tree.path("closed/key"), tree.path("open/image")).unwrap();
    PinnedPath::resolve(&tree.path("open/image")).unwrap().hold_file().unwrap_err();
}
