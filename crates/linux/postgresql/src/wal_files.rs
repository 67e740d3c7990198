//! The segments and timeline histories in `pg_wal`.

use crate::control::Control;
use crate::data_directory::{file_names, read_if_present, remove, write_durably};
use crate::error::{Result, WithPath};
use crate::wal_reader::WalReader;
use replication::streaming::{Position, Wal};
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::ErrorKind;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

/// A replica that has missed more promotions than this is rewound or copied again.
const HISTORY_ENTRIES_MAX: usize = 32;

#[derive(Clone)]
pub(crate) struct WalFiles(pub PathBuf);

pub fn parse_lsn(text: &str) -> Option<u64> {
    let (high, low) = text.split_once('/')?;
    Some(u64::from(u32::from_str_radix(high, 16).ok()?) << 32 | u64::from(u32::from_str_radix(low, 16).ok()?))
}

/// Returns the end of each timeline in a history file.
pub fn parse_history(text: &str) -> Vec<Position> {
    text.lines().filter_map(parse_history_line).collect()
}

fn parse_history_line(line: &str) -> Option<Position> {
    let mut words = line.split_whitespace();
    Some(Position { timeline: words.next()?.parse().ok()?, lsn: parse_lsn(words.next()?)? })
}

/// Returns the position at which a segment begins.
pub fn parse_segment_name(name: &str, segment_bytes: u32) -> Option<Position> {
    let number = u128::from_str_radix(name, 16).ok().filter(|_| name.len() == 24)?;
    let lsn = (number as u64 >> 32 << 32).checked_add(u64::from(number as u32) * u64::from(segment_bytes))?;
    Some(Position { timeline: (number >> 64) as u32, lsn })
}

/// Returns the segment at an LSN of the newest timeline that has a file for it, and the LSN at which that timeline ends.
fn segment_to_read(
    wal: &Wal,
    lsn: u64,
    segment_bytes: u64,
    exists: impl Fn(&Position) -> bool,
) -> Option<(Position, u64)> {
    let ends = wal.history.iter().chain([&wal.end]);
    let beginnings = [0].into_iter().chain(wal.history.iter().map(|end| end.lsn));
    let begun = ends.zip(beginnings).filter(|(_, beginning)| *beginning < lsn + segment_bytes);
    begun.map(|(end, _)| (Position { timeline: end.timeline, lsn }, end.lsn)).filter(|(start, _)| exists(start)).last()
}

impl WalFiles {
    pub fn history_path(&self, timeline: u32) -> PathBuf {
        self.0.join(format!("{timeline:08X}.history"))
    }

    pub fn history(&self, timeline: u32) -> Result<Vec<Position>> {
        let mut history = parse_history(&read_if_present(&self.history_path(timeline))?);
        Ok(history.split_off(history.len().saturating_sub(HISTORY_ENTRIES_MAX)))
    }

    fn segments(&self, segment_bytes: u32) -> Result<impl Iterator<Item = (Position, String)>> {
        Ok(file_names(&self.0)?
            .into_iter()
            .filter_map(move |name| Some((parse_segment_name(&name, segment_bytes)?, name))))
    }

    pub fn oldest_lsn(&self, segment_bytes: u32) -> Result<u64> {
        Ok(self.segments(segment_bytes)?.map(|(start, _)| start.lsn).min().unwrap_or_default())
    }

