//! Debian's `docker-registry`, which `skopeo` fills.

use std::io::{self, BufRead as _, BufReader};
use std::net::TcpStream;
use std::process::{Child, Stdio};
use std::sync::Arc;

use base64::prelude::{BASE64_STANDARD, BASE64_URL_SAFE_NO_PAD, Engine as _};
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::{ServerConfig, ServerConnection, StreamOwned};
use serde_json::json;

use super::{LOGIN, answer, listen, response};
use crate::*;

const TLS: &str = "tls: { certificate: own.crt, key: own.key }";

struct Registry {
    process: Child,
    host: String,
}

impl Registry {
    fn start(home: &Home, http: &str, auth: &str) -> Registry {
        let storage =
            format!("storage: {{ filesystem: {{ rootdirectory: {:?} }} }}", home.path("storage"));
        home.write(
            "registry.yml",
            format!("version: 0.1\n{storage}\nhttp: {{ addr: '127.0.0.1:0', {http} }}\n{auth}"),
        );
        let mut command = Command::new("docker-registry");
        command
            .args(["serve", "registry.yml"])
            .current_dir(&home.0)
            .env("OTEL_TRACES_EXPORTER", "none");
        let mut process = command.stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
        let mut lines =
            BufReader::new(process.stderr.take().unwrap()).lines().map_while(Result::ok);
        let host = lines.find_map(|it| {
            Some(it.split_once("listening on ")?.1.split([',', '"']).next()?.to_owned())
        });
        std::thread::spawn(|| lines.count());
        Registry { process, host: host.expect("the registry starts") }
    }

    fn name(&self) -> String {
        format!("{}/team/db:1", self.host)
    }

    fn push(&self, home: &Home, text: &str, flags: &str) {
        version(text).write(home.path("layout"));
        home.sh(&format!(
            "skopeo copy --dest-no-creds --dest-tls-verify=false {flags} oci:layout docker://{}",
            self.name()
        ));
    }
}

impl Drop for Registry {
    fn drop(&mut self) {
        let _ = (self.process.kill(), self.process.wait());
    }
}

