//! Implements `quorate db`.

use super::{Session, db_batch};
use crate::args::db::DbCommand as Arguments;
use crate::exit_status::Failure;
use crate::input::property_value;
use crate::outcome::Outcome;
use crate::render;
use crate::view::{KeyView, TreeView, ValueView};
use client::BatchStep;
use model::Value;

pub(super) async fn run(session: &Session<'_>, command: Arguments) -> Result<Outcome, Failure> {
    let client = &session.client;
    match command {
        Arguments::Get { path, name: Some(name) } => {
            let value = session.client.value(&path, &name).await?;
            let view = ValueView::new(name, &value);
            Ok(Outcome::new(view, |view, _| render::value_page(view)))
        }
        Arguments::Get { path, name: None } | Arguments::List { path } => {
            let view = key_view(session.client.key(&path).await?);
            Ok(Outcome::page(view, render::key_page))
        }
        Arguments::Set { path, name, value, value_type } => {
            let (Some(name), Some(value)) = (name, value) else {
                return session
                    .apply_change(client.create_key(&path), format!("The key {} exists", display_path(&path)))
                    .await;
            };
            let value = property_value::parse(&name, value_type.syntax(), &value)?;
            let sentence = format!("Set {name} of {}", display_path(&path));
            session.apply_change(client.batch("", set_value_steps(path, name, value)), sentence).await
        }
        Arguments::Delete { path, name: Some(name), .. } => {
            let sentence = format!("Deleted {name} from {}", display_path(&path));
            session.apply_change(client.delete_value(&path, &name), sentence).await
        }
        Arguments::Delete { path, name: None, tree } => {
            let sentence = format!("Deleted key {}", display_path(&path));
            session.apply_change(client.delete_key(&path, tree), sentence).await
        }
        Arguments::Tree { path, depth } => {
            let name = if path.is_empty() { "Cluster".to_owned() } else { path.clone() };
            let depth = u32::try_from(depth).unwrap_or(u32::MAX);
            let view = tree(name, session.client.key_tree(&path, depth).await?);
            Ok(Outcome::page(view, render::tree_page))
        }
        Arguments::Batch { file, root } => {
            let steps = db_batch::read(&file)?;
            let sentence = format!("Applied {} steps", steps.len());
            session.apply_change(client.batch(&root, steps), sentence).await
        }
    }
}

/// Returns a batch that creates any missing keys and sets the value.
fn set_value_steps(path: String, name: String, value: Value) -> Vec<BatchStep> {
    let set = BatchStep::SetValue { name, value };
    if path.is_empty() { vec![set] } else { vec![BatchStep::CreateKey { path }, set] }
}

/// Masks the passwords among private properties. Only `db get KEY NAME`, which asks for one, prints it.
fn listed_values(key: &client::Key) -> Vec<ValueView> {
    let has_properties = key.path.trim_end_matches('\\').to_ascii_lowercase().ends_with("parameters");
    let shown = |name, value: &Value| if has_properties { model::secret::masked(name, value) } else { value.clone() };
    key.values.iter().map(|(name, value)| ValueView::new(name.clone(), &shown(name, value))).collect()
}

fn key_view(key: client::Key) -> KeyView {
    KeyView {
        values: listed_values(&key),
        path: key.path,
        keys: key.keys,
        last_write: key.last_write,
        own_security: key.security.is_some(),
    }
}

/// Builds a tree from keys in pre-order. A key's depth is the number of components in its path.
fn tree(name: String, keys: Vec<client::Key>) -> TreeView {
    let root_depth = keys.first().map_or(0, |key| path_depth(&key.path));
    let mut open = vec![TreeView { name, values: Vec::new(), keys: Vec::new() }];
    for key in keys {
        let depth = path_depth(&key.path) - root_depth;
        close_below(&mut open, depth);
        let values = listed_values(&key);
        if depth == 0 {
            open[0].values = values;
        } else {
            let name = key.path.rsplit('\\').next().unwrap_or_default().to_owned();
            open.push(TreeView { name, values, keys: Vec::new() });
        }
    }
    close_below(&mut open, 1);
    open.swap_remove(0)
}

/// Attaches the open keys at `depth` and below to their parents.
fn close_below(open: &mut Vec<TreeView>, depth: usize) {
    while open.len() > depth.max(1) {
        let Some(done) = open.pop() else { return };
        if let Some(parent) = open.last_mut() {
            parent.keys.push(done);
        }
    }
}

fn path_depth(path: &str) -> usize {
    path.split('\\').filter(|name| !name.is_empty()).count()
}

fn display_path(path: &str) -> &str {
    if path.is_empty() { "the root" } else { path }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tree_is_built_from_keys_in_preorder() {
        let key = |path: &str| client::Key {
            path: path.to_owned(),
            keys: Vec::new(),
            values: vec![("v".to_owned(), Value::Sz(path.to_owned()))],
            last_write: String::new(),
            security: None,
            effective_security: Default::default(),
        };
        fn lines(view: &TreeView, above: &str, into: &mut Vec<String>) {
            let name = format!("{above}/{}", view.name);
            into.push(format!("{name}={}", view.values[0].value.as_str().expect("text")));
            view.keys.iter().for_each(|below| lines(below, &name, into));
        }
        let of = |paths: &[&str]| {
            let mut all = Vec::new();
            lines(&tree("top".into(), paths.iter().map(|path| key(path)).collect()), "", &mut all);
            all.join(" ")
        };
        assert_eq!(of(&["", "a", r"a\b", r"a\b\c", "d"]), r"/top= /top/a=a /top/a/b=a\b /top/a/b/c=a\b\c /top/d=d");
        assert_eq!(of(&[r"x\y", r"x\y\z", r"x\y\zz"]), r"/top=x\y /top/z=x\y\z /top/zz=x\y\zz");
        assert_eq!(of(&["alone"]), "/top=alone");
    }
}
