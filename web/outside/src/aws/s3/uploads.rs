//! Uploads in parts.

use std::collections::BTreeMap;
use std::time::SystemTime;

use md5::{Digest as _, Md5};

use super::error::{Error, NO_SUCH_UPLOAD};
use super::object::{Object, digits_of};
use super::order::{Order, Place};
use crate::answers::Answer;

pub(super) const MOST_PARTS: u32 = 10_000;

pub(super) struct Upload {
    pub(super) place: Place,
    /// Those of its object.
    pub(super) headers: Vec<(String, String)>,
    /// The time of its beginning, which S3 gives to its object.
    pub(super) began: SystemTime,
    /// By their numbers.
    pub(super) parts: BTreeMap<u32, Object>,
    /// The answer to its completion. S3 also accepts a repetition of that call.
    pub(super) completed: Option<Answer>,
}

/// The upload that a request names.
pub(super) fn upload_of<'u>(
    uploads: &'u mut BTreeMap<String, Upload>,
    order: &Order,
) -> Result<&'u mut Upload, Error> {
    let upload = order.option("uploadId").and_then(|id| uploads.get_mut(id));
    upload.filter(|upload| upload.place == order.place).ok_or(NO_SUCH_UPLOAD)
}

impl Upload {
    /// Joins the parts that a request lists.
    pub(super) fn joined(&self, order: &Order) -> Result<Object, Error> {
        let (mut content, mut digests, mut previous) = (Vec::new(), Vec::new(), 0);
        let listed = order.elements("Part");
        for fields in &listed {
            let number = fields.get("PartNumber").and_then(|it| it.parse().ok()).unwrap_or(0);
            let has_its_tag = |part: &&Object| fields.get("ETag").is_none_or(|it| part.has_any(it));
            let part = self.parts.get(&number).filter(has_its_tag);
            let part = part.ok_or(Error(400, "InvalidPart"))?;
            if std::mem::replace(&mut previous, number) >= number {
                return Err(Error(400, "InvalidPartOrder"));
            }
            content.extend(&part.content);
            digests.extend(Md5::digest(&part.content));
        }
        if listed.is_empty() {
            return Err(Error(400, "MalformedXML"));
        }
        if order.option("x-amz-mp-object-size").is_some_and(|it| it.parse() != Ok(content.len())) {
            return Err(Error(400, "InvalidRequest"));
        }
        let tag = format!("\"{}-{}\"", digits_of(&digests), listed.len());
        Ok(Object { content, tag, modified: self.began, headers: self.headers.clone() })
    }
}
