//! Generates the C-side declarations from the metadata in windows-bindgen: `sys.rs` (types, constants and a pointer
//! type for each function), `functions.rs` (names and signatures of all functions) and `bare_calls.rs` (lets tests call
//! every function with null and zero arguments).

use std::fmt::Write;
use std::path::{Path, PathBuf};

/// The soname, with the major version of the library's ABI.
const SONAME: &str = "libclusapi.so.0";

fn main() {
    println!("cargo:rerun-if-changed=build.rs");
    println!("cargo:rerun-if-changed=bindings.txt");
    println!("cargo:rustc-cdylib-link-arg=-Wl,-soname,{SONAME}");
    let out = PathBuf::from(std::env::var_os("OUT_DIR").expect("cargo sets it"));
    let generated = generate(&out.join("metadata.rs"));
    let (types, functions) = split_declarations(&generated);
    let layouts = layouts(&types);
    std::fs::write(out.join("sys.rs"), types + &layouts).expect("cargo's folder can be written");
    std::fs::write(out.join("functions.rs"), function_tables(&functions)).expect("cargo's folder can be written");
    std::fs::write(out.join("bare_calls.rs"), bare_calls(&functions)).expect("cargo's folder can be written");
}

fn generate(file: &Path) -> String {
    let names = std::fs::read_to_string("bindings.txt").expect("it is beside this file");
    let names = names.lines().filter(|line| !line.is_empty() && !line.starts_with('#'));
    let path = file.to_str().expect("cargo's folders have names of text");
    let options = ["--in", "default", "--out", path, "--sys", "--sys-fn-ptrs", "--no-deps", "--flat", "--no-allow"];
    let options = options.into_iter().chain(["--no-comment", "--filter"]);
    let warnings = windows_bindgen::bindgen(options.chain(names));
    assert!(warnings.is_empty(), "something is missing in the bindings:\n{warnings}");
    std::fs::read_to_string(file).expect("it was just written")
}

/// Generates the table with name, size and alignment of every struct, for the static assertions in the header.
fn layouts(types: &str) -> String {
    let tokens: Vec<&str> = types.split_whitespace().collect();
    let named = tokens.windows(3).filter(|tokens| tokens[0] == "pub" && ["struct", "union"].contains(&tokens[1]));
    let rows: String = named
        .map(|tokens| {
            let name = tokens[2].trim_end_matches('{');
            format!("({name:?}, size_of::<{name}>(), align_of::<{name}>()),")
        })
        .collect();
    format!(
        "/// Name, size and alignment of every structure.\npub const LAYOUTS: &[(&str, usize, usize)] = &[{rows}];\n"
    )
}

/// A function declaration from the metadata.
struct Function<'a> {
    library: &'a str,
    name: &'a str,
    /// The parameter list, as `name : type, ...`.
    arguments: &'a str,
    /// The return type; empty if there is none.
    result: &'a str,
}

/// Splits the generated code into types and function declarations. The declarations would conflict with this crate's
/// definitions.
fn split_declarations(generated: &str) -> (String, Vec<Function<'_>>) {
    let mut parts = generated.split("windows_link::link!(");
    let mut types = parts.next().expect("a split has a first part").to_owned();
    let mut functions = Vec::new();
    for part in parts {
        let (declaration, rest) = part.split_once(");").expect("a declaration ends");
        types.push_str(rest);
        functions.push(parse_declaration(declaration));
    }
    (types, functions)
}

/// Parses `"clusapi.dll" "system" fn Name(argument : Type) -> Result`.
fn parse_declaration(declaration: &str) -> Function<'_> {
    let mut quoted = declaration.split('"');
    let library = quoted.nth(1).expect("a library").trim_end_matches(".dll");
    let (_, signature) = declaration.split_once(" fn ").expect("a function");
    let (name, rest) = signature.split_once('(').expect("arguments");
    let (arguments, result) = rest.rsplit_once(')').expect("arguments end");
    Function { library, name, arguments, result: result.trim().trim_start_matches("->").trim() }
}

