//! Tests of the command line that need no cluster: exit statuses, help, completions and man pages.

use crate::support::{quorate, run, stderr, stdout};
use serde_json::Value as Json;

#[test]
fn usage_error_exits_with_2() {
    for line in [
        &["group", "show"][..],
        &["grop"],
        &["dev", "--nodes", "6"],
        &["group", "list", "-o", "xml"],
        &["--timeout", "x", "status"],
    ] {
        let output = run(line);
        assert_eq!(output.status.code(), Some(2), "{line:?}");
        let text = stderr(&output);
        assert!(text.starts_with("error: ") && text.contains("87 ERROR_INVALID_PARAMETER"), "{text}");
        assert!(text.contains("\nnext:  quorate"), "{text}");
        assert!(output.stdout.is_empty());
    }
}

#[test]
fn usage_error_in_json_is_an_object() {
    let output = run(&["group", "show", "-o", "json"]);
    assert_eq!(output.status.code(), Some(2));
    let error: Json = serde_json::from_str(&stderr(&output)).unwrap();
    assert_eq!(error["code"], 87);
    assert_eq!(error["next"], "quorate group show --help");
}

#[test]
fn no_arguments_prints_help() {
    let output = run(&[]);
    assert_eq!(output.status.code(), Some(2));
    assert!(stderr(&output).contains("Usage: quorate"));
}

#[test]
fn unreachable_cluster_exits_with_3_and_names_socket() {
    let dir = tempfile::tempdir().unwrap();
    let socket = dir.path().join("none.sock");
    let socket = socket.to_str().unwrap();
    for command in [&["node", "list"][..], &["status"], &["events"], &["group", "move", "Web"]] {
        let output = run(&[&["--cluster", socket], command].concat());
        assert_eq!(output.status.code(), Some(3), "{command:?}: {}", stderr(&output));
        let text = stderr(&output);
        assert!(text.contains(socket) && text.contains("1722 RPC_S_SERVER_UNAVAILABLE"), "{text}");

        let output = quorate().env("QUORATE_CLUSTER", socket).args(["-o", "json"]).args(command).output().unwrap();
        assert_eq!(output.status.code(), Some(3));
        let error: Json = serde_json::from_str(&stderr(&output)).unwrap();
        assert_eq!((error["code"].as_u64(), error["name"].as_str()), (Some(1722), Some("RPC_S_SERVER_UNAVAILABLE")));
        assert!(error["message"].as_str().unwrap().contains(socket));
        assert_eq!(error["next"], "systemctl start quorate");
    }
}

#[test]
fn missing_cluster_suggests_quorate_dev() {
    let home = tempfile::tempdir().unwrap();
    let output = quorate().env("XDG_STATE_HOME", home.path()).args(["node", "list"]).output().unwrap();
    if output.status.success() {
        return lab::skip("run it on a machine that has no cluster");
    }
    assert_eq!(output.status.code(), Some(3));
    assert!(stderr(&output).contains("\nnext:  quorate dev"), "{}", stderr(&output));
}

/// Returns every command and subcommand, discovered by walking the `--help` output.
fn commands() -> Vec<Vec<String>> {
    let mut found: Vec<Vec<String>> = vec![Vec::new()];
    let mut next = 0;
    while next < found.len() {
        let command = found[next].clone();
        next += 1;
        let args: Vec<&str> = command.iter().map(String::as_str).collect();
        let help = stdout(&run(&[&args[..], &["--help"]].concat()));
        let below = help.lines().skip_while(|line| *line != "Commands:").skip(1).take_while(|line| !line.is_empty());
        // Continuation lines of a long description are indented further.
        let names = below.filter_map(|line| line.strip_prefix("  ")?.split(' ').next());
        for name in names.filter(|name| !["", "help"].contains(name)) {
            found.push([&command[..], &[name.to_owned()]].concat());
        }
    }
    found
}

