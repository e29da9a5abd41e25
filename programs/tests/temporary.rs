//! The temporary folders of a test as folders of its nodes. `check` compares runs of processes with other folders.

use std::fs;

use stormglass_campaign::check;
use stormglass_process::{Executable, Programs};
use stormglass_simulator::Faults;

use crate::executables::nodes;
use crate::{each_seed, with};

#[test]
fn a_temporary_folder_of_the_test_is_a_data_folder_of_each_node() {
    let real = [tempfile::tempdir().unwrap(), tempfile::TempDir::with_prefix("store").unwrap()];
    let folders = real.each_ref().map(|it| it.path().to_owned());
    fs::write(folders[1].join("settings"), "given").unwrap();
    let store = Programs::new("temporary", 2, move |_| {
        let [data, other] = folders.clone();
        async move {
            fs::create_dir_all(&data).unwrap();
            fs::File::create_new(data.join("file")).unwrap();
            std::env::set_current_dir(&data).unwrap();
            let stable = std::env::current_dir().unwrap();
            assert!(stable.ends_with("test-folder-0") && stable.join("file").exists());
            fs::rename(data.join("file"), other.join("file")).unwrap();
            assert_eq!(fs::read(other.join("settings")).unwrap(), b"given");
        }
    });
    check(&store.settings(with(Faults::NONE)), 0..2);
    assert_eq!(real.map(|it| fs::read_dir(it.path()).unwrap().count()), [0, 1]);
}

#[test]
fn an_executable_may_write_the_path_of_a_temporary_folder() {
    let real = tempfile::tempdir().unwrap();
    let path = real.path().display();
    let script = format!("read line <conf; echo {path} $DATA $line $PWD >{path}/log && sleep 99");
    let program = Executable::new("sh").args(["-c", &script]).env("DATA", real.path());
    let program = program.working_folder(real.path()).file("conf", format!("dir={path}\n"));
    check(&nodes(1, program), 0..2);
}

#[test]
fn an_unused_temporary_folder_changes_no_run() {
    let hash = || {
        let lists = nodes(1, Executable::new("sh").args(["-c", "ls -a /tmp >/list; sleep 99"]));
        Vec::from_iter(each_seed(&lists, 1, |world, seed| world.search(seed).run_hash()))
    };
    let (before, _folder) = (hash(), tempfile::tempdir().unwrap());
    assert_eq!(hash(), before);
}
