//! Borderless tables. This module chooses the column widths; comfy-table does the wrapping and colouring.

use super::text;
use comfy_table::{Attribute, Color, ColumnConstraint, ContentArrangement, Width};

/// Number of spaces between columns.
const GAP: usize = 2;

/// Minimum useful width of a free-text column.
const TEXT_COLUMNS_MIN: usize = 18;

/// Width and colour support of the output.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Page {
    /// `None` means unlimited.
    pub(crate) columns: Option<usize>,
    pub(crate) colour: bool,
}

/// How a column shrinks when the page is too narrow.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum ColumnKind {
    /// Numbers and keywords, which keep their width.
    Fixed,
    /// Names, which are wrapped.
    Name,
    /// Free text, which is truncated with `…`.
    Text,
    /// A cause, which shrinks like free text but is wrapped instead of truncated.
    Cause,
}

#[derive(Clone, Copy, Debug)]
struct Column {
    title: &'static str,
    kind: ColumnKind,
}

#[derive(Clone, Debug)]
pub(crate) struct Cell {
    text: String,
    colour: Option<Color>,
}

impl Cell {
    pub(crate) fn new(content: impl AsRef<str>) -> Cell {
        Cell { text: text::printable(content.as_ref()).into_owned(), colour: None }
    }

    pub(crate) fn number(number: impl ToString) -> Cell {
        Cell { text: number.to_string(), colour: None }
    }

    pub(crate) fn yes_or_no(is_yes: bool) -> Cell {
        Cell::new(if is_yes { "yes" } else { "no" })
    }

    /// Returns a cell with a state, coloured as good, in transition or bad.
    pub(crate) fn state(state: &str) -> Cell {
        Cell::coloured_as(state, state)
    }

    /// Returns a cell with `content` in the colour of a state or an event level.
    pub(crate) fn coloured_as(state: &str, content: &str) -> Cell {
        let colour = match state {
            "Online" | "Up" => Some(Color::Green),
            "Failed" | "Down" | "Error" => Some(Color::Red),
            "Offline" | "Information" => None,
            _ => Some(Color::Yellow),
        };
        Cell { colour, ..Cell::new(content) }
    }
}

/// A table with one row per item. Each column is added with its title and with the function that gives its cells.
pub(crate) struct Table<'a, T> {
    items: &'a [T],
    columns: Vec<Column>,
    /// The header, and then one row per item.
    rows: Vec<Vec<Cell>>,
}

impl<'a, T> Table<'a, T> {
    pub(crate) fn of(items: &'a [T]) -> Self {
        Table { items, columns: Vec::new(), rows: vec![Vec::new(); 1 + items.len()] }
    }

    pub(crate) fn fixed(self, title: &'static str, cell: impl Fn(&T) -> Cell) -> Self {
        self.with(Column { title, kind: ColumnKind::Fixed }, cell)
    }

    pub(crate) fn name(self, title: &'static str, cell: impl Fn(&T) -> Cell) -> Self {
        self.with(Column { title, kind: ColumnKind::Name }, cell)
    }

    pub(crate) fn text(self, title: &'static str, cell: impl Fn(&T) -> Cell) -> Self {
        self.with(Column { title, kind: ColumnKind::Text }, cell)
    }

    pub(crate) fn cause(self, title: &'static str, cell: impl Fn(&T) -> Cell) -> Self {
        self.with(Column { title, kind: ColumnKind::Cause }, cell)
    }

    fn with(mut self, column: Column, cell: impl Fn(&T) -> Cell) -> Self {
        let cells = std::iter::once(Cell::new(column.title)).chain(self.items.iter().map(cell));
        self.rows.iter_mut().zip(cells).for_each(|(row, cell)| row.push(cell));
        self.columns.push(column);
        self
    }

    /// Renders rows under a header line. Untitled columns that are empty in all rows take no room.
    pub(crate) fn render(&self, page: &Page) -> String {
        draw(page, &self.columns, &self.rows, true)
    }
}

/// Renders labels on the left and values on the right. Long values wrap within their column.
pub(crate) fn key_values(page: &Page, key_values: &[(&str, Cell)]) -> String {
    let columns = [ColumnKind::Fixed, ColumnKind::Name].map(|kind| Column { title: "", kind });
    let rows: Vec<Vec<Cell>> = key_values.iter().map(|(name, value)| vec![Cell::new(name), value.clone()]).collect();
    draw(page, &columns, &rows, false)
}

