//! Runs Playwright scripts that drive a web page in Chromium.

use crate::programs::{Skip, find};
use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{Command, Stdio};

/// Runs a Node.js script to completion. Each line of its output is printed and passed to `on_line`, so the script can
/// ask the test to do something. Skips if a required program is missing.
///
/// # Panics
///
/// If the script fails.
pub fn run_script(path: &Path, variables: &[(&str, &str)], mut on_line: impl FnMut(&str)) {
    let dir = path.parent().and_then(Path::parent).expect("a script is in a folder of the page");
    let Some(chromium) = crate::or_skip(find_chromium(dir)) else { return };
    let mut command = Command::new("node");
    command.arg(path).envs(variables.iter().copied()).env("CHROMIUM", chromium).stdout(Stdio::piped());
    let mut child = command.spawn().expect("node runs");
    for line in BufReader::new(child.stdout.take().expect("piped")).lines().map_while(Result::ok) {
        println!("{line}");
        on_line(&line);
    }
    let status = child.wait().expect("it is our child");
    assert!(status.success(), "{}: {status}", path.display());
}

/// Checks that Node.js and Playwright are installed, and returns the path of Chromium.
fn find_chromium(dir: &Path) -> Result<std::path::PathBuf, Skip> {
    find("node")?;
    if !dir.join("node_modules/playwright-core").exists() {
        return Err(Skip(format!("Playwright is missing: npm ci --prefix {}", dir.display())));
    }
    find("chromium")
}
