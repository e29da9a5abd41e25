//! Writes, lengths and names that a power failure tears or reorders.

use super::*;

/// Makes a change again and again, each time to a durable file of so many bytes `o`. `change` learns whether
/// to do so safely. At its start, the program asserts that the file is not broken.
fn change(
    length: usize,
    change: fn(&File, bool) -> io::Result<()>,
    is_broken: fn(&[u8]) -> bool,
) -> [Test; 2] {
    [false, true].map(|is_safe| {
        Test::of(move |_| {
            assert!(!fs::read("f").is_ok_and(|content| is_broken(&content)), "{BROKEN}");
            loop {
                replace(&vec![b'o'; length])?;
                sleep(1);
                change(&open()?, is_safe)?;
                sleep(300);
            }
        })
    })
}

fn overwrite(file: &File, is_safe: bool) -> io::Result<()> {
    let new = vec![b'n'; file.metadata()?.len() as usize];
    if is_safe { replace(&new) } else { file.write_all_at(&new, 0) }
}

#[test]
#[ignore = "slow"]
fn the_newest_write_is_torn() {
    let [wrong, safe] = change(3 * PAGE, overwrite, |f| f[0] == b'n' && f.ends_with(b"o"));
    safe.survives(wrong.breaks());
}

#[test]
#[ignore = "slow"]
fn the_end_of_a_write_arrives_without_its_beginning() {
    let [wrong, safe] = change(3 * PAGE, overwrite, |f| f[0] == b'o' && f.ends_with(b"n"));
    safe.survives(wrong.breaks_unless(&[SCATTERED_WRITE.off()]));
}

#[test]
#[ignore = "slow"]
fn only_the_weakest_model_replaces_a_file_by_an_empty_one() {
    let save = |_: &File, is_safe| match is_safe {
        true => replace(b"n"),
        false => fs::write("new", "n").and_then(|()| fs::rename("new", "f")),
    };
    let [wrong, safe] = change(1, save, <[u8]>::is_empty);
    let seed = wrong.clone().on_posix().breaks();
    wrong.survives(seed);
    safe.on_posix().survives(seed);
}

#[test]
#[ignore = "slow"]
fn a_mark_overtakes_its_data() {
    let write = |file: &File, is_safe| {
        file.write_all_at(b"D", 0).and_then(|()| sync_if(is_safe, file))?;
        file.write_all_at(b"M", PAGE as u64)
    };
    let [wrong, safe] = change(2 * PAGE, write, |f| f[PAGE] == b'M' && f[0] != b'D');
    safe.survives(wrong.breaks());
}

#[test]
#[ignore = "slow"]
fn the_length_of_an_append_arrives_without_its_data() {
    let append =
        |file: &File, is_safe| if is_safe { replace(b"on") } else { file.write_all_at(b"n", 1) };
    let [wrong, safe] = change(1, append, |f| f == b"o\0");
    safe.survives(wrong.breaks_unless(&[EARLY_LENGTH.off()]));
}

#[test]
#[ignore = "slow"]
fn data_and_a_new_length_overtake_each_other() {
    let shorten = |file: &File, is_safe| {
        file.set_len(1).and_then(|()| sync_if(is_safe, file))?;
        file.write_all_at(b"S", 0)
    };
    let [wrong, safe] = change(PAGE, shorten, |f| f[0] == b'S' && f.len() > 1);
    safe.survives(wrong.breaks_unless(&[OVERTAKEN_WRITE.off()]));

    let extend = |file: &File, is_safe| {
        file.write_all_at(b"L", 0).and_then(|()| sync_if(is_safe, file))?;
        file.set_len(PAGE as u64)
    };
    let [wrong, safe] = change(1, extend, |f| f[0] != b'L' && f.len() > 1);
    safe.survives(wrong.breaks_unless(&[OVERTAKEN_WRITE.off()]));

    let grow = |file: &File, is_safe| {
        file.set_len(PAGE as u64).and_then(|()| sync_if(is_safe, file))?;
        file.write_all_at(b"G", 0)
    };
    let [wrong, safe] = change(1, grow, |f| f == b"G");
    safe.survives(wrong.breaks_unless(&[OVERTAKEN_WRITE.off()]));
}

#[test]
#[ignore = "slow"]
fn a_write_overtakes_a_new_name() {
    let refer = |file: &File, is_safe| {
        let name =
            (0..).map(|number| format!("{number:04}")).find(|name| fs::metadata(name).is_err());
        let name = name.unwrap();
        File::create(&name)?;
        sync_if(is_safe, &File::open(".")?)?;
        file.write_all_at(name.as_bytes(), 0)
    };
    let [wrong, safe] =
        change(4, refer, |f| f != b"oooo" && fs::metadata(str::from_utf8(f).unwrap()).is_err());
    safe.survives(wrong.breaks());
}

#[test]
#[ignore = "slow"]
fn only_the_weakest_model_tears_a_sector() {
    let [wrong, safe] = change(2, overwrite, |f| f[0] != f[1]);
    let seed = wrong.clone().on_posix().breaks();
    wrong.survives(seed);
    safe.on_posix().survives(seed);
}

#[test]
#[ignore = "slow"]
fn only_the_weakest_model_reorders_names() {
    let [wrong, safe] = [".", "data"].map(|synced| {
        Test::of(move |_| {
            let names = |number| [format!("data/{number}"), format!("done-{number}")];
            let exists = |name: &String| fs::metadata(name).is_ok();
            fs::create_dir_all("data").and_then(|()| sync_folder("."))?;
            for [data, done] in (0..).map(names) {
                assert!(exists(&data) || !exists(&done), "{BROKEN}");
                if !exists(&done) {
                    File::create(data).and_then(|_| sync_folder(synced))?;
                    File::create(done).and_then(|_| sync_folder("."))?;
                    sleep(300);
                }
            }
            Ok(())
        })
    });
    let seed = wrong.clone().on_posix().breaks();
    wrong.survives(seed);
    Test { switches: vec![OVERTAKEN_NAME.on()], ..safe.on_posix() }.survives(seed);
}
