//! Finds out why a standby does not stream. It asks the primary, because the server's log may be in any language.

use super::decisions::is_in_maintenance;
use super::{Supervisor, Topic};
use crate::server_log::last_error;
use replication::request::Assignment;
use replication::streaming::{Upstream, Wal};

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Remedy {
    Retry,
    /// The other password has worked, and is selected now.
    OtherPassword,
    Restart,
    BaseBackup,
}

impl Supervisor {
    /// Returns what helps a standby whose log ends at `lsn`, and prepares that.
    pub(super) async fn diagnose_streaming(
        &mut self,
        assignment: &Assignment,
        upstream: &Upstream,
        lsn: u64,
    ) -> Remedy {
        let needed = needed_segments(&upstream.status.wal, lsn, self.segment_bytes.into()).join(",");
        let query = format!(
            "SELECT count(*) FROM unnest('{{{needed}}}'::text[]) AS name WHERE pg_stat_file('pg_wal/' || name, true) IS NULL"
        );
        let password = self.password_file.is_previous();
        let remedy = match self.query_primary(assignment, &query).await {
            Ok(missing) if missing != "0" => Remedy::BaseBackup,
            Ok(_) if self.password_file.is_previous() != password => Remedy::OtherPassword,
            // It cannot load the library of its WAL receiver then.
            Ok(_) if self.server().is_outdated() && !is_in_maintenance(assignment) => Remedy::Restart,
            _ => Remedy::Retry,
        };
        self.rebuild.lacks_log_in = (remedy == Remedy::BaseBackup).then_some(assignment.instruction.term);
        remedy
    }

    pub(super) fn report_streaming_error(&mut self) {
        let log = self.server.as_ref().map(|server| server.log(&self.data)).unwrap_or_default();
        let problem = format!("it cannot stream from the primary: {}", last_error(&log).unwrap_or("see its log"));
        self.set_problem(Topic::Replication, Some(problem));
    }
}

/// Returns the names of the next two files that the primary would send. It reads the segment in which a timeline ends
/// from the file of the next one.
fn needed_segments(primary: &Wal, lsn: u64, segment_bytes: u64) -> Vec<String> {
    let segment_bytes = segment_bytes.max(1);
    let ends = Vec::from_iter(primary.history.iter().chain([&primary.end]));
    let name = |lsn: u64| {
        let index = ends.iter().position(|end| lsn < end.lsn)?;
        let is_last_segment = ends[index].lsn / segment_bytes == lsn / segment_bytes;
        let timeline = ends.get(index + usize::from(is_last_segment)).unwrap_or(&ends[index]).timeline;
        Some(format!("{timeline:08X}{:08X}{:08X}", lsn >> 32, (lsn & u64::from(u32::MAX)) / segment_bytes))
    };
    [lsn, (lsn / segment_bytes + 1) * segment_bytes].into_iter().filter_map(name).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use replication::streaming::Position;

    #[test]
    fn segment_of_a_promotion_is_read_from_the_new_timeline() {
        let at = |timeline, lsn| Position { timeline, lsn };
        let primary = Wal { system: 1, end: at(4, 0x500_0100), history: vec![at(1, 0x300_0100)] };
        let needed = |lsn| needed_segments(&primary, lsn, 16 << 20);
        assert_eq!(needed(0x200_0000), ["000000010000000000000002", "000000040000000000000003"]);
        assert_eq!(needed(0x500_0000), ["000000040000000000000005"]);
        assert!(needed(0x500_0100).is_empty());
    }
}
