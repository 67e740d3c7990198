//! The same program in C and in C++, linked to the library by each of its names.

use crate::fixture::{folder, group, socket};
use crate::services::programs::{LANGUAGES, compile, libraries};
use std::process::Command;

#[test]
fn programs_in_c_and_cpp_manage_the_cluster() {
    let libraries = libraries("programs");
    for language in LANGUAGES {
        let name = format!("Of {}", language.1);
        let mut run = Command::new(compile("manage.c", &libraries, language));
        run.env("LD_LIBRARY_PATH", &libraries).args([&folder().to_string(), &name]);
        let output = run.output().expect("it runs");
        assert!(output.status.success(), "{name}: {}", String::from_utf8_lossy(&output.stderr));
        // It prints the letters of others' names as bytes.
        let printed = String::from_utf8_lossy(&output.stdout);
        assert!(printed.lines().any(|line| line == format!("0 {name}")), "{printed}");
    }
}

#[test]
fn a_child_of_fork_has_a_connection_of_its_own() {
    let libraries = libraries("forks");
    let mut run = Command::new(compile("forks.c", &libraries, LANGUAGES[0]));
    let output = run.env("LD_LIBRARY_PATH", &libraries).arg(folder().to_string()).output().expect("it runs");
    assert_eq!(String::from_utf8_lossy(&output.stdout), "tested\n", "{}", String::from_utf8_lossy(&output.stderr));
}

/// What was saved there under the cluster's name says where it is.
#[test]
fn a_machine_that_is_no_node_finds_the_cluster_by_its_whole_name() {
    let libraries = libraries("names");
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

/// As it stands in the page.
#[test]
fn the_program_in_python_shows_the_groups() {
    let Some(python) = lab::program_or_skip("python3") else { return };
    let page = include_str!("../../../../docs/python.md");
    let program = page.split("```python\n").nth(1).and_then(|rest| rest.split("```").next()).expect("a program");
    let libraries = libraries("python");
    group("Of Python ß");
    let mut run = Command::new(python);
    run.env("LD_LIBRARY_PATH", &libraries).env("PYTHONIOENCODING", "utf-8");
    let output = run.args(["-c", program, &folder().to_string()]).output().expect("python3 is there");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let printed = String::from_utf8(output.stdout).expect("UTF-8");
    assert!(printed.lines().any(|line| line.starts_with("Of Python ß: Offline on n")), "{printed}");
}
