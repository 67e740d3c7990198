//! Gives the servers of the roles for MariaDB and Redis their first data and their settings, and the agents for SQL
//! Server their login. The agents do all the rest.

use super::parameter;
use crate::context::process::ProcessCommand;
use crate::exec::short_command;
use crate::ocf::clone_environment::call_at_start;
use crate::{Context, Failure};
use model::Win32Code;
use replication::promotable::Method;
use resource_schema::ocf::{SERVER_CONFIG, SERVER_DIRECTORY, SERVER_LOGIN, SERVER_PASSWORD};
use std::path::Path;
use std::time::Duration;

const TIMEOUT: Duration = Duration::from_secs(120);
const SPARE_PORT_OFFSET: u16 = 10_000;
const CREDENTIALS_PARAMETER: &str = "monitoring_credentials_file";
const OPTIONS_PARAMETER: &str = "additional_parameters";
/// A commit waits for a standby for ten years, because the server cannot be told never to give up. The agent means to
/// pass `--log-slave-updates`, but loses it on the way.
const MARIADB_OPTIONS: &str = "--read-only --log-bin=binlog --relay-log=relay --binlog-format=ROW --sync-binlog=1 \
    --log-slave-updates --rpl-semi-sync-master-timeout=315360000000 --rpl-semi-sync-slave-kill-conn-timeout=1 \
    --slave-net-timeout=10 --extra-max-connections=10 --skip-name-resolve --bind-address='*'";
/// With these, the recovery from a crash drops the last commits, which a successor may lack. Without a successor it must
/// not: a client may have been told of them, and the standbys may have crashed too.
const REJOIN_OPTIONS: &str = "--init-rpl-role=SLAVE --rpl-semi-sync-slave-enabled";

/// Root only makes the directory. The server's user does the rest, because it can replace what is in there.
const CREATE: &str = r#"
[ -e "$DATA" ] || [ "$MAY_CREATE" = false ] || { mkdir -m 700 -- "$DATA"; chown -h -- "$OWNER:" "$DATA"; }
exec setpriv --reuid "$OWNER" --regid "$(id -g -- "$OWNER")" --init-groups sh -ec '
    if [ -d "$DATA" ] && cd "$DATA" && [ ! -e .incomplete ] && [ -n "$(ls -A -I lost+found)" ]; then exit; fi
    [ "$MAY_CREATE" = true ] || { echo "$DATA has no data, and no primary runs that could replace it" >&2; exit 1; }
    touch .incomplete; find . -mindepth 1 -maxdepth 1 ! -name .incomplete ! -name lost+found -exec rm -r {} +
    eval "$FILL"; mv .incomplete .quorate; sync -f .'"#;
const FILL_MARIADB: &str =
    r#"mariadb-install-db --no-defaults --datadir="$DATA" --skip-test-db --skip-name-resolve >&2"#;
const WRITE_FILE: &str = r#"umask 027; printenv TEXT >"$FILE.new"; chgrp -- "$(id -g -- "$READER")" "$FILE.new"
mv -- "$FILE.new" "$FILE""#;

pub(super) fn is_managed(context: &Context, method: Method) -> bool {
    Method::of_agent(&context.start.type_name) == method && !context.start.text(SERVER_DIRECTORY).is_empty()
}

/// The user's options come last, and so win.
pub(in crate::ocf) fn add_server_options(context: &Context, parameters: &mut Vec<(String, String)>) {
    if is_managed(context, Method::SemiSynchronous) {
        let (own, me) = (parameter(context, OPTIONS_PARAMETER, ""), context.node.id.0);
        let (port, accounts) = (parameter(context, "replication_port", "3306"), accounts_file(context));
        let has_successor = call_at_start(context).is_some_and(|call| call.last_primary.is_some_and(|node| node != me));
        let rejoin = if has_successor { REJOIN_OPTIONS } else { "" };
        let spare_port = spare_port(context);
        let options = format!("--server-id={me} --port={port} --extra-port={spare_port} --init-file={accounts}");
        let replaced = [
            (OPTIONS_PARAMETER, format!("{options} {MARIADB_OPTIONS} {rejoin} {own}")),
            ("datadir", context.start.text(SERVER_DIRECTORY).into()),
            ("client_binary", mariadb_client(context).join(" ")),
            ("test_user", parameter(context, "replication_user", "")),
            ("test_passwd", parameter(context, "replication_passwd", "")),
        ];
        parameters.retain(|(name, _)| replaced.iter().all(|(other, _)| name != other));
        parameters.extend(replaced.map(|(name, value)| (name.into(), value)));
    }
}

/// Returns the client program and its first arguments. They lead to connections that clients cannot use up, because a
/// busy server would otherwise fail the agent's `monitor`.
pub(super) fn mariadb_client(context: &Context) -> Vec<String> {
    let mut words = vec![parameter(context, "client_binary", "mysql"), "--no-defaults".into()];
    if is_managed(context, Method::SemiSynchronous) {
        words.extend(["--protocol=tcp".into(), "--host=127.0.0.1".into(), format!("--port={}", spare_port(context))]);
    }
    words
}

fn spare_port(context: &Context) -> u16 {
    let port: u16 = parameter(context, "replication_port", "").parse().unwrap_or(3306);
    port.checked_add(SPARE_PORT_OFFSET).unwrap_or_else(|| port - SPARE_PORT_OFFSET)
}

