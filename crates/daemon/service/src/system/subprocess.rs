//! Prepares the programs that the service runs for users: alert commands, fence agents, node checks and hooks.

use super::open_files_limit::restore_for_child;
use os::{Program, trusted_program};
use std::process::Command;

/// The shell gets its command from the environment. In its arguments, `pgrep -f` and `ps` would find what they look for.
const SHELL: [&str; 3] = ["/bin/sh", "-c", r#"eval "unset _L; $_L""#];
const LINE_VARIABLE: &str = "_L";

/// Returns a program with the service's environment, but with the original limit on open files.
pub fn program(args: &[&str]) -> Program {
    let mut command = Command::new(args.first().copied().unwrap_or_default());
    command.args(args.iter().skip(1)).current_dir("/");
    Program::from(command).on_spawn(restore_for_child).trusting(trusted_program::files(args))
}

/// Like [`program`], at low priority.
pub fn niced(args: &[&str]) -> Program {
    program(&[&["nice", "-n", "10"], args].concat()).trusting(trusted_program::files(args))
}

/// Returns a shell command that runs as `user`, unless that is empty.
pub fn shell(line: &str, user: &str) -> Program {
    with_line(program(&shell_args(user)), line, user)
}

/// Like [`shell`], at low priority.
pub fn niced_shell(line: &str, user: &str) -> Program {
    with_line(niced(&shell_args(user)), line, user)
}

/// Whoever names the user has decided whose rights the command gets.
fn with_line(shell: Program, line: &str, user: &str) -> Program {
    let files = if user.is_empty() { trusted_program::files_of_line(line) } else { Vec::new() };
    shell.envs([(LINE_VARIABLE, line)]).trusting(files)
}

fn shell_args(user: &str) -> Vec<&str> {
    match user {
        "" => SHELL.to_vec(),
        user => [&["runuser", "-u", user, "--"][..], &SHELL].concat(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn command_is_not_in_the_arguments_of_its_shell() {
        shell("! grep -q shop.jar /proc/$$/cmdline && ! env | grep -q shop.jar", "").run().await.unwrap();
    }

    #[test]
    fn command_switches_user_only_if_one_is_set() {
        assert_eq!(shell_args("")[0], "/bin/sh");
        assert_eq!(shell_args("nobody")[..5], ["runuser", "-u", "nobody", "--", "/bin/sh"]);
    }

    #[tokio::test]
    async fn program_receives_environment_and_input() {
        let line = r#"test "$TEXT" = "it's Größe" && test "$(cat)" = input && test "$(nice)" -ge 10"#;
        niced_shell(line, "").envs([("TEXT", "it's Größe")]).input("input").run().await.unwrap();
    }
}