/// A home with an image in the storage of its registries, an authority, and a certificate of that.
fn certified() -> Home {
    let home = Home::new();
    Registry::start(&home, "", "").push(&home, "1", "");
    home.sh("openssl req -x509 -newkey rsa:2048 -nodes -keyout own.key -subj /CN=ca -out ca.crt
        openssl req -x509 -key own.key -CA ca.crt -CAkey own.key -subj /CN=own -out own.crt \
            -addext basicConstraints=CA:FALSE -addext subjectAltName=IP:127.0.0.1,DNS:registry.localhost");
    home
}

fn trust(home: &Home, host: &str) {
    home.sh(&format!("install -D ca.crt .docker/certs.d/{host}/ca.crt"));
}

/// Starts a server that gives a signed token for the right login or refresh token. Returns its address.
fn token_server(home: &Home) -> String {
    let certificate = CertificateDer::from_pem_file(home.path("own.crt")).unwrap();
    let header =
        json!({ "typ": "JWT", "alg": "RS256", "x5c": [BASE64_STANDARD.encode(&certificate)] });
    let access = json!([{ "type": "repository", "name": "team/db", "actions": ["pull"] }]);
    let claims = json!({ "iss": "test", "aud": "images", "exp": u32::MAX, "access": access });
    let text = [header, claims].map(|it| BASE64_URL_SAFE_NO_PAD.encode(it.to_string())).join(".");
    let signature = home.sh(&format!("printf {text} | openssl dgst -sha256 -sign own.key"));
    let token = json!({ "token": format!("{text}.{}", BASE64_URL_SAFE_NO_PAD.encode(signature)) })
        .to_string();
    #[allow(deprecated, reason = "it is the only provider of this crate")]
    let config =
        ServerConfig::builder_with_provider(rustls::crypto::ring::default_provider().into());
    let config = config.with_safe_default_protocol_versions().unwrap().with_no_client_auth();
    let key = PrivateKeyDer::from_pem_file(home.path("own.key")).unwrap();
    let config = Arc::new(config.with_single_cert(vec![certificate], key).unwrap());
    listen(move |stream| {
        answer(
            StreamOwned::new(ServerConnection::new(config.clone()).unwrap(), stream),
            |request| {
                let is_known = request.contains(LOGIN) || request.contains("refresh_token=fresh");
                match is_known
                    && request.contains("scope=repository%3Ateam%2Fdb%3Apull&service=images")
                {
                    true => response("200 OK", token.as_bytes()),
                    false => response("200 OK", br#"{ "token": "anonymous" }"#),
                }
            },
        )
    })
}

#[test]
#[ignore = "needs docker-registry"]
fn a_tag_moves_only_by_a_pull_and_its_digest_still_finds_the_earlier_image() {
    let (home, elsewhere) = (Home::new(), Home::new());
    let registry = Registry::start(&home, "", "");
    let (store, name, folder) = (home.online(&[]), &registry.name(), home.0.path());
    assert!(store.get(name, folder).unwrap_err().is_missing());
    registry.push(&home, "1", "--format v2s2");
    let first = store.get(name, folder).unwrap();
    registry.push(&home, "2", "--dest-compress-format zstd");
    assert_eq!(text(&store.get(name, folder).unwrap(), "version"), "1");
    assert_eq!(text(&store.pull(name).unwrap(), "version"), "2");
    let earlier = elsewhere.online(&[]).earlier(name, folder, first.id(), first.registry_digest());
    assert_eq!(text(&earlier.unwrap(), "version"), "1");
}

#[test]
#[ignore = "needs docker-registry"]
fn tokens_are_fetched_over_tls_with_the_credentials_of_the_user() {
    let home = certified();
    let tokens = token_server(&home);
    let start = |scheme| {
        let keys = "service: images, issuer: test, rootcertbundle: ca.crt";
        let registry = Registry::start(
            &home,
            TLS,
            &format!("auth: {{ token: {{ realm: '{scheme}://{tokens}/', {keys} }} }}"),
        );
        trust(&home, &registry.host);
        registry
    };
    let (registry, helper) = (start("https"), r#"echo '{ "Username": "me", "Secret": "secret" }'"#);
    let host = &registry.host;
    home.install(
        "docker-credential-own",
        &format!("read host; test $1$host = get{host} && {helper}"),
    );
    let pull = |config: Value| {
        home.write(".docker/config.json", config.to_string());
        home.online(&[]).pull(&registry.name())
    };
    let login = json!({ "auth": LOGIN });
    assert_refused(
        pull(json!({ "auths": { "127.0.0.1": login, format!("{host}/tea"): login } })),
        "docker login",
    );
    assert_refused(
        pull(json!({ "credsStore": "gone" })),
        "docker-credential-gone is not on the PATH",
    );
    pull(json!({ "auths": { format!("https://{host}/v1/"): login } })).unwrap();
    pull(json!({ "auths": { format!("{host}/team"): { "identitytoken": "fresh" } } })).unwrap();
    pull(json!({ "credsStore": "gone", "credHelpers": { host: "own" } })).unwrap();
    assert_refused(home.online(&[]).pull(&start("http").name()), "has no TLS");
}

#[test]
#[ignore = "needs docker-registry"]
fn both_sides_check_certificates_through_a_proxy() {
    let home = certified();
    let registry = Registry::start(&home, &TLS.replace('}', ", clientcas: [ca.crt] }"), "");
    let (target, (tunnels, seen)) = (registry.host.clone(), std::sync::mpsc::channel());
    let proxy = listen(move |client| {
        answer(&client, |_| b"HTTP/1.1 200 OK\r\n\r\n".to_vec())?;
        tunnels.send(()).unwrap();
        let server = TcpStream::connect(&target)?;
        for (mut from, mut to) in [(client.try_clone()?, server.try_clone()?), (server, client)] {
            std::thread::spawn(move || io::copy(&mut from, &mut to));
        }
        Ok(())
    });
    assert_refused(home.online(&[]).pull(&registry.name()), "ca.crt");
    let host = &registry.host.replace("127.0.0.1", "registry.localhost");
    let pull = || home.online(&[("https_proxy", &proxy)]).pull(&format!("{host}/team/db:1"));
    trust(&home, host);
    let give = |key| {
        home.sh(&format!(
            "cp own.crt .docker/certs.d/{host}/a.cert; {key} >.docker/certs.d/{host}/a.key"
        ))
    };
    give("openssl genpkey -algorithm ed25519");
    assert_refused(pull(), "a.key: ");
    give("cat own.key");
    pull().unwrap();
    seen.try_recv().expect("the proxy is used");
    assert_refused(
        home.online(&[("HTTPS_PROXY", "no proxy")]).pull(&format!("{host}/db")),
        "HTTPS_PROXY is invalid",
    );
}

#[test]
#[ignore = "needs docker-registry"]
fn insecure_registries_may_be_networks() {
    let home = certified();
    let registry = Registry::start(&home, TLS, "");
    let pull = |network: &str, name: &str| {
        home.write(".docker/daemon.json", json!({ "insecure-registries": [network] }).to_string());
        home.online(&[]).pull(name)
    };
    for name in [&registry.name(), &registry.name().replace("127.0.0.1", "localhost")] {
        assert_refused(pull("127.0.0.2/31", name), "ca.crt");
        pull("127.0.0.0/8", name).unwrap();
    }
}
