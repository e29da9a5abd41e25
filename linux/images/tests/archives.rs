//! The forms of layouts and archives.

use ruzstd::encoding::{CompressionLevel, compress_to_vec};
use serde_json::json;
use stormglass_images::testing::blob;

use crate::*;

#[test]
fn an_image_has_the_same_id_in_each_form() {
    let home = Home::new();
    let id = version("1").write(home.path("layout"));
    let [_, config, layer] = blobs(&home);
    let saved = json!([{ "Config": config, "Layers": ["a/layer.tar"], "RepoTags": ["db:1", "docker.io/me/db", format!("db@{id}")] }]);
    home.write("saved/manifest.json", saved.to_string());
    home.sh(&format!(
        "cp -r layout/blobs saved; mkdir saved/a; ln -s ../{layer} saved/a/layer.tar"
    ));
    home.sh("tar cf oci.tar -C layout .; tar czf saved.tgz -C saved .");
    for path in ["./oci.tar", "./saved", "./saved.tgz"] {
        let image = home.get(path).unwrap();
        assert_eq!((image.id(), &*text(&image, "version")), (&*id, "1"));
        home.sh("rm -r cache");
    }
    assert_refused(home.get("oci.tar"), "with ./");
    assert_refused(home.store().load(&home.path("oci.tar"), None), "--name");
    home.store().load(&home.path("saved.tgz"), None).unwrap();
    for name in ["db:1", "index.docker.io/library/db:1", "me/db:latest"] {
        assert_eq!(home.get(name).unwrap().id(), id);
    }
    assert!(home.get(&format!("db@{id}")).unwrap_err().is_missing());
    assert!(home.get("db").unwrap_err().is_missing());
}

#[test]
fn an_archive_may_be_compressed_but_not_cut() {
    let home = Home::new();
    let id = version("1").write(home.path("layout"));
    let plain = home.sh("tar c -C layout blobs index.json");
    let skippable = b"\x5e\x2a\x4d\x18\x02\0\0\0ab";
    let zstd = [&skippable[..], &compress_to_vec(&plain[..], CompressionLevel::Fastest)].concat();
    let xz = home.sh("tar cJ -C layout blobs index.json");
    let get = |bytes: &[u8]| {
        home.sh("rm -rf cache");
        home.write("archive", bytes);
        home.get("./archive")
    };
    for packed in [&gzip(&plain), &xz, &zstd] {
        assert_eq!(get(packed).unwrap().id(), id);
        assert_refused(get(&packed[..packed.len() / 2]), "the archive ends early");
    }
    for length in [512, 700, 1536, 1540, 2048, 3000] {
        assert_refused(get(&plain[..length]), "the archive ends early");
    }
    assert_refused(get(b"BZh91AY&SY"), "bzip2 is not supported");
    assert_refused(get(&[b'a'; 700]), "no archive of images");
}

#[test]
fn an_index_leads_to_the_image_for_this_processor() {
    let home = Home::new();
    let [own, other, later] = if cfg!(target_arch = "aarch64") {
        ["arm64", "amd64", "v9"]
    } else {
        ["amd64", "arm64", "v3"]
    };
    let [foreign, newer, usual] =
        [(other, None), (own, Some(later)), (own, None)].map(|(architecture, variant)| {
            version(variant.unwrap_or(architecture)).write(home.path("layout"));
            let mut entry = home.json("layout/index.json")["manifests"][0].take();
            entry["platform"] =
                json!({ "os": "linux", "architecture": architecture, "variant": variant });
            entry
        });
    let index = |entries: &[&Value]| json!({ "manifests": entries }).to_string();
    let get = |entries: &[&Value]| {
        home.write("layout/index.json", index(entries));
        home.get("./layout")
    };
    let nested =
        blob(&home.path("layout"), "index.v1+json", index(&[&foreign, &newer, &usual]).as_bytes());
    assert_eq!(text(&get(&[&nested]).unwrap(), "version"), own);
    assert_refused(
        get(&[&foreign]),
        &format!("only for linux/{other}, and this computer needs linux/{own}"),
    );
    assert_refused(get(&[&nested, &newer]), "it has 2 images");
}

#[test]
#[ignore = "needs skopeo"]
fn the_archives_of_skopeo_are_read() {
    for target in
        ["docker-archive:out:db:1", "oci-archive:out:db:1 --dest-compress-format zstd:chunked"]
    {
        let home = Home::new();
        version("1").file("a", "a", 0o644).layer().file(".wh.a", "", 0).write(home.path("layout"));
        home.sh(&format!("skopeo copy oci:layout {target}"));
        home.store().load(&home.path("out"), None).unwrap();
        assert_eq!(listing(home.get("db:1").unwrap().root()), "version");
    }
}
