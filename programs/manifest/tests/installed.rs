//! A project runs as it is installed, and alike in each checkout.

use std::path::Path;
use std::process::Command;
use std::{env, fs};

use stormglass_campaign::{Options, Runnable as _, campaign};
use stormglass_manifest::Manifest;

/// Defines `program FILE LINE…`, which writes an executable file, and enters the folder of the manifest.
const START: &str = r#"
    program() { mkdir -p "${1%/*}"; file=$1; shift; printf '%s\n' "$@" >"$file"; chmod +x "$file"; }
    export HOME=$PWD PATH=/usr/bin:/bin
    mkdir -p repository/app; cd repository/app"#;

/// Tells the process of a test to run the manifest in its working folder.
const IS_CHILD: &str = "STORMGLASS_TEST_CHILD";

/// Tells it to print the report of a campaign, too.
const REPORTS: &str = "STORMGLASS_TEST_REPORTS";

/// Installs a project by a script, and returns the failure and the hash of a run with the variables that the script leaves.
fn outcome(checkout: &str, script: &str, tables: &str) -> String {
    if env::var_os(IS_CHILD).is_some() {
        match Manifest::open(Path::new("stormglass.toml")).and_then(|it| it.scenario()) {
            Ok(scenario) => {
                let run = scenario.run(0, false);
                eprintln!("{} {}", run.detail.unwrap_or_default(), run.chain);
                if env::var_os(REPORTS).is_some() {
                    let options = Options { shrink_attempts: 0, ..Options::new(0..1) };
                    let report = campaign(&scenario, &options).to_string();
                    eprintln!("{}", Vec::from_iter(report.split_whitespace()).join(" "));
                }
            }
            Err(error) => eprintln!("{error}"),
        }
        std::process::exit(0);
    }
    let home = tempfile::TempDir::with_prefix(checkout).expect("a folder");
    let manifest = format!("name = 'app'\n[faults]\nonly = []\nlasts = '1s'\n{tables}");
    let manifest = manifest.replace('~', &home.path().to_string_lossy());
    fs::write(home.path().join("stormglass.toml"), manifest).expect("it is writable");
    let output = Command::new("sh")
        .args(["-ec", &format!("{START}; mv ~/stormglass.toml .\n{script}\nexec \"$0\" \"$@\"")])
        .arg(env::current_exe().expect("it exists"))
        .args(std::thread::current().name())
        .args(["--exact", "--include-ignored", "--nocapture"])
        .env(IS_CHILD, "1")
        .current_dir(&home)
        .output();
    let printed = output.expect("the shell starts").stderr;
    String::from_utf8_lossy(&printed).replace(&*home.path().to_string_lossy(), "~")
}

/// The tables for a command whose output is a part of the run hash.
fn checking(command: &str) -> String {
    format!("[nodes.idle]\nrun = 'sleep 1000'\n[checks]\nfinally = \"{command}\"")
}

/// Asserts that a command fails with this output, and that another checkout with a longer `PATH` has the same run.
#[track_caller]
fn assert_prints(script: &str, command: &str, expected: &str) {
    let one = outcome("a", script, &checking(command));
    assert!(one.contains(expected), "{command}: {one}");
    let longer = format!("{script}\nprogram ~/more/bin/other; PATH=~/more/bin:$PATH");
    assert_eq!(outcome("another-checkout", &longer, &checking(command)), one, "{command}");
}

/// Defines `tool FOLDER NAME`, which installs a program that prints the name from a file beside its folder.
const TOOL: &str = r#"tool() {
    program $1/bin/tool '#!/bin/sh' 'echo $(cat ${0%/*}/../share/name) $PATH; exit 1'
    program $1/share/name "<$2>"
}"#;

