//! The lists of a bucket's objects.

use std::collections::BTreeMap;

use stormglass_http::url;

use super::Buckets;
use super::order::Order;
use crate::answers::Answer;
use crate::aws::{element, texts, xml};

/// Most keys on a page.
const PAGE: usize = 1000;

impl Buckets {
    /// A page of a list, with the elements of both versions of that call.
    pub(super) fn list(&self, order: &Order) -> Answer {
        let (bucket, get) = (&*order.place.0, |name| order.option(name).unwrap_or_default());
        let (prefix, delimiter) = (get("prefix"), get("delimiter"));
        let after = get("continuation-token").max(get("start-after")).max(get("marker"));
        let most = get("max-keys").parse().unwrap_or(PAGE).min(PAGE);
        let is_encoded = get("encoding-type") == "url";
        let spell = |key: &str| match is_encoded {
            true => url::encode(key).replace("%2F", "/"),
            false => key.to_owned(),
        };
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
            ("Prefix", &spell(prefix)),
            ("KeyCount", &count.to_string()),
            ("MaxKeys", &most.to_string()),
            ("IsTruncated", &is_cut.to_string()),
        ]);
        page.extend(is_encoded.then(|| element("EncodingType", "url")));
        if let Some(last) = entries.keys().take(most).next_back().filter(|_| is_cut) {
            page += &texts(&[("NextContinuationToken", last), ("NextMarker", &spell(last))]);
        }
        let owner = (get("fetch-owner") == "true").then_some("<Owner><ID>outside</ID></Owner>");
        page.extend(entries.iter().take(most).map(|(name, object)| match object {
            None => element("CommonPrefixes", &texts(&[("Prefix", &spell(name))])),
            Some(object) => {
                let fields = texts(&[
                    ("Key", &spell(name)),
                    ("LastModified", &object.date()),
                    ("ETag", &object.tag),
                    ("Size", &object.content.len().to_string()),
                ]);
                element("Contents", &(fields + owner.unwrap_or_default()))
            }
        }));
        xml(200, "ListBucketResult", &page)
    }
}
