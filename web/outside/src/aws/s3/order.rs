//! Reads a request to S3, and refuses the operations, headers and parameters that are not simulated.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use stormglass_http::body::Framing;
use stormglass_http::url;

use crate::call::Request;
use crate::unsimulated::Unsimulated;

/// The parameters that name a setting of a bucket or an object.
const SETTINGS: [&str; 8] =
    ["acl", "cors", "legal-hold", "lifecycle", "policy", "retention", "tagging", "versioning"];

/// The headers and parameters that any operation may have: signatures, checksums, and settings that change no answer
/// about an object. A final `*` stands for any characters.
const OF_ALL: &str = "AWSAccessKeyId Expires Signature x-amz-acl x-amz-algorithm x-amz-api-version \
    x-amz-bucket-object-lock-enabled x-amz-bypass-governance-retention x-amz-checksum-* x-amz-content-sha256 \
    x-amz-credential x-amz-date x-amz-decoded-content-length x-amz-expected-bucket-owner x-amz-expires x-amz-grant-* \
    x-amz-meta-* x-amz-object-lock-* x-amz-object-ownership x-amz-region-set x-amz-request-payer x-amz-s3session-token \
    x-amz-sdk-* x-amz-security-token x-amz-server-side-encryption x-amz-server-side-encryption-aws-kms-key-id \
    x-amz-server-side-encryption-bucket-key-enabled x-amz-server-side-encryption-context x-amz-signature \
    x-amz-signedheaders x-amz-source-expected-bucket-owner x-amz-storage-class x-amz-tagging x-amz-tagging-directive \
    x-amz-te x-amz-trailer x-amz-user-agent x-amz-website-redirect-location";

/// The parameters that turn the read of an object into another operation. S3 ignores unknown ones, such as `?v=3`.
const OTHER_READS: [&str; 5] = ["attributes", "partNumber", "torrent", "uploadId", "versionId"];

/// The storage classes whose objects cannot be read before they are restored.
const ARCHIVES: [&str; 2] = ["GLACIER", "DEEP_ARCHIVE"];

/// A bucket and a key. The key of the bucket itself is empty.
pub(super) type Place = (String, String);

#[derive(Clone, Copy)]
pub(super) enum Operation {
    ReadSetting(&'static str),
    WriteSetting(&'static str),
    ListBuckets,
    Locate,
    /// Creates a bucket, or asks if it exists.
    OpenBucket,
    DeleteBucket,
    List,
    Get,
    Put,
    Delete,
    DeleteMany,
    BeginUpload,
    PutPart,
    CompleteUpload,
    AbortUpload,
}

/// A request in which each part is simulated.
pub(super) struct Order<'r> {
    pub(super) request: &'r Request,
    pub(super) operation: Operation,
    pub(super) place: Place,
    /// The headers and the parameters. A presigned URL has the headers `x-amz-*` as parameters.
    pub(super) options: BTreeMap<String, String>,
}

impl Operation {
    fn of(method: &str, key: &str, has: impl Fn(&str) -> bool) -> Option<Operation> {
        Some(match (method, key, SETTINGS.into_iter().find(|name| has(name))) {
            ("GET", _, Some(setting)) => Self::ReadSetting(setting),
            ("PUT" | "DELETE", _, Some(setting)) => Self::WriteSetting(setting),
            ("GET", "", _) if has("location") => Self::Locate,
            ("GET", "", _) => Self::List,
            ("HEAD" | "PUT", "", _) => Self::OpenBucket,
            ("DELETE", "", _) => Self::DeleteBucket,
            ("POST", "", _) if has("delete") => Self::DeleteMany,
            (_, "", _) => return None,
            ("POST", ..) if has("uploads") => Self::BeginUpload,
            ("PUT", ..) if has("uploadId") && has("partNumber") => Self::PutPart,
            ("POST", ..) if has("uploadId") => Self::CompleteUpload,
            ("DELETE", ..) if has("uploadId") => Self::AbortUpload,
            ("GET" | "HEAD", ..) => Self::Get,
            ("PUT", ..) => Self::Put,
            ("DELETE", ..) => Self::Delete,
            _ => return None,
        })
    }

    /// The further headers and parameters that it takes.
    fn options(self) -> &'static str {
        match self {
            Self::ReadSetting(name) | Self::WriteSetting(name) => name,
            Self::Locate => "location",
            Self::ListBuckets | Self::OpenBucket | Self::DeleteBucket => "",
            Self::List => {
                "continuation-token delimiter encoding-type fetch-owner list-type marker max-keys prefix start-after"
            }
            Self::Get => "if-match if-modified-since if-none-match if-unmodified-since response-*",
            Self::Put => {
                "if-match if-none-match x-amz-copy-source x-amz-copy-source-if-* x-amz-metadata-directive"
            }
            Self::Delete => "if-match",
            Self::DeleteMany => "delete",
            Self::BeginUpload => "uploads",
            Self::PutPart => {
                "partNumber uploadId x-amz-copy-source x-amz-copy-source-if-* x-amz-copy-source-range"
            }
            Self::CompleteUpload => "if-match if-none-match uploadId x-amz-mp-object-size",
            Self::AbortUpload => "uploadId",
        }
    }

    /// False for a parameter that S3 ignores.
    fn heeds(self, parameter: &str) -> bool {
        parameter.starts_with("x-amz-")
            || match self {
                Self::Get => OTHER_READS.contains(&parameter),
                _ => !parameter.starts_with("x-"),
            }
    }

