//! The objects of S3. Each bucket exists, and is empty at first.

use std::collections::BTreeMap;

use md5::{Digest as _, Md5};
use stormglass_http::body::Framing;
use stormglass_http::url;

use super::{element, texts, xml};
use crate::answers::Answer;
use crate::call::Request;

/// The time of all objects, in a header and in XML.
const MODIFIED: [&str; 2] = ["Sat, 01 Jan 2000 00:00:00 GMT", "2000-01-01T00:00:00.000Z"];
/// Most keys on a page of a list.
const PAGE: usize = 1000;
/// The parameters that name a setting of a bucket or an object. Settings are accepted, and not kept.
const SETTINGS: [&str; 8] =
    ["acl", "cors", "legal-hold", "lifecycle", "policy", "retention", "tagging", "versioning"];

type Query = BTreeMap<String, String>;

#[derive(Default)]
pub(crate) struct Buckets {
    /// By bucket and key.
    objects: BTreeMap<(String, String), Object>,
    /// The multipart uploads by their ids, each with its parts by their numbers.
    uploads: BTreeMap<String, (Object, BTreeMap<String, Vec<u8>>)>,
}

#[derive(Clone)]
struct Object {
    content: Vec<u8>,
    tag: String,
    headers: Vec<(String, String)>,
}

impl Object {
    fn new(content: Vec<u8>, headers: &[(String, String)]) -> Object {
        let digits = String::from_iter(Md5::digest(&content).iter().map(|it| format!("{it:02x}")));
        let kept = headers.iter().filter(|(name, _)| {
            ["content-type", "content-disposition", "cache-control"].contains(&&**name)
                || name.starts_with("x-amz-meta-")
        });
        Object { content, tag: format!("\"{digits}\""), headers: kept.cloned().collect() }
    }

    /// The whole object, or a range of its bytes.
    fn answer(&self, range: Option<&str>) -> Answer {
        let own =
            [("ETag", &*self.tag), ("Last-Modified", MODIFIED[0]), ("Accept-Ranges", "bytes")];
        let (mut headers, size) = (self.headers.clone(), self.content.len());
        headers.extend(own.map(|(name, value)| (name.to_owned(), value.to_owned())));
        let range = range.and_then(|it| it.strip_prefix("bytes=")?.split_once('-'));
        let range = match range.map(|(first, last)| (first.parse(), last.parse::<usize>())) {
            Some((Ok(first), last)) => {
                first..last.map_or(size, |it| size.min(it.saturating_add(1)))
            }
            Some((Err(_), Ok(length))) => size.saturating_sub(length)..size,
            _ => return Answer { status: 200, headers, body: self.content.clone() },
        };
        if range.is_empty() {
            return error(416, "InvalidRange");
        }
        headers.push((
            "Content-Range".to_owned(),
            format!("bytes {}-{}/{size}", range.start, range.end - 1),
        ));
        Answer { status: 206, headers, body: self.content[range].to_vec() }
    }
}

impl Buckets {
    pub(crate) fn keys(&self) -> impl Iterator<Item = &str> {
        self.objects.keys().map(|(_, key)| &**key)
    }

