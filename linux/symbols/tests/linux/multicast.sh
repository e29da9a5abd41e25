#!/usr/bin/env bash
# Records multicast.txt on real Linux. The argument is the built test program. It needs root.
# The test runs in a network namespace with the interfaces of node 0. Their link ends in a second, empty one.
set -euo pipefail
STORMGLASS_RECORD_MULTICAST="$(realpath "$(dirname "$0")")/multicast.txt" unshare --net bash -euc '
    unshare --net sleep 60 &
    trap "kill $!" EXIT
    sleep 1
    ip link add eth0 index 2 type veth peer name other index 3 netns $!
    nsenter --target $! --net ip link set other up
    ip link set eth0 addrgenmode none
    ip address add 10.0.0.1/8 broadcast + dev eth0
    ip address add fd00::1/64 dev eth0 nodad
    ip link set lo up
    ip link set eth0 up
    ip route add default dev eth0
    sleep 2
    "$0" the_ethernet_interface_has_the_groups_of_linux' "$1"