    /// Reads the log as recovery would, from the last checkpoint along the newest timeline, and returns where it ends.
    pub fn read_end(&self, control: &Control) -> Result<Option<Wal>> {
        let segment_bytes = u64::from(control.segment_bytes);
        let segments = BTreeMap::from_iter(self.segments(control.segment_bytes)?);
        let Some(timeline) = segments.keys().last().map(|start| start.timeline) else { return Ok(None) };
        let all =
            Wal { system: control.system, end: Position { timeline, lsn: u64::MAX }, history: self.history(timeline)? };
        let mut open: Option<(Position, File)> = None;
        let read_page = |lsn: u64, page: &mut [u8]| {
            let offset = lsn % segment_bytes;
            let Some((start, limit)) =
                segment_to_read(&all, lsn - offset, segment_bytes, |it| segments.contains_key(it))
            else {
                return Ok(false);
            };
            let (_, file) = match open.take().filter(|(known, _)| *known == start) {
                Some(same) => open.insert(same),
                None => open.insert((start, File::open(self.0.join(&segments[&start]))?)),
            };
            match file.read_exact_at(page, offset) {
                Err(error) if error.kind() == ErrorKind::UnexpectedEof => return Ok(false),
                result => result?,
            }
            let valid_bytes = limit.saturating_sub(lsn).min(page.len() as u64);
            page[valid_bytes as usize..].fill(0);
            Ok(true)
        };
        let reader = WalReader::new(control.page_bytes, control.segment_bytes, read_page);
        let Some(end) = reader.find_end(control.checkpoint_lsn).with_path(&self.0)? else { return Ok(None) };
        let end = all.position_of(end);
        Ok(Some(Wal { system: control.system, end, history: self.history(end.timeline)? }))
    }

    /// Returns the histories and segments of later timelines.
    pub fn beyond(&self, timeline: u32) -> Result<Vec<PathBuf>> {
        let is_later = |name: &String| name.get(..8).and_then(|it| u32::from_str_radix(it, 16).ok()) > Some(timeline);
        Ok(file_names(&self.0)?.into_iter().filter(is_later).map(|name| self.0.join(name)).collect())
    }

    /// A server does not start if the newest history is that of a timeline which it cannot reach.
    pub fn remove_unused_histories(&self) -> Result<()> {
        let Some(newest) = self.segments(0)?.map(|(start, _)| start.timeline).max() else { return Ok(()) };
        self.beyond(newest)?.iter().try_for_each(|path| remove(path))
    }

    /// Makes the next promotion choose the timeline `next`: PostgreSQL takes the first number without a history file.
    /// Standbys also request the file of every number up to the primary's, which a base backup does not bring along.
    pub fn reserve_timelines(&self, current: u32, next: u32) -> Result<()> {
        let own = read_if_present(&self.history_path(current))?;
        for timeline in (2..next).filter(|timeline| !self.history_path(*timeline).exists()) {
            let ends_here = |line: &str| parse_history_line(line).is_some_and(|end| end.timeline == timeline);
            let text = match own.lines().position(ends_here) {
                Some(index) => own.split_inclusive('\n').take(index).collect(),
                None => String::from("# This timeline was abandoned.\n"),
            };
            write_durably(&self.history_path(timeline), &text)?;
        }
        Ok(())
    }

    /// Copies the segments that have any of the log between two LSNs.
    pub fn save(&self, from: u64, to: u64, segment_bytes: u32, target: &Path) -> Result<()> {
        fs::create_dir_all(target).with_path(target)?;
        let mut wanted = self
            .segments(segment_bytes)?
            .filter(|(start, _)| start.lsn + u64::from(segment_bytes) > from && start.lsn < to);
        wanted.try_for_each(|(_, name)| fs::copy(self.0.join(&name), target.join(&name)).map(drop).with_path(target))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reserved_timelines_have_histories_until_the_next_start() {
        let directory = tempfile::tempdir().unwrap();
        let files = WalFiles(directory.path().into());
        fs::write(files.history_path(4), "1\t0/30\treason\n\n3\t1/A\treason\n").unwrap();
        fs::write(files.0.join("000000040000000100000002"), "").unwrap();
        files.reserve_timelines(4, 7).unwrap();
        assert_eq!(files.history(3).unwrap(), [Position { timeline: 1, lsn: 0x30 }]);
        assert_eq!((files.history(2).unwrap().len(), files.beyond(4).unwrap().len()), (0, 2));
        files.remove_unused_histories().unwrap();
        assert_eq!(file_names(&files.0).unwrap().len(), 4);
        assert_eq!(files.oldest_lsn(1 << 24).unwrap(), 0x1_0200_0000);
    }
}
