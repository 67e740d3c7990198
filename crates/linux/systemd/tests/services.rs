//! Tests against the fake systemd, with real processes, in real cgroups where available.

use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::time::Duration;
use systemd::fake::FakeSystemd;
use systemd::{ActiveState, Systemd, UnitError};

/// Timeout for each test.
const DEADLINE: Duration = Duration::from_secs(30);

/// Runs a test with its own fake systemd.
fn with_systemd(test: impl AsyncFnOnce(&FakeSystemd, Systemd)) {
    let Some(_) = lab::program_or_skip("dbus-daemon") else { return };
    let fake = FakeSystemd::start();
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    runtime.block_on(async {
        let systemd = Systemd::connect_to(&fake.address).await.unwrap();
        tokio::time::timeout(DEADLINE, test(&fake, systemd)).await.expect("it takes too long");
    });
}

#[test]
fn start_and_stop_wait_for_completion() {
    with_systemd(async |fake, systemd| {
        fake.define("web.service", "sleep 1000");
        let service = systemd.service("web").await.unwrap();
        assert_eq!((service.name(), service.active_state().await), ("web.service", Ok(ActiveState::Inactive)));
        assert_eq!(service.main_pid().await, Ok(None));
        service.stop().await.expect("what does not run is stopped already");
        service.start().await.unwrap();
        assert_eq!(service.active_state().await, Ok(ActiveState::Active));
        let process = service.main_pid().await.unwrap().expect("it runs");
        assert!(Path::new(&format!("/proc/{process}")).exists());
        assert_eq!(systemd.service_of(process).await.unwrap().expect("it is its").name(), "web.service");
        assert!(systemd.service_of(std::process::id()).await.unwrap().is_none());
        service.start().await.expect("what runs is started already");
        assert_eq!(service.main_pid().await, Ok(Some(process)));
        service.stop().await.unwrap();
        assert_eq!(service.active_state().await, Ok(ActiveState::Inactive));
        assert!(!Path::new(&format!("/proc/{process}")).exists());
    });
}

#[test]
fn service_runs_in_expected_cgroup() {
    with_systemd(async |fake, systemd| {
        fake.define("web.service", "sleep 1000");
        let service = systemd.service("web").await.unwrap();
        let expected = service.expected_control_group().await.unwrap();
        service.start().await.unwrap();
        assert_eq!(service.control_group().await, Ok(Some(expected)));
    });
}

#[test]
fn killed_service_is_reported_as_failed() {
    with_systemd(async |fake, systemd| {
        fake.define("web.service", "sleep 1000");
        let service = systemd.service("web").await.unwrap();
        service.start().await.unwrap();
        let process = service.main_pid().await.unwrap().expect("it runs").cast_signed();
        let followed = service.clone();
        let dies = async move { followed.wait_for_state(|activity| !activity.is_running()).await };
        let kills = async {
            let process = rustix::process::Pid::from_raw(process).unwrap();
            rustix::process::kill_process(process, rustix::process::Signal::KILL).unwrap();
        };
        assert_eq!(tokio::join!(dies, kills).0, Ok(ActiveState::Failed));
        assert_eq!(service.result().await.as_deref(), Ok("signal"));
    });
}

#[test]
fn masked_and_unknown_services_are_rejected() {
    with_systemd(async |fake, systemd| {
        fake.mask("off.service");
        let refused = async |name| systemd.service(name).await.map(|service| service.name().to_owned());
        assert_eq!(refused("off").await, Err(UnitError::Masked("off.service".into())));
        assert_eq!(refused("none").await, Err(UnitError::Unknown("none.service".into())));
        assert!(matches!(refused("../x").await, Err(UnitError::Unknown(_))));
    });
}

#[test]
fn variables_reach_the_service_and_no_other_user() {
    with_systemd(async |fake, systemd| {
        let file = fake.root().join("written");
        fake.define("web.service", &format!("sh -c 'echo \"$GREETING\" >{}; exec sleep 1000'", file.display()));
        let service = systemd.service("web").await.unwrap();
        assert_eq!(service.set_variables("test", &[("GREETING".into(), "two words".into())]), Ok(true));
        let stored = fake.root().join("run/test/web.service");
        assert_eq!(std::fs::metadata(&stored).unwrap().mode() & 0o077, 0);
        systemd.reload().await.unwrap();
        service.start().await.unwrap();
        while std::fs::read_to_string(&file).unwrap_or_default() != "two words\n" {
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
        assert_eq!((service.set_variables("test", &[]), stored.exists()), (Ok(true), false));
    });
}

#[test]
fn a_bound_service_starts_only_by_permit() {
    with_systemd(async |fake, systemd| {
        fake.define("web.service", "sleep 1000");
        let service = systemd.service("web").await.unwrap();
        let (node, other) = (Path::new("/var/lib/quorate"), Path::new("/elsewhere"));
        assert_eq!(systemd.bind("web.service", node).await, Ok(true));
        assert_eq!(systemd.bind("web.service", node).await, Ok(false));
        assert_eq!((systemd.bound(node), systemd.bound(other)), (vec!["web.service".into()], Vec::new()));
        systemd.reload().await.unwrap();
        assert!(matches!(service.start().await, Err(UnitError::NotStarted { .. })));
        assert_eq!(service.active_state().await, Ok(ActiveState::Inactive));
        std::fs::create_dir_all(service.permit().parent().unwrap()).unwrap();
        std::fs::write(service.permit(), "").unwrap();
        service.start().await.unwrap();
        service.stop().await.unwrap();
        std::fs::remove_file(service.permit()).unwrap();
        let unbind = || systemd.unbind("web.service", node);
        assert_eq!((unbind(), unbind()), (Ok(true), Ok(false)));
        systemd.reload().await.unwrap();
        service.start().await.expect("it can be started again");
    });
}

#[tokio::test]
async fn connect_fails_at_once_without_systemd() {
    let directory = tempfile::TempDir::new().unwrap();
    let address = format!("unix:path={}/none", directory.path().display());
    let error = Systemd::connect_to(&address).await.unwrap_err();
    assert!(matches!(error, UnitError::NoSystemd(_)), "{error:?}");
    assert_eq!(error.code().number(), 50);
}