    /// Carries out a request. `id` is fresh.
    pub(crate) fn answer(&mut self, request: &Request, id: &str) -> Answer {
        let pairs = url::split_query(&request.target).1.split('&');
        let pairs = pairs.map(|pair| pair.split_once('=').unwrap_or((pair, "")));
        let query =
            Query::from_iter(pairs.map(|(name, it)| (name.to_owned(), url::decode_form(it))));
        let (has, place) = (|name: &str| query.contains_key(name), place(request));
        let (bucket, key) = (&*place.0, &*place.1);
        match (&*request.method, key) {
            ("GET", _) if SETTINGS.into_iter().any(has) => xml(200, "Configuration", ""),
            _ if SETTINGS.into_iter().any(has) => empty(200),
            ("GET", "") if has("location") => xml(200, "LocationConstraint", ""),
            ("GET", "") => self.list(bucket, &query),
            ("POST", "") if has("delete") => {
                let keys = texts_of(request, "Key");
                keys.iter()
                    .for_each(|key| _ = self.objects.remove(&(bucket.to_owned(), key.clone())));
                let deleted = keys.iter().map(|key| element("Deleted", &texts(&[("Key", key)])));
                xml(200, "DeleteResult", &String::from_iter(deleted))
            }
            ("HEAD" | "PUT", "") => empty(200),
            ("POST", _) if has("uploads") => {
                let upload = (Object::new(Vec::new(), &request.headers), BTreeMap::new());
                self.uploads.insert(id.to_owned(), upload);
                let names = texts(&[("Bucket", bucket), ("Key", key), ("UploadId", id)]);
                xml(200, "InitiateMultipartUploadResult", &names)
            }
            ("POST", _) if has("uploadId") => self.complete(request, &query["uploadId"], place),
            ("DELETE", _) => {
                match query.get("uploadId") {
                    Some(upload) => drop(self.uploads.remove(upload)),
                    None => drop(self.objects.remove(&place)),
                }
                empty(204)
            }
            ("PUT", _) => self.put(request, &query, place),
            ("GET" | "HEAD", _) => match self.objects.get(&place) {
                Some(object) => object.answer(request.header("range")),
                None => error(404, "NoSuchKey"),
            },
            _ => error(501, "NotImplemented"),
        }
    }

    /// Stores or copies an object, or a part of an upload.
    fn put(&mut self, request: &Request, query: &Query, place: (String, String)) -> Answer {
        let source =
            request.header("x-amz-copy-source").map(|it| split_bucket(url::split_query(it).0));
        let object = match source.as_ref().map(|it| self.objects.get(it)) {
            None => Object::new(content(request), &request.headers),
            Some(None) => return error(404, "NoSuchKey"),
            Some(Some(original)) => {
                let replaces = request.header("x-amz-metadata-directive") == Some("REPLACE");
                let content = original.answer(request.header("x-amz-copy-source-range")).body;
                Object::new(content, if replaces { &request.headers } else { &original.headers })
            }
        };
        let (tag, part) = (object.tag.clone(), query.get("uploadId").zip(query.get("partNumber")));
        match part.map(|(upload, number)| (self.uploads.get_mut(upload), number)) {
            Some((Some((_, parts)), number)) => drop(parts.insert(number.clone(), object.content)),
            Some((None, _)) => return error(404, "NoSuchUpload"),
            None if request.header("if-none-match").is_some()
                && self.objects.contains_key(&place) =>
            {
                return error(412, "PreconditionFailed");
            }
            None => drop(self.objects.insert(place, object)),
        }
        let root = if part.is_some() { "CopyPartResult" } else { "CopyObjectResult" };
        match source {
            Some(_) => xml(200, root, &texts(&[("ETag", &tag), ("LastModified", MODIFIED[1])])),
            None => Answer { headers: vec![("ETag".to_owned(), tag)], ..empty(200) },
        }
    }

    /// The upload stays, since S3 also accepts a repetition of this call.
    fn complete(&mut self, request: &Request, upload: &str, place: (String, String)) -> Answer {
        let Some((begun, parts)) = self.uploads.get(upload) else {
            return error(404, "NoSuchUpload");
        };
        let named = texts_of(request, "PartNumber").into_iter().map(|it| parts.get(&it).cloned());
        let Some(named) = named.collect::<Option<Vec<_>>>() else {
            return error(400, "InvalidPart");
        };
        let object = Object::new(named.concat(), &begun.headers);
        let location = format!("https://{}{}", request.host, request.path());
        let result = texts(&[
            ("Location", &location),
            ("Bucket", &place.0),
            ("Key", &place.1),
            ("ETag", &object.tag),
        ]);
        self.objects.insert(place, object);
        xml(200, "CompleteMultipartUploadResult", &result)
    }

