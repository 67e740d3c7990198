//! Static files of the web page, embedded in the binary.

use axum::Router;
use axum::http::header::CONTENT_TYPE;
use axum::routing::get;

const HTML: &str = "text/html; charset=utf-8";
const CSS: &str = "text/css; charset=utf-8";
const SCRIPT: &str = "text/javascript; charset=utf-8";
const ICON: &str = "image/svg+xml";

macro_rules! files {
    ($($kind:ident $name:literal)*) => {
        &[$(($name, $kind, include_bytes!(concat!("../../web/", $name)) as &[u8])),*]
    };
}

const FILES: &[(&str, &str, &[u8])] = files! {
    HTML "index.html"
    CSS "style.css"
    ICON "icon.svg"
    SCRIPT "change.js"
    SCRIPT "checks.js"
    SCRIPT "detail.js"
    SCRIPT "door.js"
    SCRIPT "drawing.js"
    SCRIPT "events.js"
    SCRIPT "explanation.js"
    SCRIPT "grid.js"
    SCRIPT "groups.js"
    SCRIPT "login.js"
    SCRIPT "main.js"
    SCRIPT "networks.js"
    SCRIPT "nodes.js"
    SCRIPT "overview.js"
    SCRIPT "preact.js"
    SCRIPT "state.js"
    SCRIPT "storage.js"
    SCRIPT "verbs.js"
    SCRIPT "words.js"
};

pub(super) fn routes() -> Router {
    let add = |router: Router, (name, kind, bytes): &(&str, &'static str, &'static [u8])| {
        let (kind, bytes) = (*kind, *bytes);
        let path = if *name == "index.html" { "/".to_owned() } else { format!("/{name}") };
        router.route(&path, get(move || async move { ([(CONTENT_TYPE, kind)], bytes) }))
    };
    FILES.iter().fold(Router::new(), add)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_assets_are_served() {
        let directory = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("web");
        let files =
            std::fs::read_dir(directory).unwrap().map(|entry| entry.unwrap().file_name().into_string().unwrap());
        let is_served = |name: &String| [".js", ".css", ".html", ".svg"].iter().any(|ending| name.ends_with(ending));
        let mut on_disk: Vec<String> = files.filter(is_served).collect();
        let mut served: Vec<String> = FILES.iter().map(|(name, ..)| (*name).to_owned()).collect();
        on_disk.sort();
        served.sort();
        assert_eq!(served, on_disk);
    }
}