fn function_tables(functions: &[Function<'_>]) -> String {
    let own = functions.iter().filter(|function| !["kernel32", "advapi32"].contains(&function.library));
    let names: String = own.map(|Function { library, name, .. }| format!("({name:?}, {library:?}),")).collect();
    let declared = |function: &Function<'_>| {
        let Function { library, name, arguments, result } = function;
        format!("({library:?}, {name:?}, {arguments:?}, {result:?}),")
    };
    let declarations: String = functions.iter().map(declared).collect();
    format!(
        "/// Every function of WSFC, and its library.\npub const FUNCTIONS: &[(&str, &str)] = &[{names}];\n\
         /// Library, name, arguments and result of every function that is declared, those of the system too.\n\
         pub const DECLARATIONS: &[(&str, &str, &str, &str)] = &[{declarations}];"
    )
}

/// Generates test calls for every WSFC function: one with bare arguments, and one for each string that the function
/// outputs.
fn bare_calls(functions: &[Function<'_>]) -> String {
    let (mut declarations, mut bare, mut writing) = (String::new(), String::new(), String::new());
    for function in functions.iter().filter(|function| !["kernel32", "advapi32"].contains(&function.library)) {
        let Function { name, arguments, result, .. } = function;
        let arrow = if result.is_empty() { "" } else { "-> " };
        writeln!(declarations, "fn {name}({arguments}) {arrow}{result};").expect("a String takes all");
        let arguments: Vec<(&str, &str)> = arguments
            .split(',')
            .filter_map(|one| one.split_once(':'))
            .map(|(ty, kind)| (ty.trim(), kind.trim()))
            .collect();
        let kinds: Vec<&str> = arguments.iter().map(|(_, ty)| *ty).filter(|ty| is_handle(ty)).collect();
        let call = |values: &[String]| format!("{{ let _ = bare; unsafe {{ {name}({}) }}; }}", values.join(", "));
        let values: Vec<String> = arguments.iter().map(|argument| bare_value(*argument)).collect();
        let row = call(&values);
        writeln!(bare, "BareCall {{ name: {name:?}, kinds: &{kinds:?}, call: |bare| {row} }},")
            .expect("a String takes all");
        for text in output_strings(&arguments) {
            let row = call(&arguments_for_output(&arguments, text));
            let argument = arguments[text].0;
            writeln!(
                writing,
                "WritingCall {{ name: {name:?}, argument: {argument:?}, call: |bare, buffer, length| {row} }},"
            )
            .expect("a String takes all");
        }
    }
    format!(
        "unsafe extern \"system\" {{ {declarations} }}\n\
         /// One for each function of WSFC.\npub const BARE_CALLS: &[BareCall] = &[{bare}];\n\
         /// One for each text that a function of WSFC writes.\npub const WRITING_CALLS: &[WritingCall] = &[{writing}];"
    )
}

/// Returns the expression that a bare call passes for an argument.
fn bare_value((name, ty): (&str, &str)) -> String {
    match ty {
        kind if is_handle(kind) => format!("bare.handle({kind:?}) as _"),
        "PCWSTR" => format!("bare.text({name:?})"),
        "u32" => "bare.number".to_owned(),
        _ => "core::mem::zeroed()".to_owned(),
    }
}

/// Returns the indexes of the string output buffers, recognized by the length parameter that follows.
fn output_strings(arguments: &[(&str, &str)]) -> Vec<usize> {
    let pairs = arguments.windows(2).enumerate();
    pairs.filter(|(_, pair)| pair[0].1 == "PWSTR" && pair[1].1 == "*mut u32").map(|(index, _)| index).collect()
}

/// Returns the arguments of a call that requests one output string, and only the lengths of the others.
fn arguments_for_output(arguments: &[(&str, &str)], text: usize) -> Vec<String> {
    let value = |(index, argument): (usize, &(&str, &str))| {
        match argument.1 {
            _ if index == text => "buffer".to_owned(),
            _ if index == text + 1 => "length".to_owned(),
            "PWSTR" | "*mut u8" => "core::ptr::null_mut()".to_owned(),
            // The struct would need its size field set.
            "*mut CLUSTERVERSIONINFO" => "core::ptr::null_mut()".to_owned(),
            ty if ty.starts_with("*mut ") => "(&mut [0_u64; 64]).as_mut_ptr().cast()".to_owned(),
            _ => bare_value(*argument),
        }
    };
    arguments.iter().enumerate().map(value).collect()
}

/// Returns true for handle types that are looked up in the handle table.
fn is_handle(name: &str) -> bool {
    name.starts_with('H')
        && name.bytes().all(|byte| byte.is_ascii_uppercase())
        && !["HANDLE", "HLOCAL", "HRESULT", "HSTRING"].contains(&name)
}
