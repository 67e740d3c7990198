//! `quorate request`: a request of the HTTP API without HTTP, for the PowerShell module. The body is standard input, so
//! no value has to be quoted, and no secret shows in the list of processes.

use super::operation::Operation;
use super::request::{Call, Request};
use super::table::OPERATIONS;
use crate::args::{Command, Global, RequestContext};
use crate::exit_status::Failure;
use std::io::Read;
use std::rc::Rc;

#[derive(clap::Args, Clone, Debug)]
pub(crate) struct LocalRequest {
    method: String,
    query: String,
    /// The segments of the path, without escapes
    path: Vec<String>,
}

impl LocalRequest {
    /// Returns the command that it stands for.
    pub(crate) fn read(&self, given: &Global) -> Result<(Command, Global), Failure> {
        let found = OPERATIONS.iter().find_map(|operation| Some((operation, self.parameters_for(operation)?)));
        let (operation, path) = found.ok_or_else(|| Failure::usage("There is no such route"))?;
        let mut body = Vec::new();
        std::io::stdin().read_to_end(&mut body).map_err(|error| Failure::io("Cannot read the request", &error))?;
        let Call { command, global, environment } =
            Request { path, query: &self.query, body: &body }.read(operation)?;
        let (request, input) = (Some(RequestContext { endpoint: None, environment }), Rc::new(body.into()));
        Ok((command, Global { cluster: given.cluster.clone(), output: given.format(), request, input, ..global }))
    }

    /// Returns the parameters in the path, if the request is for this operation.
    fn parameters_for(&self, operation: &Operation) -> Option<Vec<(String, String)>> {
        let pattern = Vec::from_iter(operation.path().split('/').skip(1));
        let mut parameters = Vec::new();
        for (part, segment) in pattern.iter().zip(&self.path) {
            match part.strip_prefix('{').and_then(|rest| rest.strip_suffix('}')) {
                Some(name) => parameters.push((name.to_owned(), segment.clone())),
                None if part == segment => {}
                None => return None,
            }
        }
        (operation.method().as_str() == self.method && pattern.len() == self.path.len()).then_some(parameters)
    }
}
