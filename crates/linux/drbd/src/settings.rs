//! Reads from the output of DRBD's tools whether a resource is configured so that the cluster can protect its writes.

/// Returns a required setting that is missing from the output of `drbdsetup show`, which omits defaults.
pub fn missing_setting(settings: &str) -> Option<&'static str> {
    let value = |name: &str| {
        let mut words = settings.split([' ', '\t', '\n', ';']).filter(|word| !word.is_empty());
        words.find(|word| *word == name).and_then(|_| words.next())
    };
    if value("fencing") != Some("resource-and-stonith") {
        return Some("fencing resource-and-stonith");
    }
    if value("allow-two-primaries").is_some_and(|allowed| allowed != "no") {
        return Some("allow-two-primaries no");
    }
    value("protocol").is_some_and(|protocol| protocol != "C").then_some("protocol C")
}

/// Returns the number of hosts in the output of `drbdadm dump`. A stacked resource stands for the two below it.
pub fn replica_count(dump: &str) -> usize {
    let hosts = |line: &str| match line.split_whitespace().next() {
        Some("on" | "floating") => 1,
        Some("stacked-on-top-of") => 2,
        _ => 0,
    };
    dump.lines().map(hosts).sum()
}

/// Returns whether `drbdadm --dry-run fence-peer` shows a handler that runs `quorate drbd fence-peer` for this resource,
/// and passes its exit status on. With any other, DRBD would continue alone without the cluster's record of it.
pub fn is_own_handler(dry_run: &str, resource: &str) -> bool {
    let is_own = |command: &str| {
        let command = command.replace(['\\', '"', '\''], "").replace("2>&1", "");
        let words: Vec<&str> = command.split_whitespace().collect();
        let Some(program) = words.iter().position(|word| word.rsplit('/').next() == Some("quorate")) else {
            return false;
        };
        let Some(verb) = words[program..].windows(2).position(|pair| pair == ["drbd", "fence-peer"]) else {
            return false;
        };
        let only_prepares = |word: &&str| word.contains('=') || ["env", "exec"].contains(word);
        let names_another = |word: &&str| !word.starts_with(['-', '$']) && !word.contains('>') && *word != resource;
        words[..program].iter().all(only_prepares)
            && !words.get(program + verb + 2).is_some_and(names_another)
            && !command.contains([';', '|', '&'])
    };
    let mut handlers = dry_run.lines().filter_map(|line| line.trim().strip_prefix("/bin/sh -c ")).peekable();
    handlers.peek().is_some() && handlers.all(is_own)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unsafe_settings_are_detected() {
        let settings = |fencing: &str, protocol: &str| {
            format!(
                "resource r0 {{\n    net {{\n        {protocol}\n    }}\n    disk {{\n        {fencing}\n    }}\n}}\n"
            )
        };
        let fencing = "fencing         \tresource-and-stonith;";
        assert_eq!(missing_setting(&settings(fencing, "")), None);
        assert_eq!(missing_setting(&settings(fencing, "protocol C;")), None);
        assert_eq!(missing_setting(&settings(fencing, "protocol A;")), Some("protocol C"));
        assert_eq!(missing_setting(&settings("fencing resource-only;", "")), Some("fencing resource-and-stonith"));
        assert_eq!(missing_setting(&settings(fencing, "allow-two-primaries\tyes;")), Some("allow-two-primaries no"));
        assert_eq!(missing_setting(&settings("", "")), Some("fencing resource-and-stonith"));
    }

    #[test]
    fn replicas_are_counted() {
        let dump = |hosts: &[&str]| {
            let sections: String =
                hosts.iter().map(|host| format!("    {host} {{\n        # on n1 n2\n    }}\n")).collect();
            format!("# resource data on n1: not ignored\nresource data {{\n{sections}    on-io-error detach;\n}}\n")
        };
        assert_eq!(replica_count(&dump(&["on n1", "on n2"])), 2);
        assert_eq!(replica_count(&dump(&["floating ipv4 10.1.0.1:7789", "floating ipv4 10.1.0.2:7789"])), 2);
        assert_eq!(replica_count(&dump(&["on n1", "on n2", "on n3"])), 3);
        assert_eq!(replica_count(&dump(&["stacked-on-top-of lower", "on n3"])), 3);
        assert_eq!(replica_count(""), 0);
    }

    #[test]
    fn only_own_handler_is_accepted() {
        let is_own = |handler: &str| is_own_handler(&format!("/bin/sh -c {}\n", handler.replace(' ', "\\ ")), "data");
        for good in [
            "quorate drbd fence-peer",
            "/usr/bin/quorate --cluster /run/quorate/quorate.sock drbd fence-peer data",
            "QUORATE_CLUSTER=/run/q.sock exec quorate drbd fence-peer \\$DRBD_RESOURCE",
            "quorate drbd fence-peer \\>\\>/var/log/fence 2\\>\\&1",
        ] {
            assert!(is_own(good), "{good}");
        }
        for bad in [
            "/usr/lib/drbd/crm-fence-peer.sh",
            "exit 4",
            "quorate drbd unfence-peer",
            "quorate drbd fence-peer logs",
            "echo quorate drbd fence-peer",
            "quorate drbd fence-peer \\; exit 4",
            "quorate drbd fence-peer data \\| logger",
        ] {
            assert!(!is_own(bad), "{bad}");
        }
        assert!(!is_own_handler("", "data"), "there is no handler");
    }
}
