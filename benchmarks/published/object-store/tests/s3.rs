//! The simulated S3 with the crate `object_store`.

use std::time::Duration;

use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use object_store::aws::{AmazonS3, AmazonS3Builder, Checksum, S3CopyIfNotExists};
use object_store::list::{PaginatedListOptions, PaginatedListStore as _};
use object_store::path::Path;
use object_store::{
    Attribute, Attributes, Error, GetOptions, GetRange, ObjectMeta, ObjectStore as _,
    ObjectStoreExt as _, PutMode, PutOptions, Result, UpdateVersion,
};
use stormglass::campaigns::{Options, campaign};
use stormglass::process::faults::LOST_ANSWER;
use stormglass::{Executable, Faults, Programs, Settings, check};

fn builder() -> AmazonS3Builder {
    AmazonS3Builder::new().with_endpoint("http://s3").with_allow_http(true).with_bucket_name("data")
}

fn store() -> AmazonS3 {
    builder().with_skip_signature(true).build().unwrap()
}

fn beside_s3<F: Future<Output = Result<()>> + 'static>(
    name: &'static str,
    main: impl Fn() -> F + Copy + Send + Sync + 'static,
) -> Programs {
    Programs::new(name, 1, move |_| async move { main().await.unwrap() })
        .beside("s3", 1, |_| Executable::s3())
        .must_end("node")
}

fn no_faults() -> Settings {
    Settings { faults: Faults::NONE, ..Settings::default() }
}

/// Runs a function without faults: once without credentials, and once with signatures and checksums.
fn check_calls<F: Future<Output = Result<()>> + 'static>(
    name: &'static str,
    calls: fn(AmazonS3) -> F,
) {
    let main = move || async move {
        let builder = builder().with_copy_if_not_exists(S3CopyIfNotExists::Multipart);
        calls(builder.clone().with_skip_signature(true).build()?).await?;
        let signed = builder.with_access_key_id("any").with_secret_access_key("any");
        let signed = signed.with_bucket_name("other").with_checksum_algorithm(Checksum::SHA256);
        calls(signed.build()?).await
    };
    check(&beside_s3(name, main).settings(no_faults()), 0..1);
}

async fn read(store: &AmazonS3, path: &Path) -> Result<Vec<u8>> {
    Ok(store.get(path).await?.bytes().await?.into())
}

fn keys(objects: Vec<ObjectMeta>) -> Vec<String> {
    objects.into_iter().map(|object| object.location.into()).collect()
}

#[test]
fn objects_are_written_read_copied_and_deleted() {
    check_calls("objects", |store| async move {
        let [path, copy, moved] = ["ä b/c+d&<e>%", "copy", "moved"].map(Path::from);
        assert!(matches!(store.head(&path).await, Err(Error::NotFound { .. })));
        let attributes = Attributes::from_iter([
            (Attribute::ContentType, "text/plain"),
            (Attribute::Metadata("owner".into()), "ann"),
        ]);
        let options = PutOptions { attributes: attributes.clone(), ..PutOptions::default() };
        let written = store.put_opts(&path, "0123456789".into(), options).await?;
        let head = store.head(&path).await?;
        assert_eq!((head.size, &head.e_tag), (10, &written.e_tag));
        assert_eq!(store.list(None).try_collect::<Vec<_>>().await?, [head]);
        assert_eq!(store.get(&path).await?.attributes, attributes);

        assert_eq!(store.get_ranges(&path, &[1..3, 8..10]).await?, ["12", "89"]);
        for (range, part) in [(GetRange::Suffix(3), "789"), (GetRange::Offset(6), "6789")] {
            let options = GetOptions::new().with_range(Some(range));
            assert_eq!(store.get_opts(&path, options).await?.bytes().await?, part);
        }
        assert!(store.get_range(&path, 10..12).await.is_err());

        store.copy(&path, &copy).await?;
        let refused = store.copy_if_not_exists(&path, &copy).await;
        assert!(matches!(refused, Err(Error::AlreadyExists { .. })));
        store.rename_if_not_exists(&copy, &moved).await?;
        assert_eq!(read(&store, &moved).await?, b"0123456789");
        assert!(matches!(store.copy(&copy, &moved).await, Err(Error::NotFound { .. })));
        store.delete(&path).await?;
        assert_eq!(keys(store.list(None).try_collect().await?), ["moved"]);
        Ok(())
    });
}

#[test]
fn lists_have_delimiters_offsets_and_pages() {
    check_calls("lists", |store| async move {
        let all = ["a/1", "a/2", "a/x/3", "b", "c/4"];
        for key in all {
            store.put(&key.into(), key.into()).await?;
        }
        let level = store.list_with_delimiter(Some(&"a".into())).await?;
        assert_eq!(level.common_prefixes, ["a/x".into()]);
        assert_eq!(keys(level.objects), ["a/1", "a/2"]);
        assert_eq!(
            keys(store.list_with_offset(None, &"a/2".into()).try_collect().await?),
            all[2..]
        );

        let (mut pages, mut page_token) = (Vec::new(), None);
        while pages.is_empty() || page_token.is_some() {
            let options =
                PaginatedListOptions { max_keys: Some(2), page_token, ..Default::default() };
            let page = store.list_paginated(None, options).await?;
            pages.push(keys(page.result.objects));
            page_token = page.page_token;
        }
        assert_eq!(pages, Vec::from_iter(all.chunks(2)));

        let doomed = stream::iter(["a/1", "b", "missing"]).map(|key| Ok(key.into()));
        assert_eq!(store.delete_stream(doomed.boxed()).try_collect::<Vec<_>>().await?.len(), 3);
        assert_eq!(keys(store.list(None).try_collect().await?), ["a/2", "a/x/3", "c/4"]);
        Ok(())
    });
}

