//! The files and the configuration of an image.

use std::os::unix::fs::MetadataExt as _;
use std::time::Duration;

use ruzstd::encoding::{CompressionLevel, compress_to_vec};
use serde_json::json;
use tar::EntryType;

use crate::*;

fn files(image: Builder, paths: &str) -> Builder {
    paths.split(' ').fold(image, |image, path| image.file(path, path, 0o644))
}

#[test]
fn a_layer_replaces_and_hides_only_the_files_of_earlier_ones() {
    for (lower, upper, left) in [
        ("a b/c d", ".wh.a .wh.b .wh.none", "d"),
        ("a/old a/b/old c", "a/b/new a/.wh..wh..opq a/late", "a a/b a/b/new a/late c"),
        ("a/old", "a/new .wh.a", "a a/new"),
        ("a/b c", "a c/d", "a c c/d"),
        ("a .wh..wh..opq", "b .wh..wh..opq .wh..wh..opq", "b"),
    ] {
        let home = Home::new();
        let image = home.unpack(files(files(Builder::new(), lower).layer(), upper)).unwrap();
        assert_eq!(listing(image.root()), left);
    }
}

#[test]
fn links_lead_to_the_files_of_the_image() {
    let lower = files(Builder::new(), "usr/a").link("bin", "/usr").entry(
        EntryType::Link,
        "hard",
        "bin/a",
        &[],
        0o644,
    );
    let home = Home::new();
    let image = home.unpack(files(lower.layer(), "bin/a")).unwrap();
    assert_eq!(
        ["/usr/a", "/bin/a", "/hard"].map(|it| text(&image, it)),
        ["bin/a", "bin/a", "usr/a"]
    );
    assert_eq!(image.real_path("/bin/bin"), None);
}

#[test]
fn owners_and_special_modes_stay_out_of_the_real_files() {
    let image = version("").file("su", "", 0o4111).entry(EntryType::Char, "null", "", &[], 0o666);
    let image = files(image.owner(7, 8).folder("shut", 0), "shut/a gone/a gone-not").layer();
    let home = Home::new();
    let image = home.unpack(files(image, ".wh.gone")).unwrap();
    let owners = [
        ("/gone-not", 7, 8, 0o644),
        ("/shut", 7, 8, 0),
        ("/shut/a", 7, 8, 0o644),
        ("/su", 0, 0, 0o4111),
    ];
    assert_eq!(Vec::from_iter(image.owners()), owners);
    let real = |path| image.real_path(path).unwrap().metadata().unwrap();
    assert_eq!(
        (real("su").mode(), real("shut").mode(), real("su").mtime()),
        (0o100711, 0o40700, 1_700_000_000)
    );
    assert_eq!(image.real_path("null"), None);
}

#[test]
fn a_compressed_layer_may_have_several_frames() {
    let members = |bytes: &[u8]| bytes.chunks(700).flat_map(gzip).collect();
    let frames = |bytes: &[u8]| {
        let frame = |it| {
            [&compress_to_vec(it, CompressionLevel::Fastest)[..], b"\x50\x2a\x4d\x18\x01\0\0\0!"]
                .concat()
        };
        bytes.chunks(700).flat_map(frame).collect()
    };
    for compress in [members, frames] {
        let home = Home::new();
        version("1").write_with(&home.path("layout"), compress);
        assert_eq!(text(&home.get("./layout").unwrap(), "version"), "1");
    }
}

#[test]
fn empty_values_of_the_configuration_are_absent() {
    let read = |config| Home::new().unpack(Builder::new().config(config)).unwrap().config().clone();
    assert_eq!(
        read(json!({ "Cmd": null, "User": "", "Healthcheck": { "Test": ["NONE"] } })),
        Default::default()
    );
    let health = json!({ "Test": ["CMD-SHELL", "a b"], "Interval": 2_000_000_000, "Timeout": 0 });
    let config =
        read(json!({ "Healthcheck": health, "ExposedPorts": { "80/tcp": {}, "53/udp": {} } }));
    let health = config.health.unwrap();
    assert_eq!(health.command, ["/bin/sh", "-c", "a b"]);
    assert_eq!(
        (health.interval, health.timeout, config.ports),
        (Some(Duration::from_secs(2)), None, vec![80])
    );
}
