//! Recognizes the variables of template engines and installation scripts in files that were never filled in.

/// Delimiters around any expression: Jinja and Go, ERB, the shell.
const EXPRESSIONS: [(&str, &str); 6] =
    [("{{", "}}"), ("{%", "%}"), ("{#", "#}"), ("<%", "%>"), ("${", "}"), ("$(", ")")];

/// Delimiters that mark a variable only around a name, since they have other uses too.
const MARKS: [(&str, &str); 5] = [("<", ">"), ("%", "%"), ("@", "@"), ("__", "__"), ("{", "}")];

/// Returns the delimited expression with which `text` starts. It may contain spaces and braces.
pub(crate) fn leading_expression(text: &str) -> Option<&str> {
    EXPRESSIONS.iter().find_map(|(open, close)| {
        let inner = text.strip_prefix(open)?.find(close)?;
        Some(&text[..open.len() + inner + close.len()])
    })
}

fn leading_variable(text: &str) -> Option<&str> {
    let is_name = |c: char| c.is_alphanumeric() || c == '_';
    if let Some(rest) = text.strip_prefix('$') {
        let after = rest.trim_start_matches(is_name);
        return (after.len() < rest.len()).then(|| &text[..text.len() - after.len()]);
    }
    MARKS.iter().find_map(|(open, close)| {
        let (name, after) = text.strip_prefix(open)?.split_once(close)?;
        let is_variable = name.len() > 2 && name.chars().all(|c| is_name(c) || c == '-');
        is_variable.then(|| &text[..text.len() - after.len()])
    })
}

/// Returns the placeholders in `text`.
pub(crate) fn find(mut text: &str) -> Vec<&str> {
    let mut found = Vec::new();
    while let Some(first) = text.chars().next() {
        let placeholder = leading_expression(text).or_else(|| leading_variable(text));
        found.extend(placeholder.filter(|it| !found.contains(it)));
        text = &text[placeholder.map_or(first.len_utf8(), str::len)..];
    }
    found
}

/// Returns the placeholders in a command line, without what is more likely meant for the shell, awk, curl or docker.
pub(crate) fn find_in_command(command: &str) -> Vec<&str> {
    let mut found = find(command);
    found.retain(|placeholder| match placeholder.strip_prefix('$') {
        Some(name) => {
            let name = name.trim_matches(['{', '}']);
            let is_set = ["HOME", "HOSTNAME", "NF", "PATH"].contains(&name)
                || [format!("{name}="), format!("for {name} ")].iter().any(|it| command.contains(it));
            name.starts_with(|c: char| c.is_alphabetic() || c == '_') && !is_set
        }
        None if placeholder.starts_with("{{") => {
            let is_format = ["inspect ", "--format"].iter().any(|it| command.contains(it));
            !(is_format && placeholder.contains('.'))
        }
        None => !placeholder.starts_with('{') || placeholder.starts_with("{%"),
    });
    found
}
