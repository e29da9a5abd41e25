//! The error of a build without the client of registries.

use crate::Computer;
use crate::cache::{Version, Writer};
use crate::error::{Error, Result};
use crate::reference::Reference;

pub(crate) fn pull(_: &Computer, _: &Reference, _: &Writer) -> Result<Version> {
    Err(Error::missing(
        "this program lacks the feature `registries`; pull the image with the installed command stormglass",
    ))
}
