//! Tests of worlds, scripts and clients. Those of faults and oracles are programs of their own.

mod allocation;
mod builder;
mod clients;
mod clock_origin;
mod clones;
mod closures;
mod connections;
mod crowd;
mod disk;
mod futures;
mod gossip;
mod large;
mod law;
mod menu;
mod network;
mod ping_pong;
mod recorded;
mod restarts;
mod script;
mod script_calm;
mod script_disks;
mod settled;
mod to_itself;
mod tuned;
mod world;
