#!/usr/bin/env bash
# Runs one of three members: etcd.sh NAME ADDRESS
exec etcd --name "$1" --data-dir /data --pre-vote \
    --listen-client-urls "http://$2:2379" --advertise-client-urls "http://$1:2379" \
    --listen-peer-urls "http://$2:2380" --initial-advertise-peer-urls "http://$1:2380" \
    --initial-cluster server-0=http://server-0:2380,server-1=http://server-1:2380,server-2=http://server-2:2380
