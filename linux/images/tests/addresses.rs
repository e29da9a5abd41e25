//! The addresses of registries, mirrors and proxies. No test here opens a connection.

use std::fs;

use stormglass_images::Computer;
use stormglass_images::tested::{Endpoint, Reference, is_listed, of, origin, parse};

#[test]
fn an_origin_has_one_spelling() {
    let of = |url| origin(&parse(url).unwrap());
    assert_eq!(of("https://A.test:443/x"), "https://a.test");
    assert_eq!(of("http://a.test:80"), "http://a.test");
    assert_eq!(of("http://a.test:443"), "http://a.test:443");
    assert_eq!(of("https://a.test@b.test/"), "https://b.test");
}

#[test]
fn the_mirrors_of_docker_serve_only_names_without_a_registry() {
    let etc = tempfile::tempdir().unwrap();
    let daemon = r#"{ "registry-mirrors": ["https://b.test/", "http://c.test"], "insecure-registries": ["d.test"] }"#;
    fs::write(etc.path().join("daemon.json"), daemon).unwrap();
    let variables =
        [("STORMGLASS_MIRROR", "a.test/hub"), ("DOCKER_CONFIG", etc.path().to_str().unwrap())];
    let computer = Computer::new(variables, etc.path());
    let of = |name| of(&computer, &Reference::parse(name).unwrap()).unwrap();
    let mirrors = [("a.test/hub", false), ("b.test", false), ("c.test", true)];
    assert_eq!(of("db").0, mirrors.map(|it| Endpoint::at(&format!("{}/library/db", it.0), it.1)));
    assert_eq!(of("d.test/db"), (Vec::new(), Endpoint::at("d.test/db", true)));
}

#[test]
fn no_proxy_has_domains_ports_and_networks() {
    let list = "a.test, .B.test,c.test:5000,192.0.2.0/25,";
    let is_direct = |host| is_listed(&parse(&format!("https://{host}/")).unwrap(), list);
    assert_eq!(
        ["a.test:1", "x.a.test", "x.b.test", "c.test:5000", "192.0.2.127"].map(is_direct),
        [true; 5]
    );
    assert_eq!(["aa.test", "c.test", "192.0.2.128"].map(is_direct), [false; 3]);
}
