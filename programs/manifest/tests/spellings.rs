//! The ways in which people write commands, paths and values.

use std::fs::{self, Permissions};
use std::os::unix::fs::{PermissionsExt as _, symlink};
use std::path::Path;

use stormglass_campaign::Runnable as _;
use stormglass_manifest::Manifest;

use crate::Project;

const START: &str = "name = \"my_test\"\n[faults]\nonly = []\nlasts = \"1s\"\n[nodes.my_db]\n";

/// Prints each of its arguments in angle brackets, and fails.
const SHOW: &str = "#!/bin/sh\nprintf '<%s>' begin \"$@\" end; echo; exit 1\n";

fn write_program(path: &Path, content: impl AsRef<[u8]>) {
    fs::create_dir_all(path.parent().expect("it is in a folder")).expect("it is writable");
    fs::write(path, content).expect("it is writable");
    fs::set_permissions(path, Permissions::from_mode(0o755)).expect("it exists");
}

/// A project with the program `./show`, and an idle server whose table these lines continue.
fn project(lines: &str) -> Project {
    let project = Project::new(&format!("{START}run = [\"sleep\", 1000]\n{lines}"));
    write_program(&project.0.path().join("show"), SHOW);
    project
}

fn checking(command: &str) -> Project {
    project(&format!("[checks]\nfinally = {command}"))
}

#[track_caller]
fn assert_cannot_start(project: &Project, problem: &str) {
    let error = project.open().expect("it is valid").scenario().err().expect("it cannot start");
    assert!(error.to_string().contains(problem), "{error}");
}

