//! Compiles `log_event.c`. That callback is in C because stable Rust cannot define variadic functions.

fn main() {
    println!("cargo:rerun-if-changed=src/log_event.c");
    cc::Build::new().file("src/log_event.c").warnings_into_errors(true).compile("log_event");
}
