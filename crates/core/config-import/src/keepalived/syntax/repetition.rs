//! `~SEQ` and `~LST`, which repeat the rest of their line with different values of parameters.

pub(super) struct Repetition<'a> {
    pub names: Vec<&'a str>,
    /// The values of `names` in each round. Lazy, because a sequence can have billions of rounds.
    pub rounds: Box<dyn Iterator<Item = Vec<String>> + 'a>,
    pub body: &'a str,
}

impl<'a> Repetition<'a> {
    /// Parses a line such as `~SEQ(N, 1, 3) 10.0.${N}.1`.
    pub(super) fn parse(line: &'a str) -> Option<Repetition<'a>> {
        let (keyword, rest) = line.split_once('(')?;
        let (arguments, body) = rest.split_once(')')?;
        match keyword.trim_end() {
            "~SEQ" => Self::sequence(arguments, body, |number| number.to_string()),
            "~SEQx" => Self::sequence(arguments, body, |number| format!("{number:x}")),
            "~LST" => Self::list(arguments.trim(), body),
            _ => None,
        }
    }

    fn sequence(arguments: &'a str, body: &'a str, format: fn(i64) -> String) -> Option<Repetition<'a>> {
        let (name, numbers) = arguments.split_once(',')?;
        let direction = |start: i64, end: i64| if end < start { -1 } else { 1 };
        let (start, step, end) = match numbers.split(',').map(integer).collect::<Option<Vec<_>>>()?[..] {
            [end] => (direction(0, end), direction(0, end), end),
            [start, end] => (start, direction(start, end), end),
            [start, step, end] if step != 0 => (start, step, end),
            _ => return None,
        };
        if (end - start).signum() == -step.signum() {
            return None;
        }
        let rounds = (0..=(end - start) / step).map(move |round| vec![format(start + round * step)]);
        Some(Repetition { names: vec![name.trim()], rounds: Box::new(rounds), body })
    }

    fn list(arguments: &'a str, body: &'a str) -> Option<Repetition<'a>> {
        let separator = if arguments.starts_with('{') { '}' } else { ',' };
        let mut tuples = arguments.split_terminator(separator).map(|tuple| {
            let items = tuple.split_once('{').map_or(tuple, |(_, items)| items);
            items.split(',').map(str::trim)
        });
        let names = tuples.next()?.collect();
        if tuples.clone().count() == 0 {
            return None;
        }
        Some(Repetition { names, rounds: Box::new(tuples.map(|tuple| tuple.map(str::to_owned).collect())), body })
    }
}

/// Parses 32 bits, so that arithmetic on the result cannot overflow.
fn integer(text: &str) -> Option<i64> {
    let radix = if text.contains("0x") { 16 } else { 10 };
    i32::from_str_radix(&text.trim().replacen("0x", "", 1), radix).ok().map(i64::from)
}
