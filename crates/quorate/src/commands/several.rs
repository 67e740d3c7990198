//! Runs one command for several objects, one after the other.

use super::Session;
use super::monitoring::events::subject_of_kind;
use crate::exit_status::Failure;
use crate::outcome::Outcome;
use client::ObjectKind;

impl Session<'_> {
    /// Looks up all names first, so that a mistyped one changes nothing, and stops at the first failure. The JSON
    /// results of several objects form an array.
    pub(crate) async fn for_each(
        &self,
        kind: ObjectKind,
        names: &[String],
        command: impl AsyncFn(&Session<'_>, &str) -> Result<Outcome, Failure>,
    ) -> Result<Outcome, Failure> {
        if let [name] = names {
            return command(self, name).await;
        }
        for name in names {
            subject_of_kind(self, kind, name).await?;
        }
        let mut results: Vec<serde_json::Value> = Vec::new();
        for name in names {
            let outcome = command(self, name)
                .await
                .map_err(|failure| if results.is_empty() { failure } else { failure.after_changes() })?;
            results.extend(outcome.to_json().and_then(|json| serde_json::from_str(&json).ok()));
            if !self.output.is_json() {
                self.output.print_outcome(outcome)?;
            }
        }
        Ok(if self.output.is_json() { Outcome::new(results, |_, _| String::new()) } else { Outcome::default() })
    }
}