fn draw(page: &Page, columns: &[Column], rows: &[Vec<Cell>], has_header: bool) -> String {
    let Some(page_columns) = page.columns else { return draw_lines(rows) };
    let widths = plan_widths(page_columns, columns, rows);
    let mut table = comfy_table::Table::new();
    table.load_style(comfy_table::presets::NOTHING);
    table.set_content_arrangement(ContentArrangement::Dynamic);
    table.set_width(u16::try_from(page_columns).unwrap_or(u16::MAX));
    table.force_no_tty();
    if page.colour {
        table.enforce_styling();
    }
    for (number, row) in rows.iter().enumerate() {
        let cells = row.iter().enumerate().map(|(index, cell)| {
            let drawn = comfy_table::Cell::new(match columns[index].kind {
                ColumnKind::Text => text::truncate(&cell.text, widths[index]),
                _ => cell.text.clone(),
            });
            let drawn = cell.colour.map_or(drawn.clone(), |colour| drawn.fg(colour));
            if has_header && number == 0 { drawn.add_attribute(Attribute::Bold) } else { drawn }
        });
        table.add_row(cells);
    }
    for (index, width) in widths.iter().enumerate() {
        let gap = if index + 1 == widths.len() { 0 } else { GAP };
        let Some(column) = table.column_mut(index) else { continue };
        column.set_padding((0, u16::try_from(gap).unwrap_or(0)));
        let width = u16::try_from(width + gap).unwrap_or(u16::MAX);
        column.set_constraint(ColumnConstraint::Absolute(Width::Fixed(width)));
    }
    table.lines().map(|line| line.trim_end().to_owned() + "\n").collect()
}

/// Renders each row on one line, without wrapping.
fn draw_lines(rows: &[Vec<Cell>]) -> String {
    let widths = natural_widths(rows.first().map_or(0, |row| row.len()), rows);
    let line = |row: &Vec<Cell>| {
        let mut line = String::new();
        for (cell, width) in row.iter().zip(&widths) {
            line.push_str(&cell.text);
            line.push_str(&" ".repeat(width + GAP - text::width(&cell.text)));
        }
        line.trim_end().to_owned() + "\n"
    };
    rows.iter().map(line).collect()
}

fn natural_widths(columns: usize, rows: &[Vec<Cell>]) -> Vec<usize> {
    let widest = |index: usize| rows.iter().filter_map(|row| row.get(index)).map(|cell| text::width(&cell.text)).max();
    (0..columns).map(|index| widest(index).unwrap_or(0).max(1)).collect()
}

/// Chooses widths that fit the page. Texts shrink first, then names, widest first; fixed columns shrink last.
fn plan_widths(page_columns: usize, columns: &[Column], rows: &[Vec<Cell>]) -> Vec<usize> {
    let natural = natural_widths(columns.len(), rows);
    let available = page_columns.saturating_sub(GAP * columns.len().saturating_sub(1));
    let min_width = |index: usize| match columns[index].kind {
        ColumnKind::Fixed => natural[index],
        ColumnKind::Name => natural[index].min(columns[index].title.len().max(8)),
        ColumnKind::Text | ColumnKind::Cause => natural[index].min(TEXT_COLUMNS_MIN),
    };
    let mut widths = natural.clone();
    for kind in [ColumnKind::Text, ColumnKind::Cause, ColumnKind::Name] {
        shrink(&mut widths, available, |index| (columns[index].kind == kind).then(|| min_width(index)));
    }
    shrink(&mut widths, available, |_| Some(1));
    widths
}

/// Shrinks the widest column that is above its minimum, until the total fits or no column can shrink.
fn shrink(widths: &mut [usize], available: usize, min_width: impl Fn(usize) -> Option<usize>) {
    let mut sum: usize = widths.iter().sum();
    while sum > available {
        let widest = (0..widths.len())
            .filter(|index| min_width(*index).is_some_and(|min_width| widths[*index] > min_width))
            .max_by_key(|index| widths[*index]);
        let Some(widest) = widest else { return };
        widths[widest] -= 1;
        sum -= 1;
    }
}
