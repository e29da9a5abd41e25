//! Pages that several files share.
//!
//! The files of a new database are mostly zeros and copies of a template. Each distinct page is stored and hashed once.

use super::content::Content;
use super::page::Page;
use super::shared::Shared;
use super::{Bytes, FileId, Files};
use crate::{Errno, PAGE, Result};

/// A list of pages, from which files take their content.
pub struct PagePool(Vec<Shared<Page>>);

impl PagePool {
    /// Size of a page in bytes.
    pub const PAGE: usize = PAGE as usize;

    /// Splits bytes into pages.
    pub fn new(bytes: &[u8]) -> PagePool {
        let all = Bytes::from(bytes);
        let parts = (0..all.len() / Self::PAGE).map(|it| it * Self::PAGE..(it + 1) * Self::PAGE);
        PagePool(parts.map(|part| Shared::new(Page::Pieces(vec![(all.clone(), part)]))).collect())
    }

    /// Replaces the content of an open file by the pages with these numbers. The last has zeros beyond the length.
    ///
    /// No disk learns of the change, so this is only for the files of a [`Layout`](super::Layout).
    pub fn fill(&self, files: &mut Files, file: FileId, pages: &[u32], length: u64) -> Result<()> {
        let pages = pages.iter().map(|it| self.0.get(*it as usize).cloned().ok_or(Errno::EINVAL));
        let new = Content::of(pages.collect::<Result<_>>()?, length);
        let inode = files.writable(file)?.handle.inode();
        files.tree.change_content(inode, files.now, |content| *content = new);
        Ok(())
    }
}