pub(in crate::ocf) async fn prepare(context: &Context) -> Result<(), Failure> {
    if is_managed(context, Method::SemiSynchronous) {
        let user = parameter(context, "user", "mysql");
        create_data(context, &user, FILL_MARIADB).await?;
        write_file(context, &accounts_file(context), &user, &mariadb_accounts(context)).await?;
    }
    if is_managed(context, Method::Resynchronizing) {
        let user = parameter(context, "user", "redis");
        // The agent takes the rest of the line for the password, so that cannot be quoted.
        if context.start.text(SERVER_PASSWORD).contains(|c: char| c.is_whitespace() || "\"'".contains(c)) {
            let message = "the agent for Redis cannot use a password with spaces or quotes";
            return Err(Failure::new(Win32Code::ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR, message));
        }
        create_data(context, &user, "").await?;
        write_file(context, &file_in_run(context, "config")?, &user, &redis_config(context)).await?;
    }
    match [SERVER_LOGIN, SERVER_PASSWORD].map(|name| context.start.text(name)) {
        ["", _] => Ok(()),
        login => write_file(context, &file_in_run(context, CREDENTIALS_PARAMETER)?, "root", &login.join("\n")).await,
    }
}

/// Removes the files of [`prepare`] that have a password.
pub(in crate::ocf) fn remove_files(context: &Context) {
    let files = [
        is_managed(context, Method::SemiSynchronous).then(|| Ok(accounts_file(context))),
        is_managed(context, Method::Resynchronizing).then(|| file_in_run(context, "config")),
        (!context.start.text(SERVER_LOGIN).is_empty()).then(|| file_in_run(context, CREDENTIALS_PARAMETER)),
    ];
    for file in files.into_iter().flatten().flatten() {
        // It is missing if `prepare` failed early.
        drop(std::fs::remove_file(file));
    }
}

/// Empty data is created only for a new role, or beside a primary. Otherwise a missing disk would become the database.
async fn create_data(context: &Context, owner: &str, fill: &str) -> Result<(), Failure> {
    let may_create = call_at_start(context).is_some_and(|call| call.term == 0 || call.step.lists.promoted.is_some());
    let (may_create, data) = (may_create.to_string(), context.start.text(SERVER_DIRECTORY));
    let variables = [("DATA", data), ("OWNER", owner), ("MAY_CREATE", &may_create), ("FILL", fill)];
    run_script(context, CREATE, &variables).await
}

/// Returns the file that a parameter names. In `/run` itself, no user can put a link in its place, and no file of the
/// administrator is replaced for good.
fn file_in_run(context: &Context, name: &str) -> Result<String, Failure> {
    let file = parameter(context, name, "");
    if Path::new(&file).parent() != Some(Path::new("/run")) {
        let message = format!("the cluster writes the file `{name}`, which therefore has to be directly in /run");
        return Err(Failure::new(Win32Code::ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR, message));
    }
    Ok(file)
}

fn accounts_file(context: &Context) -> String {
    format!("/run/mariadb-{}.sql", context.start.resource)
}

async fn write_file(context: &Context, file: &str, reader: &str, text: &str) -> Result<(), Failure> {
    run_script(context, WRITE_FILE, &[("FILE", file), ("READER", reader), ("TEXT", text)]).await
}

async fn run_script(context: &Context, script: &str, variables: &[(&str, &str)]) -> Result<(), Failure> {
    let mut command = ProcessCommand::new("/bin/sh", ["-ec", script]);
    command.environment.extend(variables.iter().map(|&(name, value)| (name.into(), value.into())));
    short_command::run(context, command, TIMEOUT).await.map(drop).map_err(|error| Failure::failed(error.to_string()))
}

/// Other machines may only read the log with this account. The agent uses it on its own node. Each start
/// sets it, so that the secret can change.
fn mariadb_accounts(context: &Context) -> String {
    let quoted = |name| {
        format!("'{}'", parameter(context, name, "").replace('\\', "\\\\").replace('\'', "''").replace('\n', "\\n"))
    };
    let (user, password) = (quoted("replication_user"), quoted("replication_passwd"));
    format!(
        "SET sql_log_bin = 0, sql_mode = '';
        GRANT REPLICATION SLAVE ON *.* TO {user}@'%' IDENTIFIED BY {password};
        GRANT ALL ON *.* TO {user}@'127.0.0.1' IDENTIFIED BY {password};"
    )
}

/// A server starts as a standby of nobody, so that no other standby copies its old data.
fn redis_config(context: &Context) -> String {
    let quoted = |text: &str| format!("\"{}\"", text.escape_default());
    let [directory, included, password] =
        [SERVER_DIRECTORY, SERVER_CONFIG, SERVER_PASSWORD].map(|it| context.start.text(it));
    let mut lines = vec!["appendonly yes\nsyslog-enabled yes\nrepl-diskless-sync-delay 0".to_owned()];
    lines.extend((!included.is_empty()).then(|| format!("include {}", quoted(included))));
    let port = parameter(context, "port", "6379");
    lines.push(format!(
        "bind * -::*\nport {}\ndir {}\nreplicaof no-such-master 6379",
        quoted(&port),
        quoted(directory)
    ));
    lines.extend((!password.is_empty()).then(|| format!("masterauth {password}\nrequirepass {password}")));
    lines.join("\n")
}
