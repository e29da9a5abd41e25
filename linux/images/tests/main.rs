//! Tests of images. They see no variable, program or configuration of the user, and reach only their own servers.
#![cfg(target_os = "linux")]

#[cfg(feature = "registries")]
mod addresses;
mod archives;
mod cache;
mod engines;
mod hostile;
mod layers;
#[cfg(feature = "registries")]
mod registries;

use std::fs;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::Value;
use stormglass_images::testing::Builder;
use stormglass_images::{Computer, Error, Image, Source, Store};
use tempfile::TempDir;

/// A folder with a cache. It is also the home folder.
struct Home(TempDir);

impl Home {
    fn new() -> Home {
        Home(TempDir::new().unwrap())
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    fn store(&self) -> Store {
        Store::at(self.path("cache"))
    }

    fn online(&self, variables: &[(&str, &str)]) -> Store {
        let own = [("HOME", self.path("")), ("PATH", self.path("bin"))];
        let variables = variables.iter().map(|(name, value)| (*name, value.into())).chain(own);
        self.store().online(Computer::new(variables, self.path("etc")))
    }

    fn get(&self, name: &str) -> Result<Image, Error> {
        self.store().get(name, self.0.path())
    }

    fn unpack(&self, image: Builder) -> Result<Image, Error> {
        image.write(self.path("layout"));
        self.get("./layout")
    }

    fn write(&self, name: &str, content: impl AsRef<[u8]>) {
        fs::create_dir_all(self.path(name).parent().unwrap()).unwrap();
        fs::write(self.path(name), content).unwrap();
    }

    fn json(&self, name: &str) -> Value {
        serde_json::from_slice(&fs::read(self.path(name)).unwrap()).unwrap()
    }

    #[track_caller]
    fn sh(&self, script: &str) -> Vec<u8> {
        let output =
            Command::new("sh").args(["-ec", script]).current_dir(&self.0).output().unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        output.stdout
    }

    /// Puts a script on the `PATH`. Another process writes it, so that no thread inherits it as a busy file.
    fn install(&self, name: &str, script: &str) {
        self.write("script", format!("#!/bin/sh\ncd\n{script}"));
        self.sh(&format!("install -D script bin/{name}"));
    }
}

/// An image with this text in `/version`.
fn version(text: &str) -> Builder {
    Builder::new().file("version", text, 0o644)
}

fn text(image: &Image, path: &str) -> String {
    fs::read_to_string(image.real_path(path).expect(path)).unwrap()
}

/// The path of a descriptor's blob within its layout.
fn blob_of(descriptor: &Value) -> String {
    format!("blobs/{}", descriptor["digest"].as_str().unwrap().replace(':', "/"))
}

/// The paths of the manifest, the configuration and the first layer within `layout`.
fn blobs(home: &Home) -> [String; 3] {
    let top = &home.json("layout/index.json")["manifests"][0];
    let manifest = home.json(&format!("layout/{}", blob_of(top)));
    [top, &manifest["config"], &manifest["layers"][0]].map(blob_of)
}

fn gzip(bytes: &[u8]) -> Vec<u8> {
    let mut encoder = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    encoder.write_all(bytes).unwrap();
    encoder.finish().unwrap()
}

/// All paths below a folder.
fn listing(folder: &Path) -> String {
    let found = Command::new("find").arg(folder).args(["-printf", "%P "]).output().unwrap().stdout;
    let mut paths = Vec::from_iter(str::from_utf8(&found).unwrap().split_whitespace());
    paths.sort();
    paths.join(" ")
}

#[track_caller]
fn assert_refused(result: Result<impl std::fmt::Debug, Error>, text: &str) {
    let error = result.unwrap_err().to_string();
    assert!(error.contains(text), "{error}");
}