#[test]
fn help_fits_100_columns() {
    let commands = commands();
    assert!(commands.len() > 60, "only {} commands were found", commands.len());
    for command in commands {
        for form in ["-h", "--help"] {
            let args: Vec<&str> = command.iter().map(String::as_str).collect();
            let help = stdout(&run(&[&args[..], &[form]].concat()));
            assert!(help.contains("Usage: quorate"), "{command:?} {form}: {help}");
            for line in help.lines() {
                assert!(line.chars().count() <= 100, "{command:?} {form}: {} columns: {line}", line.chars().count());
            }
        }
    }
}

#[test]
fn set_help_lists_properties() {
    for (noun, property) in [
        ("cluster", "SameSubnetDelay"),
        ("node", "NodeWeight"),
        ("group", "FailoverThreshold"),
        ("resource", "RestartAction"),
        ("resource-type", "LooksAlivePollInterval"),
    ] {
        let help = stdout(&run(&[noun, "set", "--help"]));
        assert!(help.contains(property), "{noun}: {help}");
    }
    let help = stdout(&run(&["resource", "set", "--help"]));
    assert!(help.contains("type Generic Application") && help.contains("CommandLine"), "{help}");
}

#[test]
fn completions_offer_commands_and_properties() {
    for shell in ["bash", "zsh", "fish", "elvish", "powershell"] {
        let output = run(&["completions", shell]);
        assert!(output.status.success());
        assert!(stdout(&output).contains("QUORATE_COMPLETE"), "{shell}");
    }
    // Request completions as the bash script does, without a cluster to supply object names.
    let complete = |args: &[&str]| {
        let mut command = quorate();
        command.env("QUORATE_COMPLETE", "bash").env("QUORATE_CLUSTER", "/nowhere").args(["--", "quorate"]).args(args);
        command.env("_CLAP_COMPLETE_INDEX", args.len().to_string()).env("_CLAP_COMPLETE_COMP_TYPE", "9");
        stdout(&command.output().unwrap())
    };
    assert!(complete(&["resource-t"]).contains("resource-type"));
    assert!(complete(&["group", "set", "Web", "Prior"]).contains("Priority="));
    assert!(complete(&["resource", "set", "app", "Comm"]).contains("CommandLine="));
    assert_eq!(complete(&["group", "move", "W"]), "");
}

#[test]
fn man_pages_cover_public_commands_only() {
    let dir = tempfile::tempdir().unwrap();
    let into = dir.path().join("man1");
    assert!(run(&["man", "--dir", into.to_str().unwrap()]).status.success());
    for page in ["quorate.1", "quorate-group.1", "quorate-group-move.1", "quorate-dev.1"] {
        let text = std::fs::read_to_string(into.join(page)).unwrap();
        assert!(text.contains(".SH NAME"), "{page}");
    }
    assert!(!into.join("quorate-demo-web.1").exists());
}

#[test]
fn dev_refuses_directory_too_long_for_sockets() {
    let dir = tempfile::tempdir().unwrap();
    let long = dir.path().join("x".repeat(100));
    let output = run(&["dev", "--dir", long.to_str().unwrap(), "-o", "json"]);
    assert_eq!(output.status.code(), Some(1), "{}", stderr(&output));
    let error: Json = serde_json::from_str(stderr(&output).lines().last().unwrap()).unwrap();
    assert!(error["message"].as_str().unwrap().contains("107"), "{error}");
    assert!(error["next"].as_str().unwrap().contains("--dir"));
}

#[test]
fn dev_reports_port_in_use() {
    let dir = tempfile::tempdir().unwrap();
    let occupied = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let port = occupied.local_addr().unwrap().port().to_string();
    let output = run(&["dev", "--dir", dir.path().to_str().unwrap(), "--base-port", &port]);
    assert_eq!(output.status.code(), Some(1));
    assert!(stderr(&output).contains(&port), "{}", stderr(&output));
}
