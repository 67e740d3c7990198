//! Files as people write and save them.

use super::*;
use proptest::{collection::vec, proptest, sample::select};
use serde_json::json;

#[test]
fn layout_and_encoding_do_not_matter() {
    let plain = instance("nopreempt");
    let variants: [Vec<u8>; 8] = [
        plain.replace('\n', "\r\n").into(),
        plain.replace('\n', "\r").into(),
        plain.replace(" {", " ! it's {\n# }\n{").into(),
        plain.replace(' ', "\u{a0}").into(),
        format!("\u{feff}{plain}").into(),
        plain.encode_utf16().flat_map(u16::to_le_bytes).collect(),
        [b"# Gr\xf6\xdfe \x95\\\n", plain.as_bytes()].concat(),
        b"vrrp_instance \"V\"{nopreempt; interface eth0 virtual_ipaddress{192.0.2.1/24}}".into(),
    ];
    for bytes in variants {
        assert_eq!(accepted(&import_files(&[("a", &bytes)], 1, &[]).unwrap()), accepted(&import(&plain)));
    }
    let legacy = import_files(&[("a", b"vrrp_instance V {\nnotify /gr\xf6\n}")], 1, &[]).unwrap();
    assert_reports(&legacy, "a:2: refused", "UTF-8");
}

#[test]
fn includes_are_read_from_the_copy() {
    let files: [(&str, &[u8]); 5] = [
        ("n1/main", b"includea /etc/keepalived/d/*.{conf,cfg}"),
        ("n1/d/a.conf", b"vrrp_instance V {\ninclude ./inner\n}"),
        ("n1/d/inner", b"interface eth0\nvirtual_ipaddress { 192.0.2.1/24 }"),
        ("n1/d/.hidden.conf", b"use_vmac"),
        ("/etc/keepalived/d/b.conf", b"use_vmac"),
    ];
    assert_eq!(accepted(&import_files(&files, 1, &[]).unwrap()), accepted(&import(&instance(""))));
    assert_reports(&import("include *"), "a:1: refused", "includes itself");
    assert_reports(&import("include /etc/keepalived/d/*"), "a:1: refused", "missing");
    assert_reports(&import("include *.conf"), "a:1: approximated", "no file matches");
    assert_reports(&import("includew *.conf"), "a:1: refused", "missing");
}

#[test]
fn parameters_conditions_and_loops_are_expanded() {
    let text = "@main $P=150\n@^main $P=90\n$LAST=2\n$I= \\\nvrrp_instance V${N} { \\\npriority $P \\\n\
        virtual_ipaddress { \\\n~LST({A,B}, {1,2}, {3,4}) 10.${N}.${A}.${B} \\\n} \\\n}\n~SEQ(N, $LAST) $I";
    let with_nodes = |nodes| import_files(&[("a", text.as_bytes())], 1, nodes).unwrap();
    let file = accepted(&with_nodes(&["n1", "n2=main"]));
    assert_eq!(file["groups"]["V1"]["preferredOwners"], json!(["n2", "n1"]));
    assert!(file["groups"]["V2"]["resources"]["IP Address 10.2.3.4"].is_object());
    assert_reports(&with_nodes(&["n1", "n2"]), "a:1: refused", "NODE=main");
    accepted(&import(text));
}

#[test]
fn template_variables_are_named() {
    for variable in
        ["{{ a.b | c('d') }}", "${VIP:-1}", "$VIP", "<%= @vip %>", "%VIP%", "<--VIP-->", "@VIP@", "VIP", "{vip}"]
    {
        for line in [format!("virtual_ipaddress {{ {variable} }}"), format!("priority {variable}")] {
            assert_reports(&import(&instance(&line)), "a:2: refused", variable);
        }
    }
    assert_reports(&import(&instance("notify \"/x ${PORT}\"")), "a:2: refused", "variable ${PORT}");
    accepted(&import(&instance("notify \"docker inspect -f {{.Id}} %{code} $1\"\nvirtual_router_id {{ id }}")));
}

#[test]
fn mistakes_and_missing_features_are_reported() {
    for (line, verdict, reason) in [
        ("use_vmac", "refused", "MAC"),
        ("priority 300", "refused", "1 to 255"),
        ("nopremt", "approximated", "did you mean nopreempt"),
        ("trak_script { a }", "refused", "track_script"),
        ("track_script { a }", "refused", "not defined"),
        ("notify \"/x", "refused", "quote"),
        ("notify_master /x start", "refused", "quotes"),
        ("authentication { priority 5 }", "refused", "braces"),
        ("virtual_ipaddress { 192.0.2.255/24 }", "refused", "broadcast"),
        ("virtual_routes { blackhole 10.0.0.0/8 }", "refused", "blackhole"),
    ] {
        assert_reports(&import(&instance(line)), &format!("a:2: {verdict}"), reason);
    }
    let unclosed = import("vrrp_instance V {\nvirtual_server 192.0.2.1 80 { }");
    assert_reports(&unclosed, "a:1: refused", "closing brace");
    assert_reports(&unclosed, "a:2: refused", "load balancing");
    assert_reports(&import(""), "a:1: refused", "no vrrp_instance");
}

#[test]
fn passwords_are_never_printed() {
    for lines in [
        "authentication { auth_type PASS auth_pass sesame}",
        "authentication {\nauth_pass a}sesame{\n}",
        "authentication {\nauth_pass \"a } sesame\"\n}",
        "authentication {\nauth_pass\nsesame\n}",
        "priority 5 auth_pass=sesame",
        "virtual_ipaddress {\nauth_pass \"sesame",
        "$P=sesame\nauth_pass $P",
        "auth_pass ${P:-sesame}",
    ] {
        let printed = format!("{:?}", import(&instance(lines)));
        assert!(!printed.contains("sesame"), "{printed}");
    }
}

#[test]
fn unbounded_expansion_ends_at_a_limit() {
    let braces = format!("include {}", "{a,b}".repeat(500));
    for text in ["$A=$A $A\n$A", "$A=$B\n$B=$A\n$A", "~SEQ(N, 2000000000) x", &"a {\n".repeat(100), &braces] {
        assert!(matches!(import_files(&[("a", text.as_bytes())], 1, &[]), Err(ImportError::Limit { .. })), "{text}");
    }
}

const FRAGMENTS: &str = "{|}|\n|\n|\n| | |\"|'|\\|é|;|$A|$A=|${|{{|}}|@n1 |~SEQ(A,2)|~LST(|)|,|include *|\
    auth_pass|0|-254|255|V|c|::2|/|weight |reverse|priority |notify |script |vrrp_script c {|track_script { c|\
    virtual_ipaddress {|virtual_routes {|vrrp_sync_group G { group { V }|vrrp_instance ";

proptest! {
    #[test]
    fn no_input_panics(parts in vec(select(Vec::from_iter(FRAGMENTS.split('|'))), 0..40)) {
        let _ = import_files(&[("a", instance(&parts.concat()).as_bytes())], 1, &[]);
    }
}
