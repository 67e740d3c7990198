//! Runs client programs in C, C++ and Python against the shared library, which is linked under its different names.

use crate::fixture::{cluster_dir, group, socket};
use crate::services::programs::{LANGUAGES, compile, library_dir};
use std::process::Command;

#[test]
fn c_and_cpp_programs_manage_the_cluster() {
    let libraries = library_dir("programs");
    for language in LANGUAGES {
        let name = format!("Of {}", language.1);
        let mut run = Command::new(compile("manage.c", &libraries, language));
        run.env("LD_LIBRARY_PATH", &libraries).args([&cluster_dir().to_string(), &name]);
        let output = run.output().expect("it runs");
        assert!(output.status.success(), "{name}: {}", String::from_utf8_lossy(&output.stderr));
        // The program prints non-ASCII names from other tests as raw bytes, so the output may not be UTF-8.
        let stdout = String::from_utf8_lossy(&output.stdout);
        assert!(stdout.lines().any(|line| line == format!("0 {name}")), "{stdout}");
    }
}

#[test]
fn forked_child_gets_its_own_connection() {
    let libraries = library_dir("forks");
    let mut run = Command::new(compile("forks.c", &libraries, LANGUAGES[0]));
    let output = run.env("LD_LIBRARY_PATH", &libraries).arg(cluster_dir().to_string()).output().expect("it runs");
    assert_eq!(String::from_utf8_lossy(&output.stdout), "tested\n", "{}", String::from_utf8_lossy(&output.stderr));
}

/// A file in the user's configuration directory maps the cluster's name to its address.
#[test]
fn non_member_finds_cluster_by_name_or_fqdn() {
    let libraries = library_dir("names");
    let program = compile("forks.c", &libraries, LANGUAGES[0]);
    let clusters = libraries.join(".config/quorate/clusters");
    std::fs::create_dir_all(&clusters).expect("the folder can be made");
    std::fs::write(clusters.join("tested"), socket(1).to_string()).expect("the file can be written");
    for name in ["Tested.example.invalid", "tested"] {
        let mut run = Command::new(&program);
        run.env("LD_LIBRARY_PATH", &libraries).env("HOME", &libraries).arg(name);
        for variable in ["XDG_CONFIG_HOME", "XDG_STATE_HOME", "QUORATE_CLUSTER", "QUORATE_SOCKET"] {
            run.env_remove(variable);
        }
        let output = run.output().expect("it runs");
        assert_eq!(String::from_utf8_lossy(&output.stdout), "tested\n", "{}", String::from_utf8_lossy(&output.stderr));
    }
}

/// Runs the example from `docs/python.md` verbatim.
#[test]
fn the_program_in_python_lists_groups() {
    let Some(python) = lab::program_or_skip("python3") else { return };
    let page = include_str!("../../../../../docs/python.md");
    let program = page.split("```python\n").nth(1).and_then(|rest| rest.split("```").next()).expect("a program");
    let libraries = library_dir("python");
    group("Of Python ß");
    let mut run = Command::new(python);
    run.env("LD_LIBRARY_PATH", &libraries).env("PYTHONIOENCODING", "utf-8");
    let output = run.args(["-c", program, &cluster_dir().to_string()]).output().expect("python3 is there");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let stdout = String::from_utf8(output.stdout).expect("UTF-8");
    assert!(stdout.lines().any(|line| line.starts_with("Of Python ß: Offline on n")), "{stdout}");
}
