//! The errors that S3 documents.

pub(super) const NO_SUCH_KEY: Error = Error(404, "NoSuchKey");

/// The status and the code of an error that S3 documents.
pub(super) struct Error(pub(super) u16, pub(super) &'static str);

pub(super) const PRECONDITION_FAILED: Error = Error(412, "PreconditionFailed");

pub(super) const NO_SUCH_UPLOAD: Error = Error(404, "NoSuchUpload");
