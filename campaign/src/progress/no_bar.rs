/// Takes the place of the progress bar without the feature `progress`. There is never one.
#[derive(Debug)]
pub(crate) enum Bar {}

impl Bar {
    pub(crate) fn new(_prefix: &str, _length: Option<u64>, _style: &str) -> Option<Bar> {
        None
    }

    pub(crate) fn set_position(&self, _position: u64) {
        match *self {}
    }

    pub(crate) fn set_message(&self, _message: String) {
        match *self {}
    }

    pub(crate) fn suspend(&self, _print: impl FnOnce()) {
        match *self {}
    }

    pub(crate) fn clear(&self) {
        match *self {}
    }
}
