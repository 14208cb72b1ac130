//! Checks documents that are still text, as a server holds them.

use serde_json::Value;

use crate::{Mismatch, Schema};

impl Schema {
    /// As [`Schema::check`].
    pub fn check_text(&self, document: &[u8]) -> Result<(), Mismatch> {
        self.check(&parse(document)?)
    }

    /// As [`Schema::admit`]. Returns the new text if the input has changed.
    pub fn admit_text(&self, input: &[u8]) -> Result<Option<Vec<u8>>, Mismatch> {
        let mut input = parse(input)?;
        let changed = self.admit(&mut input)?;
        Ok(changed.then(|| input.to_string().into_bytes()))
    }

    /// As [`Schema::admit_text`], for one input on each line. A mismatch names the first wrong input.
    pub fn admit_lines(&self, inputs: &[u8]) -> Result<Option<Vec<u8>>, Mismatch> {
        let mut admitted = Vec::with_capacity(inputs.len());
        let lines = inputs.split(|byte| *byte == b'\n');
        for (index, line) in lines.filter(|line| !line.is_empty()).enumerate() {
            let changed = self.admit_text(line).map_err(|mut mismatch| {
                mismatch.path.insert_str(0, &format!("/inputs/{index}"));
                mismatch
            })?;
            admitted.extend_from_slice(changed.as_deref().unwrap_or(line));
            admitted.push(b'\n');
        }
        Ok((admitted != inputs).then_some(admitted))
    }
}

fn parse(document: &[u8]) -> Result<Value, Mismatch> {
    // The parser's own error may quote the document.
    serde_json::from_slice(document).map_err(|_| Mismatch {
        path: String::new(),
        message: "the document is not JSON".to_owned(),
    })
}
