//! The objects of S3. Each bucket exists, and is empty at first.

mod error;
mod list;
mod object;
mod order;
mod uploads;

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use md5::{Digest as _, Md5};

use self::error::{Error, NO_SUCH_KEY, NO_SUCH_UPLOAD, PRECONDITION_FAILED};
use self::object::{Object, check_write, kept_headers};
use self::order::{Operation, Order, Place};
use self::uploads::{MOST_PARTS, Upload, upload_of};
use super::{element, texts, xml};
use crate::answers::Answer;
use crate::call::Request;
use crate::unsimulated::Unsimulated;

#[derive(Default)]
pub(crate) struct Buckets {
    objects: BTreeMap<Place, Object>,
    /// The buckets that have been created or written to.
    known: BTreeSet<String>,
    /// By their ids.
    uploads: BTreeMap<String, Upload>,
    /// The settings that have been written. Their values are not kept.
    settings: BTreeSet<(Place, &'static str)>,
}

impl Buckets {
    pub(crate) fn keys(&self) -> impl Iterator<Item = &str> {
        self.objects.keys().map(|(_, key)| &**key)
    }

    /// Carries out a request. `id` is fresh, and `date` is the time since 1970.
    pub(crate) fn answer(
        &mut self,
        request: &Request,
        id: &str,
        date: Duration,
    ) -> Result<Answer, Unsimulated> {
        let (order, now) = (Order::of(request)?, UNIX_EPOCH + Duration::from_secs(date.as_secs()));
        self.check_simulated(&order)?;
        let mut answer = self.carry_out(&order, id, now).unwrap_or_else(|Error(status, code)| {
            xml(status, "Error", &texts(&[("Code", code), ("Message", code)]))
        });
        if answer.status < 300 {
            self.note_settings(&order);
            match order.operation {
                Operation::DeleteBucket => _ = self.known.remove(&order.place.0),
                _ if request.method == "PUT" => _ = self.known.insert(order.place.0.clone()),
                _ => {}
            }
        }
        answer.headers.insert(0, ("Date".to_owned(), httpdate::fmt_http_date(now)));
        Ok(answer)
    }

    /// Refuses a request whose answer would depend on state that is not kept.
    fn check_simulated(&self, order: &Order) -> Result<(), Unsimulated> {
        match order.operation {
            Operation::ReadSetting(name)
                if self.settings.contains(&(order.place.clone(), name)) =>
            {
                Err(Unsimulated::of("the read of the changed setting", name))
            }
            Operation::DeleteMany => {
                let mut fields = order.elements("Object").into_iter().flatten();
                let is_simulated = |name: &str, value: &str| {
                    ["Key", "ETag"].contains(&name) || (name, value) == ("VersionId", "null")
                };
                let other = fields.find(|(name, value)| !is_simulated(name, value));
                other.map_or(Ok(()), |(name, _)| Err(Unsimulated::of("the element", &name)))
            }
            _ => Ok(()),
        }
    }

    fn note_settings(&mut self, order: &Order) {
        let has = |start| order.options.keys().any(|name| name.starts_with(start));
        let of_headers = [
            ("x-amz-acl", "acl"),
            ("x-amz-grant-", "acl"),
            ("x-amz-object-lock-legal-hold", "legal-hold"),
            ("x-amz-object-lock-mode", "retention"),
            ("x-amz-tagging", "tagging"),
        ];
        let mut names =
            Vec::from_iter(of_headers.into_iter().filter(|it| has(it.0)).map(|it| it.1));
        if let Operation::WriteSetting(name) = order.operation {
            names.push(name);
        }
        self.settings.extend(names.into_iter().map(|name| (order.place.clone(), name)));
    }

