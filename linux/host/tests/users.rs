//! Nodes that have users, and root folders with owners.

use std::fs::{self, Permissions};
use std::os::unix::fs::{PermissionsExt as _, symlink};
use std::process::Command;

use stormglass_kernel::Action;
use stormglass_kernel::files::{Change, Layout};
use stormglass_kernel::internal::Owners;
use tempfile::TempDir;

use crate::node::{Compiled, output, start};

/// The output of `users.c` on Linux. Only root can renew it.
const OF_LINUX: &str = include_str!("c/users.txt");

#[test]
fn users_and_permissions_are_those_of_linux() {
    let program = Compiled::new("users", &["-w"]);
    let layout =
        Layout::system().mount("/app", program.folder()).user("root", Default::default(), |_| None);
    assert_eq!(output(start(&layout.unwrap(), 0, &["/app/program"]).unwrap()), OF_LINUX);

    fs::set_permissions(program.folder(), Permissions::from_mode(0o700)).unwrap();
    let apart = |path| {
        Command::new("unshare")
            .args(["--pid", "--fork"])
            .arg(path)
            .current_dir(program.folder())
            .output()
    };
    if apart("true".into()).is_ok_and(|it| it.status.success()) {
        assert_eq!(String::from_utf8(apart(program.path()).unwrap().stdout).unwrap(), OF_LINUX);
    }
}

/// An unpacked image. Its programs are those of this computer.
struct Image(TempDir);

impl Image {
    fn new() -> Image {
        let image = Image(TempDir::new().unwrap());
        for (path, text) in [
            ("etc/passwd", "root:x:0:0::/root:/bin/sh\ndb:x:70:71::/data:/bin/sh\n"),
            ("etc/group", "root:x:0:\ndb:x:71:\ntls:x:72:web,db\n"),
            ("etc/hostname", "builder\n"),
            ("etc/secret", ""),
            ("data/table", "rows\n"),
            ("app/main", ""),
            ("app/a/b/c/d/e/f/deep", "deep\n"),
        ] {
            let path = image.0.path().join(path);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, text).unwrap();
        }
        symlink("/dev/stdout", image.0.path().join("log")).unwrap();
        symlink("/../etc/group", image.0.path().join("link")).unwrap();
        assert!(
            Command::new("chmod")
                .args(["-R", "go=rX"])
                .arg(image.0.path())
                .status()
                .unwrap()
                .success()
        );
        image
    }

    fn layout(&self, user: &str) -> Result<Layout, String> {
        let mut owners = Owners::default();
        owners.insert(b"/data", (70, 72), 0o2750);
        owners.insert(b"/data/table", (70, 71), 0o600);
        owners.insert(b"/etc/secret", (0, 0), 0o600);
        let layout = ["/bin", "/lib", "/lib64", "/usr"]
            .iter()
            .fold(Layout::new().root(self.0.path()), Layout::visible);
        layout.user(user, owners.into(), |_| None)
    }

    #[track_caller]
    fn run(&self, user: &str, script: &str) -> String {
        output(start(&self.layout(user).unwrap(), 0, &["/bin/sh", "-ec", script]).unwrap())
    }
}

#[test]
fn users_are_found_as_by_docker() {
    let image = Image::new();
    for (user, ids) in
        [("db", "70\n71 72\n"), ("70", "70\n71 72\n"), ("db:tls", "70\n72\n"), ("5", "5\n0\n")]
    {
        assert_eq!(image.run(user, "id -u; id -G"), ids);
    }
    assert!(image.layout("nobody").unwrap_err().contains("no user \"nobody\""));
    assert!(image.layout("db:staff").unwrap_err().contains("no group \"staff\""));
}

#[test]
fn the_owners_modes_and_links_of_an_image_count() {
    let script = "echo >>/data/table; echo >/data/new; stat -c '%U:%G %a' / /data /data/*
                  test ! -r /etc/secret; test ! -w /app; tail -1 /link >>/log; cat /etc/hostname >/proc/$$/fd/1";
    assert_eq!(
        Image::new().run("db", script),
        "root:root 755\ndb:tls 2750\ndb:tls 644\ndb:db 600\ntls:x:72:web,db\nnode-0\n"
    );
}

#[test]
fn the_folders_of_an_image_can_be_changed() {
    let image = Image::new();
    for (script, expected) in [
        ("rm -r /app; test ! -e /app; mkdir -p /app/a; find /app", "/app\n/app/a\n"),
        ("rmdir /app 2>&- || mv -T /data /app 2>&- || ls /app", "a\nmain\n"),
        (
            "rm /app/main; mv /app /old; test ! -e /app; find /old -type f",
            "/old/a/b/c/d/e/f/deep\n",
        ),
        (
            "rm -r /app/*; mkdir /data/a; mv -T /data /app; find /app ! -user 0; ls /app/a",
            "/app\n/app/table\n",
        ),
        ("chown -R db /app; find /app ! -user db; cat /app/a/b/c/d/e/f/deep", "deep\n"),
        ("exec </data/table; echo more >>/data/table; cat", "rows\nmore\n"),
        ("echo 10.9.9.9 extra >>/etc/hosts; grep -c 'extra$' /etc/hosts", "1\n"),
    ] {
        assert_eq!(image.run("root", script), expected, "{script}");
    }
    assert!(image.0.path().join("app/a/b/c/d/e/f/deep").exists());
}

#[test]
fn no_crash_shows_a_wrong_owner_or_a_removed_file() {
    let image = Image::new();
    let layout = image.layout("0:5").unwrap();
    let script = "chown -R 9 /app; rm -r /app; mkdir /app; echo >/app/new";
    let mut processes = start(&layout, 0, &["/bin/sh", "-ec", script]).unwrap();
    assert_eq!(processes.run(), Err(stormglass_host::End::Exited(0)));
    let (mut files, mut states, mut checkpoints) = (layout.files(), Vec::new(), 0);
    for action in processes.kernel().actions() {
        let Action::Write(change) = action else { continue };
        checkpoints += u32::from(matches!(change, Change::Checkpoint(_)));
        files.restore(&change);
        let owner = |path: &str| {
            files.stat(path.into(), false).ok().map(|it| (it.attributes.uid, it.attributes.gid))
        };
        states.push(["/app/main", "/app/new"].map(owner));
    }
    states.dedup();
    assert_eq!(
        states,
        [[Some((0, 0)), None], [Some((9, 0)), None], [None, None], [None, Some((0, 5))]]
    );
    assert!(checkpoints <= 2, "the copies share a checkpoint");
}
