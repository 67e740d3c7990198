//! Runs one command for several objects, one after the other.

use super::Session;
use super::monitoring::events::subject_of_kind;
use crate::exit_status::Failure;
use crate::output::Output;
use client::ObjectKind;

impl Session<'_> {
    /// Looks up all names first, so that a mistyped one changes nothing, and stops at the first failure. The JSON
    /// results of several objects form an array.
    pub(crate) async fn for_each(
        &self,
        kind: ObjectKind,
        names: &[String],
        command: impl AsyncFn(&Session<'_>, &str) -> Result<(), Failure>,
    ) -> Result<(), Failure> {
        if let [name] = names {
            return command(self, name).await;
        }
        for name in names {
            subject_of_kind(self, kind, name).await?;
        }
        let (captured, buffer) = Output::captured();
        let session = Session {
            client: self.client.clone(),
            output: if self.output.is_json() { &captured } else { self.output },
            global: self.global,
        };
        let mut results = Vec::new();
        for name in names {
            command(&session, name)
                .await
                .map_err(|failure| if results.is_empty() { failure } else { failure.after_changes() })?;
            results.push(buffer.take());
        }
        if self.output.is_json() {
            self.output.print_line(&format!("[{}]", results.join(", ")));
        }
        Ok(())
    }
}
