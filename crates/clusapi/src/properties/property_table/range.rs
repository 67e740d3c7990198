//! The valid range of a numeric property.

use model::property_list::PropertyValue;

/// An inclusive range. If both limits are 0, any number is valid.
#[derive(Clone, Copy, Default, Debug)]
pub struct Range {
    minimum: i128,
    maximum: i128,
}

impl Range {
    pub fn new(minimum: impl Into<i128>, maximum: impl Into<i128>) -> Range {
        Range { minimum: minimum.into(), maximum: maximum.into() }
    }

    pub fn contains(&self, number: i128) -> bool {
        (self.minimum, self.maximum) == (0, 0) || (self.minimum..=self.maximum).contains(&number)
    }
}

/// Returns a value as a number. With `signed`, a DWORD is read as signed.
pub fn number(value: &PropertyValue, signed: bool) -> Option<i128> {
    Some(match value {
        PropertyValue::Dword(number) if signed => number.cast_signed().into(),
        PropertyValue::Dword(number) => (*number).into(),
        PropertyValue::Long(number) => (*number).into(),
        PropertyValue::Ularge(number) | PropertyValue::FileTime(number) => (*number).into(),
        PropertyValue::Large(number) => (*number).into(),
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn range_is_inclusive_and_zeros_mean_unlimited() {
        assert!(Range::new(0, 0).contains(i128::MIN) && Range::default().contains(9));
        let range = Range::new(-1, 5);
        assert!(range.contains(-1) && range.contains(5) && !range.contains(-2) && !range.contains(6));
        assert!(Range::new(0, 5).contains(0) && !Range::new(0, 5).contains(-1));
    }

    #[test]
    fn signed_dword_can_be_negative() {
        let value = PropertyValue::Dword(u32::MAX);
        assert_eq!((number(&value, true), number(&value, false)), (Some(-1), Some(u32::MAX.into())));
        assert_eq!(number(&PropertyValue::Sz("1".into()), false), None);
    }
}
