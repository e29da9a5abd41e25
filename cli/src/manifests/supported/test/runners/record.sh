# A test runner starts this script in place of each test program: record.sh PROGRAM ARGUMENTS…
# It notes how the program would run, in a new folder beside itself.
set -eu

case $1 in
# These programs are gone after the run of rustdoc. They only list their doc tests.
*/rustdoctest*) exec "$@" ;;
esac

record=$(mktemp -d "${0%/*}/record-XXXXXXXX")
ln -s "$(pwd -P)" "$record/folder"
printf '%s\0' "$@" >"$record/words"
cat "/proc/$$/environ" >"$record/variables"
case $1 in
# Go removes its programs, too.
*.test) cp "$1" "$record/program" ;;
esac
