//! Notes the files whose meaning depends on the date: time zones and certificates. A search notes none.

use crate::Kernel;
use crate::descriptors::Object;
use crate::internal::Family;

/// Longer files are neither a zone nor the chain of one server, but at most a bundle of public authorities.
const LONGEST: u64 = 32 * 1024;

/// The first line of a certificate in the format PEM.
pub const CERTIFICATE: &str = "-----BEGIN CERTIFICATE-----";

/// A file that a program has opened.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct DatedFile {
    /// Its path, without symbolic links.
    pub path: String,
    /// Its content.
    pub content: Dated,
}

/// The content of a [`DatedFile`].
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Dated {
    /// A time zone in the format TZif.
    Zone(Vec<u8>),
    /// A text with certificates in the format PEM.
    Certificates(String),
}

#[doc(hidden)]
impl Kernel {
    /// Notes these files from now on.
    pub fn note_dated_files(&mut self) {
        self.dated_files.get_or_insert_default();
    }

    /// Takes those that programs have opened since the last call.
    pub fn take_dated_files(&mut self) -> Vec<DatedFile> {
        self.dated_files.as_mut().map(std::mem::take).unwrap_or_default()
    }

    /// Notes a file that a program has just opened. No program can observe that.
    #[inline]
    pub(crate) fn note_if_dated(&mut self, descriptor: i32) {
        if self.dated_files.is_some()
            && let Some(file) = self.dated_file(descriptor)
        {
            self.dated_files.get_or_insert_default().push(file);
        }
    }

    #[cold]
    fn dated_file(&self, descriptor: i32) -> Option<DatedFile> {
        let Ok(&Object::File(file)) = self.descriptors.object(descriptor) else { return None };
        let length = Some(self.files.fstat(file).ok()?.length).filter(|it| *it <= LONGEST)?;
        let mut bytes = vec![0; length as usize];
        self.files.pread(file, &mut bytes, 0).ok()?;
        let content = match bytes.starts_with(b"TZif") {
            true => self.allows(Family::CALENDAR).then_some(Dated::Zone(bytes))?,
            false => Dated::Certificates(
                String::from_utf8(bytes).ok().filter(|text| text.contains(CERTIFICATE))?,
            ),
        };
        let path = self.files.path_of(self.files.handle(file).ok()?).ok()?;
        Some(DatedFile { path: String::from_utf8_lossy(&path).into_owned(), content })
    }
}
