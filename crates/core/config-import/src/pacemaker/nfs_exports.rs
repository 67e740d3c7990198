//! Replaces an NFS server without `exportfs` resources by File Shares for the lines of `/etc/exports`.

use super::cib::pairs;
use super::context::Context;
use super::folding::FILE_SYSTEM;
use super::plan::{Plan, Resource};
use super::resources::{FILE_SHARE, share_properties};
use crate::Verdict::{Approximated, Refused};
use crate::files::read_text;
use crate::{Files, Report};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// The clients for each directory and list of options.
type Exports = BTreeMap<(String, String), Vec<String>>;

pub(super) fn add_shares(files: &dyn Files, cib: &Path, plan: &mut Plan, context: &mut Context) {
    let mut exports = None;
    for group in 0..plan.groups.len() {
        let mut members = plan.groups[group].resources.iter().copied();
        let Some(server) = members.find(|it| plan.resources[*it].serves_exports_file) else { continue };
        let element = plan.resources[server].element;
        let outcome = match exports.get_or_insert_with(|| read(files, cib)) {
            Ok(exports) => replace_server(server, group, exports, plan, context).map_err(str::to_owned),
            Err(error) => Err(error.clone()),
        };
        context.judge(element, outcome.map_or_else(|reason| (Refused, reason), |reason| (Approximated, reason.into())));
    }
}

fn replace_server(
    server: usize,
    group: usize,
    all: &Exports,
    plan: &mut Plan,
    context: &Context,
) -> Result<&'static str, &'static str> {
    // A folded mount has lost its type, but not its parameters.
    let members = plan.groups[group].resources.iter().map(|it| (*it, &plan.resources[*it]));
    let mounts = members.filter(|(_, it)| it.type_name.is_none() || it.has_type(FILE_SYSTEM));
    let (mounts, points): (Vec<usize>, Vec<&str>) =
        mounts.filter_map(|(index, it)| Some((index, pairs::get(&it.parameters, "directory")?))).unzip();
    if !context.spend(all.len() * (1 + points.len())) {
        return Err("it is too large");
    }
    let mut exports = all.clone();
    exports
        .retain(|(directory, _), _| points.is_empty() || points.iter().any(|it| Path::new(directory).starts_with(it)));
    let mut reason = "the exports on its file systems are imported; remove them from /etc/exports";
    if exports.is_empty() {
        exports.extend(points.iter().map(|point| ((point.to_string(), String::new()), Vec::new())));
        reason = "its /etc/exports is not here, so each file system gets a read-only share that cannot start until you \
            set Clients; or copy that file beside the CIB, and import again";
    }
    if exports.is_empty() {
        return Err("its exports are not in the CIB; copy /etc/exports beside it, and import again");
    }
    let providers: Vec<usize> = plan.dependencies.providers(server).chain(mounts).collect();
    for (index, ((directory, options), clients)) in exports.iter().enumerate() {
        let mut share =
            Resource { type_name: Some(FILE_SHARE.into()), ..Resource::new(plan.resources[server].element) };
        share.name = format!("{}-{}", share.name, index + 1);
        share.properties = plan.resources[server].properties.clone();
        share.properties.extend(share_properties(
            &share.name,
            directory,
            clients.iter().map(String::as_str),
            options.split(',').collect(),
        ));
        let share = plan.add_resource(group, share).first;
        plan.dependencies.connect(&share, &providers, context);
        plan.dependencies.connect(&[server], &share, context);
    }
    Ok(reason)
}

/// Reads the files beside the CIB, or else those of this machine.
fn read(files: &dyn Files, cib: &Path) -> Result<Exports, String> {
    let mut exports = Exports::new();
    for main in [cib.with_file_name("exports"), "/etc/exports".into()] {
        let directory = main.with_extension("d");
        let further = files.list(&directory).into_iter().flatten().filter(|name| name.ends_with(".exports"));
        let mut paths: Vec<PathBuf> =
            further.map(|name| directory.join(name)).chain([main]).filter(|it| files.is_file(it)).collect();
        paths.sort();
        for path in &paths {
            let text = read_text(files, path, &mut Report::default()).map_err(|error| error.to_string())?;
            parse(&text, &mut exports)
                .map_err(|word| format!("{} has an unmatched parenthesis in `{word}`", path.display()))?;
        }
        if !paths.is_empty() {
            break;
        }
    }
    Ok(exports)
}

/// Parses the format of exports(5). Fails with the malformed word.
fn parse(text: &str, exports: &mut Exports) -> Result<(), String> {
    for line in text.replace("\\\n", " ").lines().map(str::trim) {
        let (directory, rest) = match line.strip_prefix('"') {
            Some(quoted) => quoted.split_once('"').unwrap_or_default(),
            None => line.split_once([' ', '\t']).unwrap_or((line, "")),
        };
        let mut words: Vec<&str> = rest.split('#').next().unwrap_or_default().split_whitespace().collect();
        // A line without clients, and options without one, are for everybody.
        if words.iter().all(|word| word.starts_with('-')) {
            words.push("*");
        }
        let mut defaults = "";
        for word in words.into_iter().filter(|_| directory.starts_with('/')) {
            if let Some(options) = word.strip_prefix('-') {
                defaults = options;
                continue;
            }
            if word.contains('(') != word.ends_with(')') {
                return Err(word.into());
            }
            let (client, options) = word.trim_end_matches(')').split_once('(').unwrap_or((word, ""));
            let clients =
                exports.entry((directory.replace("\\040", " "), format!("{defaults},{options}"))).or_default();
            clients.push(if client.is_empty() { "*" } else { client }.to_owned());
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn space_within_options_is_an_error() {
        assert_eq!(parse("/srv a(rw, sync)", &mut Exports::new()), Err("a(rw,".into()));
    }

    #[test]
    fn access_stays_with_its_security_flavor() {
        let options = |text: &str| {
            format!("{:?}", share_properties("s", "/srv", ["*"].into_iter(), text.split(',').collect())[5])
        };
        assert!(options("sec=sys,ro,sec=krb5p,rw").contains("\"ro\""));
        assert!(!options("sec=sys,ro").contains("\"ro\""));
    }
}
