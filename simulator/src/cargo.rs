//! The places of tests in the folders of Cargo.

use std::path::Path;

/// The folder of a test program's profile, such as `target/debug`. `None` for a program that Cargo has not built as a test.
///
/// A test is `build/PACKAGE/HASH/out/NAME-HASH` there, or `deps/NAME-HASH` in Cargo's former layout.
pub fn profile_of_test(program: &Path) -> Option<&Path> {
    let folder = program.parent()?;
    if folder.ends_with("deps") {
        return folder.parent();
    }
    let (_, hash) = program.file_stem()?.to_str()?.rsplit_once('-')?;
    let build = folder.ancestors().nth(3)?;
    let is_test = folder.ends_with(Path::new(hash).join("out")) && build.ends_with("build");
    build.parent().filter(|_| is_test)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_test_has_a_profile() {
        let profile = Path::new("/shop/target/debug");
        for (program, is_test) in [
            ("build/my-shop/17e81ca9/out/my_shop-17e81ca9", true),
            ("build/my-shop/17e81ca9/out/my_shop-17e81ca9.exe", true),
            ("deps/my_shop-17e81ca9", true),
            ("build/my-shop/17e81ca9/out/my-shop", false),
            ("examples/my-shop", false),
            ("my-shop", false),
        ] {
            let path = profile.join(program);
            assert_eq!(profile_of_test(&path), is_test.then_some(profile), "{program}");
        }
    }
}
