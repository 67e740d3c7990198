//! A key that is too large for one message travels as consecutive views with the same path.

use crate::MESSAGE_BYTES_MAX;
use crate::client::KeyView;
use prost::Message;

const PAGE_BYTES: usize = 1 << 20;

/// A key that fits stays whole, because clients of 0.4 do not join pages.
pub fn into_pages(mut key: KeyView) -> Vec<KeyView> {
    if key.encoded_len() <= MESSAGE_BYTES_MAX - PAGE_BYTES / 4 {
        return vec![key];
    }
    let (names, values) = (std::mem::take(&mut key.keys), std::mem::take(&mut key.values));
    let names = split(names, String::len).into_iter().map(|keys| KeyView { keys, ..key.clone() });
    let values = split(values, Message::encoded_len).into_iter().map(|values| KeyView { values, ..key.clone() });
    names.chain(values).collect()
}

fn split<T>(items: Vec<T>, bytes_of: impl Fn(&T) -> usize) -> Vec<Vec<T>> {
    let (mut pages, mut bytes) = (Vec::<Vec<T>>::new(), PAGE_BYTES);
    for item in items {
        if bytes >= PAGE_BYTES {
            pages.push(Vec::new());
            bytes = 0;
        }
        bytes += bytes_of(&item);
        pages.last_mut().expect("one was just added").push(item);
    }
    pages
}

/// Returns one view for each key.
pub fn join_pages(pages: impl IntoIterator<Item = KeyView>) -> Vec<KeyView> {
    let mut keys = Vec::<KeyView>::new();
    for page in pages {
        match keys.last_mut().filter(|key| key.path == page.path) {
            Some(key) => {
                key.keys.extend(page.keys);
                key.values.extend(page.values);
            }
            None => keys.push(page),
        }
    }
    keys
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::client::ValueView;

    #[test]
    fn large_key_is_split_into_pages_that_add_up_to_it() {
        let value = |number: usize| ValueView { name: format!("{number:0>16000}"), value: None };
        let keys = Vec::from_iter((0..70_000).map(|number| format!("{number:0>250}")));
        let large = KeyView { path: "A".into(), keys, values: (0..1_100).map(value).collect(), ..KeyView::default() };
        let small = KeyView { path: "B".into(), values: vec![value(1)], ..KeyView::default() };
        let pages = [into_pages(large.clone()), into_pages(small.clone())].concat();
        assert!(pages.iter().all(|page| page.encoded_len() < 2 * PAGE_BYTES));
        assert!(join_pages(pages) == [large, small]);
    }
}