    fn carry_out(&mut self, order: &Order, id: &str, now: SystemTime) -> Result<Answer, Error> {
        if order.expiry().is_some_and(|expiry| now > expiry) {
            return Err(Error(403, "AccessDenied"));
        }
        let place = &order.place;
        Ok(match order.operation {
            Operation::ReadSetting(_) => xml(200, "Configuration", ""),
            Operation::ListBuckets => {
                let bucket = |name: &String| element("Bucket", &texts(&[("Name", name)]));
                let buckets = String::from_iter(self.known.iter().map(bucket));
                xml(200, "ListAllMyBucketsResult", &element("Buckets", &buckets))
            }
            Operation::Locate => xml(200, "LocationConstraint", ""),
            Operation::WriteSetting(_) | Operation::OpenBucket => empty(200),
            Operation::DeleteBucket if self.objects.keys().any(|other| other.0 == place.0) => {
                return Err(Error(409, "BucketNotEmpty"));
            }
            Operation::DeleteBucket => empty(204),
            Operation::List => self.list(order),
            Operation::Get => self.objects.get(place).ok_or(NO_SUCH_KEY)?.answer(order)?,
            Operation::Put => {
                let object = self.sent(order, now)?;
                check_write(order, self.objects.get(place))?;
                let answer = stored(order, &object, "CopyObjectResult");
                self.objects.insert(place.clone(), object);
                answer
            }
            Operation::Delete => {
                check_write(order, self.objects.get(place))?;
                self.objects.remove(place);
                empty(204)
            }
            Operation::DeleteMany => self.delete_many(order),
            Operation::BeginUpload => self.begin_upload(order, id, now),
            Operation::PutPart => self.put_part(order, now)?,
            Operation::CompleteUpload => self.complete_upload(order)?,
            Operation::AbortUpload => {
                self.uploads.remove(order.option("uploadId").unwrap_or_default());
                empty(204)
            }
        })
    }

    /// The object or the part that a request sends or copies.
    fn sent(&self, order: &Order, now: SystemTime) -> Result<Object, Error> {
        let Some(source) = order.source() else {
            let content = order.content();
            let is_wrong = |digest| digest != BASE64_STANDARD.encode(Md5::digest(&content));
            return match order.option("content-md5").is_some_and(is_wrong) {
                true => Err(Error(400, "BadDigest")),
                false => Ok(Object::new(content, kept_headers(order), now)),
            };
        };
        let original = self.objects.get(&source).ok_or(NO_SUCH_KEY)?;
        if !original.check_read(order, "x-amz-copy-source-")? {
            return Err(PRECONDITION_FAILED);
        }
        let range = original.range(order.option("x-amz-copy-source-range"))?;
        let content = &original.content[range.unwrap_or(0..original.content.len())];
        let headers = match order.option("x-amz-metadata-directive") {
            Some("REPLACE") => kept_headers(order),
            _ => original.headers.clone(),
        };
        Ok(Object::new(content.to_vec(), headers, now))
    }

    fn delete_many(&mut self, order: &Order) -> Answer {
        let is_quiet = order
            .elements("Delete")
            .iter()
            .any(|it| it.get("Quiet").is_some_and(|it| it == "true"));
        let mut result = String::new();
        for fields in order.elements("Object") {
            let place = (order.place.0.clone(), fields.get("Key").cloned().unwrap_or_default());
            let refusal = fields.get("ETag").and_then(|tag| match self.objects.get(&place) {
                Some(object) => (!object.has_any(tag)).then_some(PRECONDITION_FAILED),
                None => Some(NO_SUCH_KEY),
            });
            let key = ("Key", &*place.1);
            if let Some(Error(_, code)) = refusal {
                result += &element("Error", &texts(&[key, ("Code", code), ("Message", code)]));
            } else {
                self.objects.remove(&place);
                result.extend((!is_quiet).then(|| element("Deleted", &texts(&[key]))));
            }
        }
        xml(200, "DeleteResult", &result)
    }

    fn begin_upload(&mut self, order: &Order, id: &str, now: SystemTime) -> Answer {
        let (place, headers) = (order.place.clone(), kept_headers(order));
        let names = texts(&[("Bucket", &place.0), ("Key", &place.1), ("UploadId", id)]);
        let upload = Upload { place, headers, began: now, parts: BTreeMap::new(), completed: None };
        self.uploads.insert(id.to_owned(), upload);
        xml(200, "InitiateMultipartUploadResult", &names)
    }

    fn put_part(&mut self, order: &Order, now: SystemTime) -> Result<Answer, Error> {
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

    fn complete_upload(&mut self, order: &Order) -> Result<Answer, Error> {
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

/// The answer for a new object or part. That for a copy is XML with this root.
fn stored(order: &Order, object: &Object, root: &str) -> Answer {
    match order.source() {
        Some(_) => {
            xml(200, root, &texts(&[("ETag", &object.tag), ("LastModified", &object.date())]))
        }
        None => Answer { headers: vec![("ETag".to_owned(), object.tag.clone())], ..empty(200) },
    }
}

fn empty(status: u16) -> Answer {
    Answer { status, headers: Vec::new(), body: Vec::new() }
}
