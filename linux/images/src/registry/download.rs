//! Downloads layers, and continues where an earlier attempt has ended.

use std::fs::{self, File};
use std::io::{Read as _, Write as _};
use std::path::Path;

use super::session::Session;
use crate::archive::Blob;
use crate::cache::Writer;
use crate::digest::Hashing;
use crate::error::{Error, Result};
use crate::oci::Descriptor;
use crate::progress::{Meter, Stage};
use crate::streams::Budget;

/// Most attempts for a layer that get no further than an earlier one.
const FRUITLESS: u32 = 3;

pub(super) fn layers(
    session: &mut Session,
    all: &[Descriptor],
    writer: &Writer,
) -> Result<Vec<Blob>> {
    let total = all.iter().map(|layer| layer.size).fold(0, u64::saturating_add);
    Budget::of_image().spend(total)?;
    let (folder, meter) = (writer.downloads(), writer.reporter.begin(Stage::Fetching, total));
    fs::create_dir_all(&folder).map_err(Error::of_cache(&folder))?;
    let download = |layer: &Descriptor| {
        let file = folder.join(layer.digest.hex());
        Download { session, layer, path: &file, meter: &meter, before: meter.done() }.checked()?;
        Ok(Blob { file, range: 0..layer.size })
    };
    all.iter().map(download).collect()
}

struct Download<'d, 's, 'm> {
    session: &'d mut Session<'s>,
    layer: &'d Descriptor,
    path: &'d Path,
    meter: &'d Meter<'m>,
    /// Size of the earlier layers.
    before: u64,
}

impl Download<'_, '_, '_> {
    fn checked(mut self) -> Result<()> {
        let is_resumed = self.path.exists();
        self.complete()?;
        self.layer.digest.check(&Hashing::new(File::open(self.path)?).finish()?).or_else(|error| {
            fs::remove_file(self.path)?;
            // A power failure may have damaged the earlier part.
            if is_resumed { self.checked() } else { Err(error) }
        })
    }

    fn complete(&mut self) -> Result<()> {
        let failed = Error::of_cache(self.path);
        let mut file = File::options().create(true).append(true).open(self.path).map_err(failed)?;
        let mut length = file.metadata().map_err(failed)?.len();
        let (mut furthest, mut fruitless, mut buffer) = (length, 0, vec![0; 1 << 16]);
        while length < self.layer.size {
            if fruitless == FRUITLESS {
                return Err(Error::new(
                    "the download breaks off repeatedly; run the command again to continue it",
                ));
            }
            let response = self.session.get(&format!("blobs/{}", self.layer.digest), length)?;
            if response.status() != 206 {
                file.set_len(0).map_err(failed)?;
                length = 0;
            }
            let mut body = response.into_body().into_reader().take(self.layer.size - length);
            while let Ok(count @ 1..) = body.read(&mut buffer) {
                file.write_all(&buffer[..count]).map_err(failed)?;
                length += count as u64;
                self.meter.set(self.before + length);
            }
            fruitless += u32::from(length <= furthest);
            furthest = furthest.max(length);
        }
        self.meter.set(self.before + length);
        Ok(())
    }
}