#[test]
fn a_second_command_is_refused() {
    for (command, problem) in [
        ("\nsh -c true\nsh -c false\n", "`sh` looks like a second command"),
        ("\n  true\n\n  # Next.\n  misspelt\n", "`misspelt` looks like"),
        ("true\n    false", "`false` looks like"),
        ("true # First.\n    ./show", "`./show` looks like"),
        ("true\n    exit 1", "`exit` looks like"),
        ("true\n    MODE=full ./show", "`MODE=full` looks like"),
        ("echo checking; false", "`;` would be an argument"),
        ("echo 'a;';false", "`;`"),
        ("echo a=1;false", "`;`"),
        ("echo a=1; audit", "`;`"),
        ("echo a&&false", "`&&`"),
        ("echo a|grep b", "`|`"),
        ("echo a&", "`&`"),
        ("echo a 2>/tmp/b", "`>`"),
        ("test `false`", "```"),
        ("test $(false)", "`$(`"),
        ("test -n \"$(false)\"", "`$(`"),
    ] {
        let error = checking(&format!("'''{command}'''")).open().expect_err(command);
        assert!(
            error.starts_with("stormglass.toml:8: checks.finally: ") && error.contains(problem),
            "{error}"
        );
    }
    for (list, problem) in
        [(r#"["true", "&&", "false"]"#, "`&&`"), (r#"["echo a", "false"]"#, "one command")]
    {
        let error = project(&format!("upgrade = {list}")).open().expect_err(list);
        assert!(error.contains(problem), "{error}");
    }
}

#[test]
fn an_argument_of_a_server_may_have_the_name_of_a_program() {
    project("upgrade = '''./show --mode\n    sync'''").open().expect("the line continues it");
    project("upgrade = '''./show\nsync'''").open().expect_err("the line is a second command");
}

#[test]
fn a_command_gets_exactly_its_arguments() {
    for (command, arguments) in [
        ("'''./show -a\n-b\n  my-file # Note.\n{nodes.my_db}\n'''", "<-a><-b><my-file><my_db-0>"),
        ("'''\n./show \\\n  sh \\ \nfal\\\nse'''", "<sh><false>"),
        (
            r#"'''./show '' \; "a\"|\b" x://y?a=1&b=2 z>=5 -c "$(a)"'''"#,
            r#"<><;><a"|\b><x://y?a=1&b=2><z>=5><-c><$(a)>"#,
        ),
        (r#"["./show", "-p", "a 'b", 1.10, "{index}"]"#, "<-p><a 'b><1.10><0>"),
        (r#"["./show", "stormglass.toml"]"#, "<stormglass.toml>"),
        (r#"["true", ["./show", "a"]]"#, "<a>"),
        (r#"["true", "./show"]"#, ""),
        ("\"sh -c './show $A $B $C'\"\nenv = { A = -80, B = true, C = 3.10 }", "<-80><true><3.10>"),
    ] {
        checking(command).assert_fails(1, "", &format!("<begin>{arguments}<end>"));
    }
}

#[test]
fn a_preparation_may_be_a_list_of_words() {
    project(r#"prepare = ["mkdir", "-p", "/data"]"#).assert_passes(1);
    assert_cannot_start(
        &project(r#"prepare = ["mkdir", "/data"]"#),
        "each item of this list is a command",
    );
}

#[test]
fn a_folder_can_be_given() {
    let project = checking("\"/etc/api/show\"\nfiles = { \"/etc/api/\" = \"conf\" }");
    write_program(&project.0.path().join("conf/show"), SHOW);
    project.assert_fails(1, "", "<begin><end>");
}

#[test]
fn a_program_outside_of_the_folder_runs_alike_in_each_checkout() {
    for command in [
        "../bin/show",
        "sh ../bin/show",
        "sh -c 'true;../bin/show'",
        "./relative",
        "./absolute",
        "linked/show",
    ] {
        let [one, other] = ["a", "another/checkout"].map(|checkout| {
            let project = Project::new("");
            let [bin, tests] = ["bin", "tests"].map(|it| project.0.path().join(checkout).join(it));
            write_program(&bin.join("show"), "#!/bin/sh\nexec sleep 1000\n");
            fs::create_dir(&tests).expect("it is new");
            for (link, target) in [
                ("relative", "../bin/show".into()),
                ("absolute", bin.join("show")),
                ("linked", bin),
            ] {
                symlink(target, tests.join(link)).expect("it is new");
            }
            let text = format!("{START}run = \"{command}\"");
            let manifest = Manifest::parse("m.toml".as_ref(), text.as_bytes(), &tests);
            manifest.expect(command).scenario().expect(command).run(0, false)
        });
        assert!(one.passed && one.chain == other.chain, "{command}: {one:?}, {other:?}");
    }
}

#[test]
fn a_file_that_linux_cannot_start_is_named_before_the_first_run() {
    for (content, problem) in [
        match cfg!(target_arch = "x86_64") {
            true => {
                (&b"\x7fELF\x02\x01\x01\0\0\0\0\0\0\0\0\0\x03\0\xb7\0"[..], "is built for ARM64")
            }
            false => {
                (&b"\x7fELF\x02\x01\x01\0\0\0\0\0\0\0\0\0\x03\0\x3e\0"[..], "is built for x86-64")
            }
        },
        (b"\xcf\xfa\xed\xfe", "is built for macOS"),
        (b"\xef\xbb\xbf#!/bin/sh\n", "begins with a byte order mark"),
        (b"echo a\n", "does not begin with `#!`"),
        (b"#!/no/python -u\n", "names the interpreter \"/no/python\""),
    ] {
        for project in [checking("\"./show\""), project("prepare = \"./show\"")] {
            assert_cannot_start(
                &project.with("show", content),
                &format!("\"/project/show\" {problem}"),
            );
        }
    }
}

#[test]
fn a_manifest_may_be_in_utf_16() {
    let text = format!("\u{feff}{START}run = \"é\"\r\n");
    let fingerprint = |bytes: &[u8]| {
        Project::new("").with("stormglass.toml", bytes).open().expect("it is valid").fingerprint()
    };
    for order in [u16::to_le_bytes, u16::to_be_bytes] {
        let bytes = Vec::from_iter(text.encode_utf16().flat_map(order));
        assert_eq!(fingerprint(&bytes), fingerprint(text.as_bytes()));
    }
}

#[test]
fn an_answer_may_have_a_byte_order_mark_and_whole_decimals() {
    let client = r#"printf '\357\273\277'; id=0; sum=0
        while read -r line; do
            id=$((id + 1))
            case $line in *add*) type=add; sum=$((sum + 1));; *) type=read;; esac
            echo "{\"type\": \"${type}_ok\", \"in_reply_to\": $id.0, \"value\": $sum.0}"
        done"#;
    let project = project("[clients]\ncount = 1\nrun = \"sh client\"\nchecker = \"counter\"")
        .with("client", client);
    project.assert_passes(1);
    project.with("client", client.replace("sum.0", "sum.5")).assert_fails(
        1,
        "",
        "must be an integer",
    );
}
