//! The key `user`.

use crate::Project;

fn server(faults: &str, keys: &str) -> Project {
    Project::new(&format!(
        "name = \"test\"\nfaults = {{ lasts = \"3s\", {faults} }}\n[nodes.db]\n{keys}"
    ))
}

#[test]
#[ignore = "slow"]
fn owners_survive_the_preparation_and_power_failures() {
    let script = "test -z \"$(find /data ! -user 999)\"; test ! -w /
                  while mkdir -p /data/$((n += 1)); do echo >/data/$n/file; sleep 1; done";
    let keys = format!(
        "user = \"root\"\nprepare = \"install -d -o 999 -m 700 /data\"\nworking_folder = \"/\"
         run = ['setpriv', '--reuid=999', '--regid=999', '--clear-groups', 'sh', '-ec', '''{script}''']"
    );
    server("only = [\"power failure\", \"late name\", \"overtaken name\"]", &keys).assert_passes(4);
}

#[test]
fn permissions_hold_only_with_the_key() {
    let keys = "prepare = \"mkdir -m 500 /data\"\nrun = \"sh -ec 'echo >/data/file; sleep 99'\"";
    server("only = []", keys).assert_passes(1);
    server("only = []", &format!("user = 1000\n{keys}")).assert_fails(1, "", "Permission denied");
}

#[test]
fn a_name_needs_an_account() {
    let keys = "user = \"db\"\nrun = \"sh -ec 'test $(id -u) = 70; sleep 99'\"";
    let error = server("only = []", keys).open().unwrap().scenario().err().unwrap().to_string();
    assert!(error.contains("db-0: there is no user \"db\" in the node's /etc/passwd"), "{error}");
    let account = "files.\"/etc/passwd\".text = \"db:x:70:70::/:/bin/sh\"";
    server("only = []", &format!("{keys}\n{account}")).assert_passes(1);
    assert!(
        server("only = []", "run = \"true\"\nuser = \":5\"")
            .open()
            .unwrap_err()
            .contains("this is no user")
    );
}

#[test]
fn mounted_files_belong_to_each_user_until_chown() {
    let script =
        "other='setpriv --reuid 33'; $other test -O old; $other touch old new; $other rm old
                  chown 0:0 .; $other test ! -w .; sleep 99";
    server("only = []", "user = 0\nrun = \"sh -e script\"")
        .with("script", script)
        .with("old", "")
        .assert_passes(1);
}

#[test]
fn huge_accounts_are_refused() {
    let project = server("only = []", "user = 0\nrun = \"true\"\nfiles.\"/etc/group\" = \"group\"");
    std::fs::File::create(project.0.path().join("group")).unwrap().set_len(17 << 20).unwrap();
    let error = project.open().unwrap().scenario().err().unwrap().to_string();
    assert!(error.contains("/etc/group has more than 16 MiB"), "{error}");
}
