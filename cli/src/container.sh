#!/bin/sh
# Runs the command stormglass in a Linux container, on a computer that cannot run executables, such as a Mac.
#
#   container.sh FOLDER ARGUMENTS…
#
# The wheel and the npm package have a FOLDER with the builds for Linux and their Dockerfile. A build from the sources
# passes an empty FOLDER, and uses the image of the checkout's Dockerfile.
set -eu

folder=$1
shift
refused=2
for argument; do [ "$argument" != --bisect ] || refused=125; done

refuse() {
    printf '%s\n' "$@" >&2
    exit $refused
}

# Prints words so that a shell reads them as they are.
quoted() {
    for word; do
        case $word in
        '' | *[!A-Za-z0-9_./:=@-]*) printf " '%s'" "$(printf '%s\n' "$word" | sed "s/'/'\\\\''/g")" ;;
        *) printf ' %s' "$word" ;;
        esac
    done
}

case $PWD in
/ | *:*) refuse "a container cannot share the folder $PWD; run stormglass in the folder of your project, with no colon in its path" ;;
esac

image=stormglass
[ -z "$folder" ] || image=stormglass:$(cat "$folder/Dockerfile" "$folder"/*/stormglass | cksum | tr ' \t' __)
# Executables do not run under Rosetta or QEMU's user mode, which this variable would choose.
unset DOCKER_DEFAULT_PLATFORM

engine=''
for program in docker podman; do
    if $program version >/dev/null 2>&1 </dev/null; then
        engine=$program
        break
    fi
done

set -- "$image" "$@"
for name in NO_COLOR TERM $(env | sed -nE 's/^((STORMGLASS|COMPOSE)_[A-Z_]*)=.*/\1/p'); do
    case $name in
    STORMGLASS_CACHE | STORMGLASS_PARENT) ;;
    *) set -- -e "$name" "$@" ;;
    esac
done
# The command copies the images that you build out of Docker. Only the packages' image has Docker's client.
case ${folder:+packaged},${engine:-docker},${STORMGLASS_OFFLINE:-0} in
packaged,docker,0 | packaged,docker,false)
    set -- -v /var/run/docker.sock:/var/run/docker.sock -e PATH=/opt/docker:/usr/local/bin:/usr/bin:/usr/sbin "$@"
    ;;
esac
case ${GITHUB_STEP_SUMMARY:-} in
*:*) ;;
/*) set -- -e GITHUB_STEP_SUMMARY -v "$GITHUB_STEP_SUMMARY:$GITHUB_STEP_SUMMARY" "$@" ;;
esac
# With Docker's own daemon on Linux, the replay logs would belong to root. The other engines map root to the user.
cache=stormglass
if [ "$engine,$(uname -s)" = docker,Linux ] && [ "$(id -u)" != 0 ] &&
    ! docker info 2>&1 </dev/null | grep -qi 'rootless\|docker desktop'; then
    cache=stormglass-$(id -u)
    for group in $(id -G); do set -- --group-add "$group" "$@"; done
    set -- --user "$(id -u):$(id -g)" "$@"
fi
if [ -t 0 ] && [ -t 1 ]; then set -- -t "$@"; fi
set -- run --rm --init -i -v "$PWD:$PWD" -w "$PWD" -v "$cache:/cache" "$@"

if [ -z "$engine" ]; then
    build=''
    [ -z "$folder" ] || build=" docker build -t $image$(quoted "$folder") &&"
    problem='executables run only on Linux, and neither Docker nor Podman answers; install or start one, and try again. This line then runs:'
    refuse "$problem" " $build docker$(quoted "$@")"
fi
if ! $engine image inspect "$image" >/dev/null 2>&1 </dev/null; then
    [ -n "$folder" ] ||
        refuse "executables run in a container, whose image is missing; run this once in a checkout of Stormglass:" "  $engine build -t $image ."
    echo "stormglass runs in a Linux container; $engine builds its image once" >&2
    $engine build -t "$image" "$folder" >&2 </dev/null || refuse "$engine cannot build the image; correct the error above, and try again"
fi
exec $engine "$@"
