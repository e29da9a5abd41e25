//! Docker and Podman, as scripts.

use crate::*;

/// Its IDs are not those of the configurations, as with containerd.
const ENGINE: &str = r#"echo $2 >>calls
id=$(/usr/bin/sha256sum <layout/index.json); id=${id%% *}
case "$*" in
"image inspect localhost/db:latest") echo '[{ "Id": "'$id'", "RepoDigests": ["localhost/db@sha256:'$id'"] }]';;
"image save $id") /bin/tar c -C layout .;;
"image ls "*) ;;
*) echo "no such image" >&2; exit 1;;
esac"#;

const DOWN: &str = "echo the daemon is down >&2; exit 1";
const EMPTY: &str = "test $2 = ls";
const OFFLINE: &[(&str, &str)] = &[("STORMGLASS_OFFLINE", "1")];

fn get(home: &Home, variables: &[(&str, &str)]) -> Result<Image, Error> {
    home.online(variables).get_local("localhost/db", home.0.path())
}

#[test]
fn an_image_is_saved_once_for_each_build() {
    for (engine, source) in [("docker", Source::Docker), ("podman", Source::Podman)] {
        let home = Home::new();
        home.install("docker", DOWN);
        assert_refused(get(&home, &[]), "(docker: the daemon is down)");
        home.install(engine, ENGINE);
        for built in ["1", "1", "2"] {
            let id = version(built).write(home.path("layout"));
            let image = get(&home, &[]).unwrap();
            assert!(image.id() == id && image.registry_digest().is_none());
            assert_eq!(image.source(), source);
            assert_eq!(home.get("localhost/db").unwrap().id(), id);
        }
        assert_eq!(home.sh("xargs <calls"), b"inspect save inspect inspect save\n");
    }
}

#[test]
fn no_engine_is_asked_offline() {
    let home = Home::new();
    home.install("docker", ENGINE);
    assert_refused(get(&home, OFFLINE), "unset STORMGLASS_OFFLINE");
    assert!(!home.path("calls").exists());
}

#[test]
fn a_copy_is_used_only_while_its_engine_confirms_it() {
    let home = Home::new();
    home.install("docker", ENGINE);
    home.install("podman", EMPTY);
    version("1").write(home.path("layout"));
    get(&home, &[]).unwrap();
    for broken in [DOWN, "echo nonsense", "test $2 = ls && echo 4f3c2a1b9d0e"] {
        home.install("docker", broken);
        assert_refused(get(&home, &[]), "`docker` does not answer");
        assert_refused(home.online(&[]).get("localhost/db", home.0.path()), "does not answer");
    }
    home.install("podman", ENGINE);
    assert_refused(get(&home, &[]), "`docker` does not answer");
    home.sh("rm bin/*");
    assert_refused(get(&home, &[]), "`docker` does not answer");
    home.install("docker", EMPTY);
    assert_refused(get(&home, &[]), "its engine no longer has it");
    assert_eq!(get(&home, OFFLINE).unwrap().source(), Source::Cache);
}

#[test]
fn a_loaded_image_hides_no_other_build() {
    let home = Home::new();
    version("1").write(home.path("layout"));
    home.store().load(&home.path("layout"), Some("localhost/db")).unwrap();
    for engine in [DOWN, EMPTY, ENGINE, ENGINE] {
        home.install("docker", engine);
        assert_eq!(get(&home, &[]).unwrap().source(), Source::Loaded);
    }
    assert_eq!(home.sh("xargs <calls"), b"inspect save inspect\n");
    version("2").write(home.path("layout"));
    assert_refused(get(&home, &[]), "differs from that of docker");
    assert_eq!(text(&get(&home, OFFLINE).unwrap(), "version"), "1");
    home.online(&[]).pull("localhost/db").unwrap();
    assert_eq!(text(&get(&home, &[]).unwrap(), "version"), "2");
}

#[test]
fn two_engines_must_agree() {
    let home = Home::new();
    home.install("docker", ENGINE);
    home.install("podman", &format!("cd other\n{ENGINE}"));
    version("1").write(home.path("layout"));
    version("1").write_with(&home.path("other/layout"), gzip);
    assert_eq!(get(&home, &[]).unwrap().source(), Source::Docker);
    version("2").write(home.path("other/layout"));
    assert_refused(get(&home, &[]), "docker and podman have different images");
}
