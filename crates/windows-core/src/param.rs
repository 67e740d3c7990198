//! Conversions of string arguments to the pointer types that the C functions take.

use crate::{HSTRING, PCSTR, PCWSTR, PSTR, PWSTR};

/// A type that can be passed where a `T` is expected, such as `&HSTRING` for [`PCWSTR`].
pub trait Param<T> {
    /// Converts the argument.
    ///
    /// # Safety
    /// The value must outlive the call that uses the result.
    unsafe fn param(self) -> ParamValue<T>;
}

#[doc(hidden)]
pub enum ParamValue<T> {
    Owned(T),
}

impl<T: Copy> ParamValue<T> {
    pub fn abi(&self) -> T {
        let ParamValue::Owned(value) = self;
        *value
    }
}

macro_rules! params {
    ($($from:ty => $to:ident, $value:ident => $pointer:expr;)*) => {$(
        impl Param<$to> for $from {
            unsafe fn param(self) -> ParamValue<$to> {
                let $value = self;
                ParamValue::Owned($pointer)
            }
        }
    )*};
}

params! {
    PCWSTR => PCWSTR, text => text;
    &PCWSTR => PCWSTR, text => *text;
    Option<&PCWSTR> => PCWSTR, text => text.copied().unwrap_or(PCWSTR::null());
    PWSTR => PCWSTR, text => PCWSTR(text.0);
    &HSTRING => PCWSTR, text => PCWSTR(text.as_ptr());
    PCSTR => PCSTR, text => text;
    PSTR => PCSTR, text => PCSTR(text.0);
    Option<&PCSTR> => PCSTR, text => text.copied().unwrap_or(PCSTR::null());
}