#[test]
fn an_upload_in_parts_appears_when_it_is_complete() {
    check_calls("uploads", |store| async move {
        let (path, parts) = (Path::from("large"), [vec![1; 300_000], vec![2; 10]]);
        let mut upload = store.put_multipart(&path).await?;
        let [first, second] = parts.clone().map(|part| upload.put_part(part.into()));
        second.await?;
        first.await?;
        assert!(matches!(store.head(&path).await, Err(Error::NotFound { .. })));
        upload.complete().await?;
        let mut aborted = store.put_multipart(&path).await?;
        aborted.put_part("other".into()).await?;
        aborted.abort().await?;
        assert!(aborted.complete().await.is_err());
        assert!(read(&store, &path).await? == parts.concat());
        Ok(())
    });
}

#[test]
fn puts_and_gets_obey_their_conditions() {
    check_calls("conditions", |store| async move {
        let path = Path::from("lease");
        let put = async |text: &'static str, mode: PutMode| {
            store.put_opts(&path, text.into(), mode.into()).await
        };
        let first = UpdateVersion::from(put("first", PutMode::Create).await?);
        assert!(matches!(put("late", PutMode::Create).await, Err(Error::AlreadyExists { .. })));
        let created = store.head(&path).await?.last_modified;
        tokio::time::sleep(Duration::from_secs(2)).await;
        let second = put("second", PutMode::Update(first.clone())).await?;
        let stale = put("stale", PutMode::Update(first.clone())).await;
        assert!(matches!(stale, Err(Error::Precondition { .. })));
        assert_eq!(read(&store, &path).await?, b"second");

        let changed = store.head(&path).await?.last_modified;
        let (get, any) = (async |options| store.get_opts(&path, options).await, GetOptions::new);
        for old in [
            any().with_if_match(first.e_tag.clone()),
            any().with_if_unmodified_since(Some(created)),
        ] {
            assert!(matches!(get(old).await, Err(Error::Precondition { .. })));
        }
        for known in [
            any().with_if_none_match(second.e_tag.clone()),
            any().with_if_modified_since(Some(changed)),
        ] {
            assert!(matches!(get(known).await, Err(Error::NotModified { .. })));
        }
        get(any().with_if_match(second.e_tag).with_if_none_match(first.e_tag)).await?;
        Ok(())
    });
}

/// Repeats an operation that has failed after the retries of `object_store`.
async fn retried<T>(operation: impl AsyncFn() -> Result<T>) -> Result<T> {
    loop {
        match operation().await {
            Err(Error::Generic { .. }) => tokio::time::sleep(Duration::from_millis(100)).await,
            result => return result,
        }
    }
}

/// Appends each entry to the first free slot of a log, as table formats commit. After a lost answer, the retry of a put
/// conflicts with its own first attempt. The bug is to take that for the entry of a rival.
async fn append(has_bug: bool) -> Result<()> {
    let (store, entries) = (store(), ["a", "b", "c", "d"]);
    let mut slots = (0..).map(|slot| Path::from(format!("log/{slot}")));
    for entry in entries {
        for slot in &mut slots {
            let create = async || store.put_opts(&slot, entry.into(), PutMode::Create.into()).await;
            let is_own = match retried(create).await {
                Err(Error::AlreadyExists { .. }) => {
                    !has_bug
                        && retried(async || read(&store, &slot).await).await? == entry.as_bytes()
                }
                result => result.map(|_| true)?,
            };
            if is_own {
                break;
            }
        }
        tokio::time::sleep(Duration::from_millis(500)).await;
    }
    let log: Vec<_> = retried(async || store.list(None).try_collect().await).await?;
    assert_eq!(log.len(), entries.len(), "an entry is in the log twice");
    Ok(())
}

#[test]
fn a_writer_that_takes_a_lost_answer_for_a_conflict_commits_twice() {
    let writer = || beside_s3("log", || append(true));
    let out = env!("CARGO_TARGET_TMPDIR").into();
    let options = Options { out, fail_fast: true, ..Options::new(0..100) };
    let report = campaign(&writer(), &options).to_string();
    assert!(report.contains("an entry is in the log twice"), "{report}");

    let report = campaign(&writer().settings(no_faults()).switch(LOST_ANSWER.on()), &options);
    let [found] = &report.failures[..] else { panic!("{report}") };
    assert!(found.story.concat().contains("it takes effect, and the answer is lost"), "{report}");
    check(&writer().settings(no_faults()), 0..1);
}

#[test]
fn a_writer_that_reads_the_slot_after_a_conflict_commits_once() {
    check(&beside_s3("log", || append(false)), 0..100);
}

#[stormglass::test]
async fn a_test_starts_it_as_a_host() -> Result<()> {
    let s3 = stormglass::host("s3", Executable::s3());
    let (store, path) = (store(), Path::from("greeting"));
    store.put(&path, "hello".into()).await?;
    s3.isolate();
    assert!(tokio::time::timeout(Duration::from_secs(1), store.head(&path)).await.is_err());
    s3.heal();
    let faults = stormglass::inject_faults(Duration::from_secs(1));
    while !faults.is_over() {
        assert_eq!(retried(async || read(&store, &path).await).await?, b"hello");
        tokio::time::sleep(Duration::from_millis(300)).await;
    }
    Ok(())
}
