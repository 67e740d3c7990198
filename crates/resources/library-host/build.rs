//! One function is in C: Rust has no way to define functions with `...`.

fn main() {
    println!("cargo:rerun-if-changed=src/log_event.c");
    cc::Build::new().file("src/log_event.c").warnings_into_errors(true).compile("log_event");
}
