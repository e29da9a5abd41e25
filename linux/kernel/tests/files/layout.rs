//! Real, given and prepared files.

use std::fs;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::os::unix::fs::{MetadataExt, symlink};
use std::path::Path;

use stormglass_kernel::files::{Change, Files, Layout, O_APPEND, O_CREAT, O_RDONLY, O_WRONLY};
use stormglass_kernel::{Errno, Result};
use stormglass_machine::Rng;
use tempfile::TempDir;

use super::dump::dump;
use super::operations::{Operation, SLOTS};
use super::{at, load, rename, save};

/// Creates a real folder with these files.
fn real(files: &[(&str, &str)]) -> TempDir {
    let folder = tempfile::tempdir().unwrap();
    for (path, text) in files {
        let path = folder.path().join(path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    }
    folder
}

/// The paths, times and contents of all that is in a real folder.
fn survey(path: &Path) -> Vec<String> {
    let metadata = fs::symlink_metadata(path).unwrap();
    let times = [metadata.ctime(), metadata.ctime_nsec()];
    let mut all = vec![format!("{path:?} {times:?} {:?}", fs::read(path).ok())];
    if metadata.is_dir() {
        all.extend(fs::read_dir(path).unwrap().flat_map(|entry| survey(&entry.unwrap().path())));
    }
    all.sort();
    all
}

fn names(files: &mut Files, path: &str) -> Result<Vec<String>> {
    let folder = files.open(at(path), O_RDONLY, 0)?;
    let entries = files.list(folder)?;
    Ok(entries[2..].iter().map(|entry| String::from_utf8_lossy(&entry.name).into()).collect())
}

#[test]
fn a_visible_folder_is_read_only() {
    let folder = real(&[("shown/b", "text"), ("shown/a/c", ""), ("beside", "")]);
    let before = survey(folder.path());
    let path = |name: &str| format!("{}/{name}", folder.path().display());
    let mut files = Layout::new().visible(path("shown")).files();
    assert_eq!(load(&mut files, &path("shown/a/../b")).as_deref(), Ok("text"));
    assert_eq!(names(&mut files, &path("shown")).unwrap(), ["a", "b"]);
    assert_eq!(load(&mut files, &path("shown/../beside")), Err(Errno::ENOENT));
    save(&mut files, "own", "");
    let results = [
        files.open(at(&path("shown/b")), O_WRONLY, 0).map(drop),
        files.open(at(&path("shown/new")), O_CREAT, 0).map(drop),
        files.mkdir(at(&path("shown/new")), 0o755),
        files.unlink(at(&path("shown/b"))),
        files.rmdir(at(&path("shown/a"))),
        files.set_attributes(at(&path("shown/b")), true, |it| it.mode = 0),
        rename(&mut files, "own", &path("shown/b")),
        rename(&mut files, &path("shown/b"), "own"),
    ];
    assert_eq!(results, [Err(Errno::EROFS); 8]);
    // The folders above it are the node's own.
    save(&mut files, &path("beside"), "new");
    assert_eq!(load(&mut files, &path("shown/b")).as_deref(), Ok("text"));
    assert_eq!(survey(folder.path()), before);
}

#[test]
fn copies_of_a_real_file_have_the_same_attributes() {
    let [first, second] = [7, 9].map(|seconds| {
        let time = std::time::UNIX_EPOCH + std::time::Duration::from_secs(seconds);
        let folder = real(&[("a/b", "text"), ("stormglass-logs/log.json", "")]);
        fs::File::open(folder.path().join("a/b")).unwrap().set_modified(time).unwrap();
        let files = Layout::new().mount("/app", folder.path()).files();
        assert_eq!(files.stat(at("/app/stormglass-logs"), true), Err(Errno::ENOENT));
        let installed = Layout::new().root(folder.path()).files().stat(at("/a/b"), true).unwrap();
        assert_eq!(installed.attributes.modified.as_nanos(), seconds * 1_000_000_000);
        ["/app/a", "/app/a/b"].map(|path| files.stat(at(path), true).unwrap())
    });
    assert_eq!(first, second);
    assert_eq!(first[1].length, 4);
}

#[test]
fn a_folder_lists_its_mounts() {
    let folder = real(&[("app/a", ""), ("extra", "")]);
    let [app, extra] = ["app", "extra"].map(|name| folder.path().join(name));
    let layout = Layout::new().mount("/app", app).mount("/app/b", &extra);
    let mut files = layout.mount("/app/conf.d/c", &extra).files();
    assert!(names(&mut files, "/").unwrap().contains(&"app".to_owned()));
    assert_eq!(names(&mut files, "/app").unwrap(), ["a", "b", "conf.d"]);
    assert_eq!(names(&mut files, "/app/conf.d").unwrap(), ["c"]);
    files.unlink(at("/app/b")).unwrap();
    assert_eq!(names(&mut files, "/app").unwrap(), ["a", "conf.d"]);
}

#[test]
fn real_links_lead_only_to_files_of_the_node() {
    let folder = real(&[("image/etc/name", "inner"), ("outer", "outer")]);
    let image = folder.path().join("image");
    let outer = folder.path().join("outer");
    let links = [("/etc/name", "a"), ("../outer", "b"), (outer.to_str().unwrap(), "c"), ("d", "d")];
    links.iter().for_each(|(target, name)| symlink(target, image.join(name)).unwrap());
    let mut files = Layout::new().root(&image).files();
    assert_eq!(load(&mut files, "a").as_deref(), Ok("inner"));
    let errors = ["b", "c", "d", "../outer"].map(|path| load(&mut files, path).unwrap_err());
    assert_eq!(errors, [Errno::ENOENT, Errno::ENOENT, Errno::ELOOP, Errno::ENOENT]);
    // The files of the real kernel stay hidden under any name.
    let files = Layout::new().mount("/host", "/").files();
    for path in ["/host/proc", "/host/sys", "/host/dev/null"] {
        assert_eq!(files.stat(at(path), false), Err(Errno::ENOENT));
    }
}

#[test]
fn a_given_file_hides_a_real_one() {
    let folder = real(&[("a", "real"), ("b", "real")]);
    let path = |name: &str| format!("{}/{name}", folder.path().display());
    let layout = Layout::new().visible(folder.path()).file(path("a"), "given", 0o600).unwrap();
    let layout = layout.file("/etc/hosts", "mine", 0o644).unwrap();
    let mut files = layout.files();
    assert_eq!(load(&mut files, &path("a")).as_deref(), Ok("given"));
    assert_eq!(load(&mut files, "/etc/hosts").as_deref(), Ok("mine"));
    save(&mut files, &path("next"), "new");
    assert_eq!(names(&mut files, &path("")).unwrap(), ["a", "b", "next"]);
    rename(&mut files, &path("next"), &path("a")).unwrap();
    files.unlink(at(&path("a"))).unwrap();
    assert_eq!(names(&mut files, &path("")).unwrap(), ["b"]);
    assert_eq!(load(&mut layout.files(), &path("a")).as_deref(), Ok("given"));
    for path in ["/proc/meminfo", "/dev/shm/a", "/sys/a"] {
        assert_eq!(Layout::new().file(path, "", 0o644).unwrap_err(), Errno::EROFS, "{path}");
    }
}

#[test]
fn a_node_changes_its_own_copy_of_a_mounted_file() {
    let folder = real(&[("var/log", "one"), ("var/old", ""), ("var/moved", "moved")]);
    let layout = Layout::new().root(folder.path());
    let mut files = layout.files();
    let log = files.open(at("/var/log"), O_WRONLY | O_APPEND, 0).unwrap();
    files.write(log, b" two").unwrap();
    files.unlink(at("/var/old")).unwrap();
    rename(&mut files, "/var/moved", "/var/new").unwrap();
    let mut restored = layout.files();
    files.take_changes().iter().for_each(|change| restored.restore(change));
    assert_eq!(load(&mut restored, "/var/log").as_deref(), Ok("one two"));
    assert_eq!(load(&mut restored, "/var/new").as_deref(), Ok("moved"));
    assert_eq!(names(&mut restored, "/var").unwrap(), ["log", "new"]);
    let own: Vec<_> = restored.all().into_iter().map(|(path, _)| path).collect();
    assert_eq!(own, ["/", "/tmp", "/var", "/var/log", "/var/new"].map(str::as_bytes));
    assert_eq!(names(&mut layout.files(), "/var").unwrap(), ["log", "moved", "old"]);
}

#[test]
fn random_operations_change_no_real_file_and_can_be_restored() {
    let folder = real(&[("a/a", "1"), ("a/b/c", "2"), ("b", "3")]);
    symlink("a/b", folder.path().join("c")).unwrap();
    let (before, layout) = (survey(folder.path()), Layout::new().root(folder.path()));
    for seed in 0..30 {
        let mut rng = Rng::new(seed, "files", 0);
        let (mut files, mut open, mut restored) = (layout.files(), [None; SLOTS], layout.files());
        for _ in 0..100 {
            let _ = Operation::draw(&mut rng).run(&mut files, &mut open);
        }
        files.take_changes().iter().for_each(|change| restored.restore(change));
        assert!(dump(&files) == dump(&restored), "seed {seed}");
    }
    assert_eq!(survey(folder.path()), before);
}

#[test]
fn relative_paths_are_read_in_the_package() {
    let folder = real(&[("tests/cert.pem", "cert"), ("data/old", "")]);
    let layout = Layout::new().package(folder.path());
    let mut files = layout.files();
    assert_eq!(load(&mut files, "./tests/cert.pem").as_deref(), Ok("cert"));
    assert_eq!(load(&mut files, "/tests/cert.pem"), Err(Errno::ENOENT));
    // A folder becomes the node's own with its first new file.
    save(&mut files, "data/new", "");
    assert_eq!(names(&mut files, "data").unwrap(), ["new"]);
    assert_eq!(load(&mut files, "data/old"), Err(Errno::ENOENT));
    let cert = folder.path().canonicalize().unwrap().join("tests/cert.pem");
    assert!(layout.consulted().contains(&(cert, false)));
}

#[test]
fn shared_memory_is_not_recorded() {
    let mut files = Layout::new().files();
    let free = files.free();
    save(&mut files, "/dev/shm/segment", "text");
    assert_eq!(files.realpath(at("/dev/shm/../shm/segment")).unwrap(), b"/dev/shm/segment");
    assert_eq!(rename(&mut files, "/dev/shm/segment", "/segment"), Err(Errno::EXDEV));
    assert_eq!((files.take_changes(), files.free()), (Vec::new(), free));
    assert_eq!(names(&mut Layout::new().prepared(&files).files(), "/dev/shm"), Ok(Vec::new()));
}

/// Counts the bytes that it gets.
#[derive(Default)]
struct Counter(DefaultHasher, usize);

impl Hasher for Counter {
    fn write(&mut self, bytes: &[u8]) {
        self.0.write(bytes);
        self.1 += bytes.len();
    }

    fn finish(&self) -> u64 {
        self.0.finish()
    }
}

#[test]
fn a_checkpoint_does_not_hash_prepared_files_again() {
    let mut first = Layout::new().files();
    save(&mut first, "base", &"x".repeat(200_000));
    let layout = Layout::new().prepared(&first);
    let hash_after = |text: &str| {
        let mut files = layout.files();
        let base = files.open(at("base"), O_WRONLY, 0).unwrap();
        files.write(base, text.as_bytes()).unwrap();
        // The copy of a folder ends with a checkpoint.
        save(&mut files, "/etc/new", "");
        let changes = files.take_changes();
        let mut counter = Counter::default();
        changes.iter().find(|it| matches!(it, Change::Checkpoint(_))).unwrap().hash(&mut counter);
        assert!(counter.1 < 100);
        counter.finish()
    };
    assert_eq!(hash_after("a"), hash_after("a"));
    assert_ne!(hash_after("a"), hash_after("b"));
    assert!(load(&mut layout.files(), "base").unwrap().starts_with('x'));
}

#[test]
fn real_files_are_found_after_many_failed_lookups() {
    let folder = tempfile::tempdir().unwrap();
    let names = ["lower", "Upper", "Ünicode"];
    names.iter().for_each(|name| std::fs::write(folder.path().join(name), name).unwrap());
    let layout = Layout::new().mount("/real", folder.path());
    let load = |name: &str| layout.files().load((&format!("/real/{name}")).into());
    (0..20).for_each(|nth| assert!(load(&nth.to_string()).is_err()));
    names.iter().for_each(|name| assert_eq!(load(name).unwrap(), name.as_bytes()));
    assert!(layout.consulted().iter().any(|(path, _)| path.ends_with("19")));
}