    /// A page of a list, with the elements of both versions of that call.
    fn list(&self, bucket: &str, query: &Query) -> Answer {
        let get = |name| query.get(name).map_or("", String::as_str);
        let (prefix, delimiter) = (get("prefix"), get("delimiter"));
        let after = get("continuation-token").max(get("start-after")).max(get("marker"));
        let most = get("max-keys").parse().unwrap_or(PAGE).min(PAGE);
        let own =
            self.objects.iter().filter(|((its, key), _)| its == bucket && key.starts_with(prefix));
        let entries = own.map(|((_, key), object)| {
            match key[prefix.len()..].find(delimiter).filter(|_| !delimiter.is_empty()) {
                Some(at) => (&key[..prefix.len() + at + delimiter.len()], None),
                None => (&**key, Some(object)),
            }
        });
        let entries = BTreeMap::from_iter(entries.filter(|(name, _)| *name > after));
        let (count, is_cut) = (entries.len().min(most), entries.len() > most);
        let mut page = texts(&[
            ("Name", bucket),
            ("Prefix", prefix),
            ("KeyCount", &count.to_string()),
            ("MaxKeys", &most.to_string()),
            ("IsTruncated", &is_cut.to_string()),
        ]);
        let last = entries.keys().take(most).next_back().filter(|_| is_cut);
        page.extend(last.map(|it| texts(&[("NextContinuationToken", it), ("NextMarker", it)])));
        page.extend(entries.iter().take(most).map(|(name, object)| match object {
            None => element("CommonPrefixes", &texts(&[("Prefix", name)])),
            Some(Object { content, tag, .. }) => {
                let size = &content.len().to_string();
                let fields =
                    [("Key", *name), ("LastModified", MODIFIED[1]), ("ETag", tag), ("Size", size)];
                element("Contents", &texts(&fields))
            }
        }));
        xml(200, "ListBucketResult", &page)
    }
}

/// The bucket and the key of a request. The bucket precedes the endpoint's name in the host, or else begins the path.
fn place(request: &Request) -> (String, String) {
    let host = &*request.host;
    let before_s3 = [".s3.", ".s3-"].iter().find_map(|it| host.rsplit_once(it));
    // The endpoints of other providers have up to three labels, and those of Cloudflare four.
    let labels = host.split('.').filter(|it| *it != "r2").count();
    let first = host.split_once('.').filter(|(first, _)| labels > 3 && *first != "s3");
    match before_s3.or(first) {
        Some((bucket, _)) => {
            (bucket.to_owned(), url::decode(request.path().get(1..).unwrap_or_default()))
        }
        None => split_bucket(request.path()),
    }
}

fn split_bucket(path: &str) -> (String, String) {
    let path = url::decode(path.strip_prefix('/').unwrap_or(path));
    let (bucket, key) = path.split_once('/').unwrap_or((&path, ""));
    (bucket.to_owned(), key.to_owned())
}

/// SDKs wrap a body in chunks of their own, to add signatures or a checksum.
fn content(request: &Request) -> Vec<u8> {
    let (mut content, is_wrapped) =
        (Vec::new(), request.header("x-amz-decoded-content-length").is_some());
    match is_wrapped && Framing::Chunks.read(&mut &request.body[..], &mut content).is_ok() {
        true => content,
        false => request.body.clone(),
    }
}

/// The texts of the elements with this name in the body.
fn texts_of(request: &Request, name: &str) -> Vec<String> {
    let text = String::from_utf8_lossy(&request.body);
    let Ok(document) = roxmltree::Document::parse(&text) else { return Vec::new() };
    let named = document.descendants().filter(|it| it.tag_name().name() == name);
    named.filter_map(|it| it.text()).map(str::to_owned).collect()
}

fn empty(status: u16) -> Answer {
    Answer { status, headers: Vec::new(), body: Vec::new() }
}

fn error(status: u16, code: &str) -> Answer {
    xml(status, "Error", &texts(&[("Code", code), ("Message", code)]))
}
