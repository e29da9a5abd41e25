//! Builds small images for the tests of Stormglass. Not a stable API.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::process::Command;

use serde_json::{Value, json};
use tar::{EntryType, Header};

use crate::digest::Digest;

/// An image whose entries may have any names, also hostile ones. Its methods panic on errors.
#[derive(Clone, Default)]
#[must_use]
pub struct Builder {
    earlier: Vec<Vec<u8>>,
    current: Vec<u8>,
    owner: (u32, u32),
    config: Value,
    copied: BTreeSet<String>,
}

impl Builder {
    pub fn new() -> Builder {
        Builder::default()
    }

    /// Sets the owner of the following entries.
    pub fn owner(self, user: u32, group: u32) -> Builder {
        Builder { owner: (user, group), ..self }
    }

    /// Sets keys such as `Cmd` and `Env`.
    pub fn config(self, config: Value) -> Builder {
        Builder { config, ..self }
    }

    pub fn file(self, path: &str, content: impl AsRef<[u8]>, mode: u32) -> Builder {
        self.entry(EntryType::Regular, path, "", content.as_ref(), mode)
    }

    pub fn folder(self, path: &str, mode: u32) -> Builder {
        self.entry(EntryType::Directory, path, "", &[], mode)
    }

    pub fn link(self, path: &str, target: &str) -> Builder {
        self.entry(EntryType::Symlink, path, target, &[], 0o777)
    }

    /// Copies a program of this computer and its libraries to the same paths.
    pub fn program(mut self, path: &str) -> Builder {
        let libraries = Command::new("ldd").arg(path).output().expect("ldd runs").stdout;
        let libraries = String::from_utf8_lossy(&libraries);
        for path in libraries.split_whitespace().filter(|it| it.starts_with('/')).chain([path]) {
            if self.copied.insert(path.to_owned()) {
                self = self.file(path, fs::read(path).expect("this computer has the file"), 0o755);
            }
        }
        self
    }

    pub fn entry(
        mut self,
        kind: EntryType,
        path: &str,
        target: &str,
        content: &[u8],
        mode: u32,
    ) -> Builder {
        // Extensions take names that the writer would refuse.
        for (extension, text) in [(EntryType::GNULongName, path), (EntryType::GNULongLink, target)]
        {
            if !text.is_empty() {
                self = self.entry(extension, "", "", text.as_bytes(), 0);
            }
        }
        let mut header = Header::new_gnu();
        header.set_entry_type(kind);
        header.set_size(content.len() as u64);
        header.set_mode(mode);
        header.set_uid(self.owner.0.into());
        header.set_gid(self.owner.1.into());
        header.set_mtime(1_700_000_000);
        header.set_cksum();
        self.raw(header.as_bytes()).raw(content)
    }

    /// Adds blocks to the tar file of the layer.
    pub fn raw(mut self, bytes: &[u8]) -> Builder {
        self.current.extend_from_slice(bytes);
        self.current.resize(self.current.len().next_multiple_of(512), 0);
        self
    }

    /// Begins the next layer.
    pub fn layer(mut self) -> Builder {
        self = self.raw(&[0; 1024]);
        self.earlier.push(std::mem::take(&mut self.current));
        self
    }

    /// Writes an OCI layout. Returns the ID of the image.
    pub fn write(self, folder: impl AsRef<Path>) -> String {
        self.write_with(folder.as_ref(), <[u8]>::to_vec)
    }

    /// The same, with a function that compresses each layer.
    pub fn write_with(self, folder: &Path, compress: fn(&[u8]) -> Vec<u8>) -> String {
        let Builder { earlier: layers, config, .. } = self.layer();
        let ids = Vec::from_iter(layers.iter().map(|layer| Digest::of(layer)));
        let rootfs = json!({ "type": "layers", "diff_ids": ids });
        let config =
            json!({ "os": "linux", "architecture": crate::oci::ARCHITECTURE, "config": config, "rootfs": rootfs })
                .to_string();
        let manifest = json!({
            "schemaVersion": 2,
            "config": blob(folder, "config.v1+json", config.as_bytes()),
            "layers": Vec::from_iter(layers.iter().map(|it| blob(folder, "layer.v1.tar", &compress(it)))),
        });
        let manifest = blob(folder, "manifest.v1+json", manifest.to_string().as_bytes());
        let index = json!({ "schemaVersion": 2, "manifests": [manifest] });
        for (name, content) in
            [("index.json", index), ("oci-layout", json!({ "imageLayoutVersion": "1.0.0" }))]
        {
            fs::write(folder.join(name), content.to_string()).expect("the folder is writable");
        }
        Digest::of(config.as_bytes()).to_string()
    }
}

/// Adds a blob to a layout. Returns its descriptor.
pub fn blob(layout: &Path, kind: &str, bytes: &[u8]) -> Value {
    let (folder, digest) = (layout.join("blobs/sha256"), Digest::of(bytes));
    let written =
        fs::create_dir_all(&folder).and_then(|()| fs::write(folder.join(digest.hex()), bytes));
    written.expect("the folder is writable");
    json!({ "mediaType": format!("application/vnd.oci.image.{kind}"), "digest": digest, "size": bytes.len() })
}
