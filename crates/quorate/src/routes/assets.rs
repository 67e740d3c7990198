//! Static files of the web console, embedded in the binary.

use axum::Router;
use axum::http::header::CONTENT_TYPE;
use axum::response::Html;
use axum::routing::get;

const JAVASCRIPT: &str = "text/javascript; charset=utf-8";
const TEXT: &str = "text/plain; charset=utf-8";

/// The concatenation of files in `web/`.
macro_rules! content {
    ($($name:literal)*) => { concat!($(include_str!(concat!("../../web/", $name))),*) };
}

macro_rules! scripts {
    ($($name:literal)*) => { &[$((concat!("/", $name), JAVASCRIPT, content!($name))),*] };
}

/// Path, media type and content.
type File = (&'static str, &'static str, &'static str);

const FILES: &[File] = &[
    ("/icon.svg", "image/svg+xml", content!("icon.svg")),
    (
        "/style.css",
        "text/css; charset=utf-8",
        content!("styles/base.css" "styles/layout.css" "styles/lists.css" "styles/forms.css" "styles/pictures.css"),
    ),
    ("/policies.md", TEXT, include_str!("../../../../docs/rules.md")),
    ("/leases.md", TEXT, include_str!("../../../../docs/decisions/0002-leases.md")),
];

/// All of them are loaded before the login. On loopback, a later one could come from another program.
const SCRIPTS: &[File] = scripts! {
    "api/operations.js"
    "api/outcome.js"
    "api/query.js"
    "api/session.js"
    "api/stream.js"
    "components/actions.js"
    "components/change-dialog.js"
    "components/create-role.js"
    "components/dependency-graph.js"
    "components/elements.js"
    "components/form.js"
    "components/grid.js"
    "components/log.js"
    "components/messages.js"
    "components/node-map.js"
    "components/plan.js"
    "components/properties.js"
    "components/timeline.js"
    "components/toasts.js"
    "components/trends.js"
    "format.js"
    "layout.js"
    "main.js"
    "panels/group.js"
    "panels/node.js"
    "panels/panel.js"
    "panels/parts.js"
    "panels/resource.js"
    "panels/rule.js"
    "router.js"
    "state.js"
    "vendor/hooks.js"
    "vendor/preact.js"
    "views/alerts.js"
    "views/cluster.js"
    "views/events.js"
    "views/groups.js"
    "views/history.js"
    "views/login.js"
    "views/networks.js"
    "views/nodes.js"
    "views/overview.js"
    "views/placement.js"
    "views/search.js"
    "views/storage.js"
    "views/tasks.js"
    "views/timeline.js"
};

pub(super) fn routes() -> Router {
    // Otherwise the browser finds the scripts one level of imports after the other.
    let preloads =
        String::from_iter(SCRIPTS.iter().map(|(path, ..)| format!("<link rel=\"modulepreload\" href=\"{path}\" />")));
    let index = Html(content!("index.html").replace("</head>", &(preloads + "</head>")));
    FILES.iter().chain(SCRIPTS).fold(Router::new().route("/", get(index)), |router, &(path, media_type, content)| {
        router.route(path, get(move || async move { ([(CONTENT_TYPE, media_type)], content) }))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_import_is_served() {
        for (path, _, content) in SCRIPTS {
            for import in content.lines().filter_map(|line| line.strip_suffix("';")?.split_once("} from '.")) {
                let wanted = match import.1.strip_prefix('.') {
                    Some(from_root) => from_root.to_owned(),
                    None => format!("{}{}", path.rsplit_once('/').unwrap().0, import.1),
                };
                assert!(SCRIPTS.iter().any(|(served, ..)| *served == wanted), "{path} imports {wanted}");
            }
        }
    }
}