#[test]
#[ignore = "slow"]
fn each_process_starts_the_program_that_the_shell_would() {
    let script = format!(
        "{TOOL}; tool ~/a first; tool ~/b second; PATH=~/a/bin:~/b/bin:$PATH
        program ~/b/bin/parent '#!/bin/sh' tool; cp ~/a/bin/tool ~/a/bin/date"
    );
    for command in ["tool", "sh -c tool", "env tool", "parent", "/bin/sh -c date"] {
        assert_prints(&script, command, "<first>");
    }
    let prepared = outcome("a", &script, "[nodes.app]\nprepare = 'date'\nrun = 'sleep 1000'");
    assert!(prepared.contains("<first>"), "{prepared}");
}

#[test]
fn a_program_that_the_manifest_names_has_its_installation() {
    let script = format!("{TOOL}; tool ~/a named; tool . own; mv bin/tool bin/date");
    for (keys, expected) in [
        ("run = 'sh -c ~/a/bin/tool'", "<named>"),
        ("run = 'sh -c tool'\nenv.PATH = '~/a/bin:/bin'", "<named>"),
        ("run = 'date'\nenv.PATH = '/project/bin:/bin'", "<own>"),
    ] {
        let found = outcome("a", &script, &format!("[nodes.app]\n{keys}"));
        assert!(found.contains(expected), "{keys}: {found}");
    }
}

#[test]
#[ignore = "slow"]
fn a_shim_stands_for_the_version_that_the_project_selects() {
    let shim = |name| format!("program ~/m/shims/tool \"exec \\\"$HOME/{name}\\\" exec tool\"");
    let script = |name, shim, answer| {
        format!(
            "{TOOL}; tool ~/m/versions/1 old; tool ~/m/versions/2 new; echo 2 >../.tool-version
            mkdir -p ~/m/shims ~/m/installs/tool; PATH=~/m/shims:~/m/versions/1/bin:$PATH
            program ~/{name} '#!/bin/sh -e' 'version=$(cat .tool-version)' '{answer}'; {shim}"
        )
    };
    for (name, shim, answer, expected) in [
        ("toolenv", shim("toolenv"), "echo $version", "<new>"),
        ("toolenv", shim("toolenv"), "echo system", "<old>"),
        ("asdf", shim("asdf"), "echo ~/m/versions/$version", "<new>"),
        ("mise", "ln -s ~/mise ~/m/shims/tool".into(), "echo ~/m/versions/$version/bin", "<new>"),
    ] {
        assert_prints(&script(name, shim, answer), "sh -c tool", expected);
    }
    let broken = script("toolenv", shim("toolenv"), "echo 2 is missing >&2; false");
    assert_prints(
        &broken,
        "tool",
        "is a shim, and `toolenv version-name` has failed: 2 is missing",
    );
}

#[test]
#[ignore = "slow"]
fn links_and_absolute_paths_lead_to_the_packages_of_a_project() {
    for (script, file) in [
        ("program ../node_modules/a/name '<found>'", "../node_modules/a/name"),
        ("mkdir -p node_modules/@my; ln -s ../../../a node_modules/@my", "node_modules/@my/a/name"),
        ("mkdir ../node_modules; ln -s ../a ../node_modules", "../node_modules/a/name"),
        ("mkdir ~/all; mv ../a ~/all; ln -s ~/all node_modules", "node_modules/a/name"),
        ("mv ../a .", "$PWD/a/name"),
        ("mv ../a ~/.gem", "~/.gem/name"),
        ("touch Gemfile; export GEM_HOME=~/repository/a", "\\$GEM_HOME/name"),
        ("mkdir -p ~/c/bin ~/c/conda-meta; mv ../a ~/c; PATH=$PATH:~/c/bin", "$HOME/c/a/name"),
    ] {
        let script =
            format!("program ../a/name '<found>'; {script}; echo \"cat {file}; false\" >read");
        assert_prints(&script, "sh read", "<found>");
    }
}

