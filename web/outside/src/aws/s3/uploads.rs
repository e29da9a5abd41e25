//! Uploads in parts.

use std::collections::BTreeMap;
use std::time::SystemTime;

use md5::{Digest as _, Md5};

use super::object::{Object, check_write, digits_of, kept_headers};
use super::order::{Order, Place};
use super::{Buckets, Error, stored};
use crate::answers::Answer;
use crate::aws::{texts, xml};

const NO_SUCH_UPLOAD: Error = Error(404, "NoSuchUpload");
const MOST_PARTS: u32 = 10_000;

pub(super) struct Upload {
    place: Place,
    /// Those of its object.
    headers: Vec<(String, String)>,
    /// The time of its beginning, which S3 gives to its object.
    began: SystemTime,
    /// By their numbers.
    parts: BTreeMap<u32, Object>,
    /// The answer to its completion. S3 also accepts a repetition of that call.
    completed: Option<Answer>,
}

/// The upload that a request names.
fn upload_of<'u>(
    uploads: &'u mut BTreeMap<String, Upload>,
    order: &Order,
) -> Result<&'u mut Upload, Error> {
    let upload = order.option("uploadId").and_then(|id| uploads.get_mut(id));
    upload.filter(|upload| upload.place == order.place).ok_or(NO_SUCH_UPLOAD)
}

impl Upload {
    /// Joins the parts that a request lists.
    fn joined(&self, order: &Order) -> Result<Object, Error> {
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

impl Buckets {
    pub(super) fn begin_upload(&mut self, order: &Order, id: &str, now: SystemTime) -> Answer {
        let (place, headers) = (order.place.clone(), kept_headers(order));
        let names = texts(&[("Bucket", &place.0), ("Key", &place.1), ("UploadId", id)]);
        let upload = Upload { place, headers, began: now, parts: BTreeMap::new(), completed: None };
        self.uploads.insert(id.to_owned(), upload);
        xml(200, "InitiateMultipartUploadResult", &names)
    }

    pub(super) fn put_part(&mut self, order: &Order, now: SystemTime) -> Result<Answer, Error> {
        let number = order.option("partNumber").and_then(|it| it.parse().ok());
        let number = number.filter(|it| (1..=MOST_PARTS).contains(it));
        let (number, part) = (number.ok_or(Error(400, "InvalidArgument"))?, self.sent(order, now)?);
        let upload = upload_of(&mut self.uploads, order)?;
        if upload.completed.is_some() {
            return Err(NO_SUCH_UPLOAD);
        }
        let answer = stored(order, &part, "CopyPartResult");
        upload.parts.insert(number, part);
        Ok(answer)
    }

    pub(super) fn complete_upload(&mut self, order: &Order) -> Result<Answer, Error> {
        let upload = upload_of(&mut self.uploads, order)?;
        if let Some(first) = &upload.completed {
            return Ok(first.clone());
        }
        let object = upload.joined(order)?;
        check_write(order, self.objects.get(&order.place))?;
        let result = texts(&[
            ("Location", &format!("https://{}{}", order.request.host, order.request.path())),
            ("Bucket", &order.place.0),
            ("Key", &order.place.1),
            ("ETag", &object.tag),
        ]);
        self.objects.insert(order.place.clone(), object);
        upload.parts.clear();
        Ok(upload.completed.insert(xml(200, "CompleteMultipartUploadResult", &result)).clone())
    }
}