    fn simulates(self, name: &str, value: &str) -> bool {
        let mut known = OF_ALL.split(' ').chain(self.options().split(' '));
        let fits = |pattern: &str| {
            pattern.strip_suffix('*').map_or(pattern == name, |start| name.starts_with(start))
        };
        match (name, self) {
            // This is the only version in a bucket without versions.
            ("versionId", _) => value == "null",
            ("if-none-match", Self::Put | Self::CompleteUpload) => value == "*",
            ("x-amz-storage-class", _) => !ARCHIVES.contains(&value),
            ("x-amz-copy-source", _) if value.contains('?') => value.ends_with("?versionId=null"),
            _ => known.any(fits),
        }
    }
}

impl Order<'_> {
    pub(super) fn of(request: &Request) -> Result<Order<'_>, Unsimulated> {
        let (place, query) = (place(request), parameters(request));
        let operation = match (&*place.0, &*request.method) {
            ("", "GET") => Some(Operation::ListBuckets),
            ("", _) => None,
            (_, method) => Operation::of(method, &place.1, |name| query.contains_key(name)),
        };
        let Some(operation) = operation else {
            let names = String::from_iter(query.keys().take(1).map(|name| format!("?{name}")));
            return Err(Unsimulated::of("the operation", &(request.method.clone() + &names)));
        };
        let parameters = query.iter().filter(|(name, _)| operation.heeds(name));
        let headers = request.headers.iter().map(|(name, value)| (name, value));
        let headers =
            headers.filter(|(name, _)| name.starts_with("if-") || name.starts_with("x-amz-"));
        let mut all = (parameters.map(|option| ("the parameter", option)))
            .chain(headers.map(|option| ("the header", option)));
        match all.find(|(_, (name, value))| !operation.simulates(name, value)) {
            Some((kind, (name, _))) => Err(Unsimulated::of(kind, name)),
            None => {
                let options = query.into_iter().chain(request.headers.clone()).collect();
                Ok(Order { request, operation, place, options })
            }
        }
    }

    pub(super) fn option(&self, name: &str) -> Option<&str> {
        self.options.get(name).map(String::as_str)
    }

    /// The original of a copy.
    pub(super) fn source(&self) -> Option<Place> {
        Some(split_bucket(url::split_query(self.option("x-amz-copy-source")?).0))
    }

    /// The time at which a presigned URL expires, by version 2 or 4 of the signature.
    pub(super) fn expiry(&self) -> Option<SystemTime> {
        let seconds = |name| self.option(name)?.parse().ok().map(Duration::from_secs);
        if let Some(since_1970) = seconds("Expires") {
            return UNIX_EPOCH.checked_add(since_1970);
        }
        let lifetime = seconds("x-amz-expires")?;
        // The date has the form `20270101T120000Z`.
        let mut date =
            self.option("x-amz-date").filter(|it| it.len() == 16 && it.is_ascii())?.to_owned();
        for (position, separator) in [(13, ':'), (11, ':'), (6, '-'), (4, '-')] {
            date.insert(position, separator);
        }
        humantime::parse_rfc3339(&date).ok()?.checked_add(lifetime)
    }

    /// The body. SDKs wrap it in chunks of their own, to add signatures or a checksum.
    pub(super) fn content(&self) -> Vec<u8> {
        let (body, mut content) = (&self.request.body, Vec::new());
        let is_wrapped = self.option("x-amz-decoded-content-length").is_some();
        match is_wrapped && Framing::Chunks.read(&mut &body[..], &mut content).is_ok() {
            true => content,
            false => body.clone(),
        }
    }

    /// The elements with this name in the XML of the body, each as the texts of its children.
    pub(super) fn elements(&self, name: &str) -> Vec<BTreeMap<String, String>> {
        let text = String::from_utf8_lossy(&self.request.body);
        let Ok(document) = roxmltree::Document::parse(&text) else { return Vec::new() };
        let field = |child: roxmltree::Node| {
            (child.tag_name().name().to_owned(), child.text().unwrap_or_default().to_owned())
        };
        let named = document.descendants().filter(|node| node.tag_name().name() == name);
        named
            .map(|node| node.children().filter(|it| it.is_element()).map(field).collect())
            .collect()
    }
}

fn parameters(request: &Request) -> BTreeMap<String, String> {
    let pairs = url::split_query(&request.target).1.split('&').filter(|pair| !pair.is_empty());
    let decoded = |(name, value): (&str, &str)| {
        let small = Some(name.to_ascii_lowercase()).filter(|it| it.starts_with("x-"));
        (small.unwrap_or_else(|| name.to_owned()), url::decode_form(value))
    };
    pairs.map(|pair| pair.split_once('=').unwrap_or((pair, ""))).map(decoded).collect()
}

/// The bucket precedes the endpoint's name in the host, or else begins the path.
fn place(request: &Request) -> Place {
    let host = &*request.host;
    let before_s3 = [".s3.", ".s3-"].iter().find_map(|it| host.rsplit_once(it));
    // The endpoints of other providers have up to three labels, and those of Cloudflare four.
    let labels = host.split('.').filter(|it| *it != "r2").count();
    let has_bucket = labels > 3 && host.parse::<Ipv4Addr>().is_err();
    let first = host.split_once('.').filter(|(first, _)| has_bucket && *first != "s3");
    match before_s3.or(first) {
        Some((bucket, _)) => {
            (bucket.to_owned(), url::decode(request.path().get(1..).unwrap_or_default()))
        }
        None => split_bucket(request.path()),
    }
}

fn split_bucket(path: &str) -> Place {
    let path = url::decode(path.strip_prefix('/').unwrap_or(path));
    let (bucket, key) = path.split_once('/').unwrap_or((&path, ""));
    (bucket.to_owned(), key.to_owned())
}
