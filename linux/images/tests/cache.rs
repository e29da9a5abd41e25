//! The life of an image in the cache.

use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use stormglass_images::{Prune, Stage};

use crate::*;

fn load(home: &Home, name: &str, text: &str) -> String {
    version(text).write(home.path("layout"));
    home.store().load(&home.path("layout"), Some(name)).unwrap()[0].id().to_owned()
}

#[test]
fn concurrent_users_unpack_an_image_once() {
    static STARTS: AtomicU32 = AtomicU32::new(0);
    let home = Home::new();
    let id = version("1").write(home.path("layout"));
    home.write(&format!("cache/work/{}/root/left-by-a-kill", &id[7..]), "");
    let store = home.store().observed(|progress| {
        let starts = progress.is_some_and(|it| it.stage == Stage::Unpacking && it.done == 0);
        STARTS.fetch_add(starts.into(), Ordering::Relaxed);
    });
    std::thread::scope(|scope| {
        for _ in 0..4 {
            scope.spawn(|| {
                assert_eq!(listing(store.get("./layout", home.0.path()).unwrap().root()), "version")
            });
        }
    });
    assert_eq!(STARTS.load(Ordering::Relaxed), 1);
}

#[test]
fn a_damaged_entry_is_unpacked_again() {
    let home = Home::new();
    home.unpack(version("1")).unwrap();
    for damage in ["rm -r unpacked/*/root", "truncate -s 1 unpacked/*/*.json", "echo >names.json"] {
        home.sh(&format!("cd cache; {damage}"));
        assert_eq!(text(&home.get("./layout").unwrap(), "version"), "1");
    }
}

#[test]
fn an_id_selects_only_an_earlier_image_of_the_same_name() {
    let home = Home::new();
    let [old, _, other] =
        [("db", "1"), ("db", "2"), ("api", "3")].map(|it| load(&home, it.0, it.1));
    let earlier =
        |id| home.store().earlier("db", home.0.path(), id, None).map(|it| text(&it, "version"));
    assert_eq!((earlier(&old), earlier(&other)), (Some("1".to_owned()), None));
}

#[test]
fn pruning_spares_current_images_and_those_in_use() {
    let home = Home::new();
    let [old, db, api] = [("db", "1"), ("db", "2"), ("api", "3")].map(|it| load(&home, it.0, it.1));
    let prune =
        |choice| Vec::from_iter(home.store().prune(choice).unwrap().0.into_iter().map(|it| it.id));
    assert_eq!(prune(Prune::Unused(Duration::from_hours(1))), [old]);
    let used = home.get("db").unwrap();
    assert_eq!(prune(Prune::Unused(Duration::ZERO)), [api]);
    assert_eq!(home.store().list()[0].names, ["db:latest"]);
    drop(used);
    let names = ["db".to_owned()];
    assert_eq!(prune(Prune::Named(&names)), [db]);
    assert_refused(home.store().prune(Prune::Named(&names)), "the cache lacks it");
}