#[test]
#[ignore = "needs Python"]
fn a_venv_has_its_commands_and_its_editable_packages() {
    for (venv, command, expected) in [
        ("$PWD/.venv", ".venv/bin/serve", "/project/.venv /installed/1/src/shop.py"),
        ("$PWD/.venv", "sh -c 'python3 -m shop'", "/project/.venv /installed/1/src/shop.py"),
        ("$HOME/cache/app", "serve", "/installed/1 /installed/2/src/shop.py"),
    ] {
        let script = format!(
            r##"mkdir -p ~/python/bin; ln -s /usr/bin/python3 ~/python/bin
            ~/python/bin/python3 -m venv --without-pip {venv}; . {venv}/bin/activate
            program {venv}/bin/serve "#!{venv}/bin/python3" 'import shop'
            program ../src/shop.py 'import sys' 'sys.exit(sys.prefix + " " + __file__)'
            packages=$(echo {venv}/lib/*/site-packages); echo ~/repository/src >$packages/shop.pth
            program $packages/shop.dist-info/direct_url.json \
                '{{"dir_info": {{"editable": true}}, "url": "file://'$HOME'/%72epository"}}'"##
        );
        assert_prints(&script, command, expected);
    }
}

#[test]
#[ignore = "slow"]
fn an_error_names_a_missed_path_of_the_computer_and_the_key_that_shows_it() {
    for (read, real) in [
        ("cat $HOME/conf/name", "~/conf/name"),
        ("cat $HOME/conf/name 2>/dev/null", "~/conf/name"),
        ("cat ../bin/name", "../bin/name"),
    ] {
        let script = format!(
            "program ~/conf/name '<found>'; cp -r ~/conf ../bin; echo \"{read}; cat /no/file\" >read"
        );
        for tables in [
            &checking("sh read"),
            "[nodes.app]\nrun = 'sh read'",
            "[nodes.app]\nrun = 'sh read'\nrestart = true",
            "[nodes.app]\nrun = 'true'\nprepare = 'sh read'",
        ] {
            let error = outcome("a", &format!("{script}; export {REPORTS}=1"), tables);
            let hint = format!("{real} exists on this computer, but the node does not see it; `");
            let (key, _) =
                error.split_once(&hint).and_then(|it| it.1.split_once('`')).expect(&error);
            let shown = outcome("a", &script, &format!("{tables}\n{key}"));
            assert!(shown.contains("<found>") && !shown.contains("this computer"), "{shown}");
        }
    }
}

#[test]
fn an_error_names_a_variable_in_place_of_its_value() {
    for folder in ["$HOME/repository/secret", "../secret"] {
        let script = format!("program ../secret/key; echo KEYS={folder} >.env");
        let tables = checking("sh -c 'test -e $KEYS/key'") + "\nenv_file = '.env'";
        let error = outcome("a", &script, &tables);
        assert!(error.contains("variable KEYS exists") && !error.contains("secret"), "{error}");
    }
}

/// Defines `library FILE NAME [FLAG…]`, whose function `name` returns the name, and `printer FILE [FLAG…]`, which prints it
/// and fails. The system has a `libz.so.1` without that function.
const LIBRARIES: &str = r#"
    compile() { mkdir -p "${2%/*}"; source=$1; shift; echo "$source" | cc -w -xc - -xnone -o "$@"; }
    library() { file=$1 name=$2; shift 2; compile "char *name() { return \"<$name>\"; }" $file -shared -Wl,-soname,${file##*/} "$@"; }
    printer() { compile 'char *name(); int main() { puts(name()); return 1; }' "$@"; }
    opener() { compile 'void *dlopen(), *dlsym();
        int main(int n, char **all) { puts(((char *(*)())dlsym(dlopen(all[1], 2), "name"))()); return 1; }' "$@"; }"#;

#[test]
#[ignore = "slow"]
fn the_loader_finds_the_libraries_of_the_computer() {
    let inner = "compile 'int outer;' ./outer.so -shared -Wl,--no-as-needed ../lib/libz.so.1";
    for (script, command) in [
        ("printer ./app ../lib/libz.so.1 -Wl,-rpath,'$ORIGIN/../lib'", "./app"),
        (
            "printer ./app ../lib/libz.so.1 -Wl,--disable-new-dtags,-rpath,$HOME/repository/lib",
            "sh -c ./app",
        ),
        ("printer ./app ../lib/libz.so.1 -Wl,-rpath,$PWD/../lib", "env ./app"),
        ("printer ./app ../lib/libz.so.1 -Wl,-rpath,'$ORIGIN/lib'; ln -s ../lib", "./app"),
        ("printer ./app ../lib/libz.so.1", "env LD_LIBRARY_PATH=/none:../lib ./app"),
        // The loader forgets a folder that seems to be missing.
        (
            "printer ./app -Wl,--no-as-needed -lm ../lib/libz.so.1 -Wl,-rpath,$HOME/repository/lib",
            "./app",
        ),
        (&format!("opener ./app; {inner} -Wl,-rpath,'$ORIGIN/../lib'"), "./app ./outer.so"),
        (
            &format!(
                "{inner} -Wl,-rpath,'$ORIGIN/../lib'; mkdir ../deps; mv outer.so ../deps; opener ./app -Wl,-rpath,'$ORIGIN/../deps'"
            ),
            "./app outer.so",
        ),
        (
            "cp /lib/ld-linux-*.so.? /lib64/ld-linux-*.so.? ~ 2>/dev/null || true
            printer ./app ../lib/libz.so.1 -Wl,-rpath,../lib,-dynamic-linker,$(echo ~/ld-linux*)",
            "./app",
        ),
    ] {
        assert_prints(
            &format!("{LIBRARIES}; library ../lib/libz.so.1 own; {script}"),
            command,
            "<own>",
        );
    }
}

#[test]
fn a_mounted_library_comes_before_that_of_the_computer() {
    let script = format!(
        "{LIBRARIES}; library ./libz.so.1 mounted
        printer ./app -Wl,--no-as-needed -lm libz.so.1 -Wl,-rpath,'$ORIGIN/../deps'"
    );
    let tables = checking("./app") + "\nfiles = { '/deps/libz.so.1' = 'libz.so.1' }";
    for other in ["", "library ../deps/libz.so.1 other"] {
        let printed = outcome("a", &format!("{script}\n{other}"), &tables);
        assert!(printed.contains("<mounted>"), "{printed}");
    }
}

#[test]
#[ignore = "slow"]
fn a_changed_library_renews_the_cache() {
    let script = format!(
        r#"{LIBRARIES}; library ../old/libname.so old; library ../new/libname.so new
        printer ./app ../old/libname.so -Wl,-rpath,'$ORIGIN/../first:$ORIGIN/../old'
        run() {{ {IS_CHILD}=1 "$0" "$@" >/dev/null; }}
        run "$@"; library ../old/libname.so changed; run "$@"; mv ../new ../first"#
    );
    let tables = r#"[nodes.app]
        prepare = "sh -c './app >/tmp/name; true'"
        run = "sh -c 'cat /tmp/name; false'""#;
    let printed = outcome("a", &script, tables);
    let names = Vec::from_iter(printed.split(['<', '>']).skip(1).step_by(2));
    assert_eq!(names, ["old", "changed", "new"], "{printed}");
}

#[test]
#[ignore = "slow"]
fn a_library_that_other_code_misses_is_a_gap() {
    let script = format!("{LIBRARIES}; library ../lib/libz.so.1 own; export {REPORTS}=1");
    let gap = "~/repository/lib/libz.so.1 exists on this computer, but the node does not see it";
    for (probed, is_gap) in [("libz.so.1", true), ("libother.so.1", false)] {
        let script = format!("{script}; echo 'test -e ../lib/{probed}; exec sleep 1000' >probe");
        let report = outcome("a", &script, "[nodes.app]\nrun = 'sh probe'");
        assert_eq!(report.contains(gap), is_gap, "{report}");
    }
}
