//! Reads text as editors and shells save it.

use std::borrow::Cow;

use crate::Error;
use crate::limits::QUOTED_CHARS_MAX;

/// Decodes UTF-8 or UTF-16, with or without a byte order mark. JSON starts with an ASCII character.
pub(crate) fn decode(bytes: &[u8]) -> Result<Cow<'_, str>, Error> {
    let text = match bytes {
        [0xff, 0xfe, rest @ ..] => return utf16(rest, u16::from_le_bytes),
        [0xfe, 0xff, rest @ ..] => return utf16(rest, u16::from_be_bytes),
        [_, 0, ..] => return utf16(bytes, u16::from_le_bytes),
        [0, _, ..] => return utf16(bytes, u16::from_be_bytes),
        [0xef, 0xbb, 0xbf, rest @ ..] => rest,
        _ => bytes,
    };
    let text = str::from_utf8(text).map_err(|_| Error::Encoding)?;
    Ok(Cow::Borrowed(text))
}

fn utf16(bytes: &[u8], unit: fn([u8; 2]) -> u16) -> Result<Cow<'static, str>, Error> {
    let (units, []) = bytes.as_chunks() else {
        return Err(Error::Encoding);
    };
    let text = char::decode_utf16(units.iter().copied().map(unit));
    text.collect::<Result<_, _>>().map_err(|_| Error::Encoding)
}

/// Makes a file's text safe to print in one line.
pub(crate) fn quoted(text: &str) -> String {
    let each = text.chars().take(QUOTED_CHARS_MAX).map(|c| match c {
        ' '..='~' => c.to_string(),
        _ => c.escape_default().to_string(),
    });
    each.collect()
}
