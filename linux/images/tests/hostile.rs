//! Damaged and hostile images. All their paths aim at the test's own folder.

use serde_json::json;
use tar::{EntryType, Header};

use crate::*;

#[test]
#[ignore = "slow"]
fn no_entry_reaches_outside_of_its_image() {
    let home = Home::new();
    home.write("outside/secret", "secret");
    let state = || home.sh("find outside -printf '%p %m %n %s %C@\n'");
    let before = state();
    for way in [home.path("outside").to_str().unwrap(), "../../../../outside"] {
        let secret = &format!("{way}/secret");
        // The links replace a folder that the layer has used already.
        let links = Builder::new().file("way/a", "", 0).link("way", way).link("last", secret);
        let links = links.entry(EntryType::Link, "copy", "way", &[], 0);
        for base in [links.clone(), links.layer()] {
            for path in [
                secret,
                "way/secret",
                "copy/secret",
                "way/new/a",
                "way",
                "last",
                "way/.wh.secret",
                "way/.wh..wh..opq",
                ".wh.way",
            ] {
                home.unpack(base.clone().file(path, "x", 0o777)).unwrap();
                home.unpack(base.clone().folder(path, 0o700)).unwrap();
                let linked =
                    home.unpack(base.clone().entry(EntryType::Link, "hard", path, &[], 0o777));
                assert_eq!(linked.ok().and_then(|image| image.real_path("hard")), None);
                assert_eq!(state(), before, "{path}");
            }
        }
    }
}

#[test]
fn an_invalid_image_leaves_nothing_in_the_cache() {
    let sized = |size| {
        let mut header = Header::new_gnu();
        header.set_path("large").unwrap();
        header.set_size(size);
        header.set_cksum();
        version("").raw(header.as_bytes())
    };
    for (image, problem) in [
        (version("").file(".wh...", "", 0), "names no file"),
        (version("").link(".", "a"), "its root is no folder"),
        (version("").link("a", "a").file("a/b", "", 0), "loop"),
        (version("").file(&"a/".repeat(600), "", 0), "1024 bytes in a path"),
        (version("").file(&"a".repeat(5 << 20), "", 0), "4 MiB"),
        (version("").config(json!({ "User": "a".repeat(5 << 20) })), "4 MiB"),
        (version("").config(json!({ "Cmd": ["\0"] })), "zero byte"),
        ((0..256).fold(version(""), |it, _| it.layer()), "256 layers"),
        (sized(33 << 30), "32 GiB"),
        (sized(9000), "ends within this file"),
    ] {
        let home = Home::new();
        assert_refused(home.unpack(image), problem);
        assert_eq!(listing(&home.path("cache")), "lock unpacked");
    }
}

#[test]
fn each_changed_byte_is_noticed() {
    let home = Home::new();
    version("1").write(home.path("layout"));
    for blob in blobs(&home).map(|it| format!("layout/{it}")) {
        let bytes = fs::read(home.path(&blob)).unwrap();
        for at in (0..bytes.len()).step_by(32) {
            for rest in [&[&[!bytes[at]], &bytes[at + 1..]].concat()[..], &[]] {
                home.write(&blob, [&bytes[..at], rest].concat());
                assert_refused(home.get("./layout"), "save the image again");
            }
        }
        home.write(&blob, bytes);
    }
    home.get("./layout").unwrap();
}

#[test]
fn names_and_digests_are_no_paths_or_options() {
    let home = Home::new();
    for name in ["", "-a", "a/../b", "A", "a:", "a:b?c", "a@sha256:1", "a b", "https://a.test/b"] {
        assert_refused(home.get(name), "no name of an image");
    }
    home.write(
        "layout/index.json",
        r#"{ "manifests": [{ "digest": "sha256:../../a", "size": 1 }] }"#,
    );
    assert_refused(home.get("./layout"), "SHA-256");
    home.sh("mkfifo pipe; tar cf files.tar -C layout/.. pipe");
    for path in ["./pipe", "./files.tar", "./layout/index.json", "./cache"] {
        assert_refused(home.get(path), "docker save");
    }
}
