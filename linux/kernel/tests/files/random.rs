//! Random calls, packets and crashes: the kernel never panics.

use std::net::{Ipv4Addr, SocketAddrV4};
use std::panic::catch_unwind;
use std::time::Duration;

use stormglass_kernel::files::{Change, FileId, LockKind, LockOwner};
use stormglass_kernel::{Action, DiskCall, Interest, Kernel, Packet, Segment, Wait, address_of};
use stormglass_machine::{NodeId, Rng, Time};

use super::operations::{Operation, SLOTS};
use super::{at, empty};

const PORTS: [u16; 5] = [80, 80, 80, 0, 32_768];
const OFFSETS: [i64; 8] = [0, 1, 511, 4_096, 70_000, -1, i64::MAX, i64::MIN];
const HTTP2: &[u8] = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";

/// A node with the descriptors that it has ever had.
struct Node {
    id: NodeId,
    kernel: Kernel,
    descriptors: Vec<i32>,
    open: [Option<FileId>; SLOTS],
    disk: Vec<Change>,
    /// Number of durable changes.
    flushed: usize,
    /// Number of bytes that it has read from accepted connections.
    served: usize,
    accepted: Vec<i32>,
}

fn kernel(id: NodeId, rng: &mut Rng) -> Kernel {
    Kernel::new(id, 2, Rng::new(rng.next_u64(), "kernel", 0))
        .with_disk_errors(vec![DiskCall::Write, DiskCall::Sync])
}

fn address(rng: &mut Rng) -> SocketAddrV4 {
    let ip = match rng.below(8) {
        0 => Ipv4Addr::LOCALHOST,
        1 => Ipv4Addr::UNSPECIFIED,
        2 => *rng.pick(&[Ipv4Addr::BROADCAST, address_of(NodeId(2)), Ipv4Addr::new(127, 0, 0, 2)]),
        node => address_of(NodeId(node as u32 % 2)),
    };
    SocketAddrV4::new(ip, *rng.pick(&PORTS))
}

/// Random bytes, or the beginning of a protocol that the kernel reads.
fn bytes(rng: &mut Rng) -> Vec<u8> {
    let byte = |rng: &mut Rng| rng.next_u32() as u8 >> *rng.pick(&[0, 0, 6]);
    let noise: Vec<u8> = (0..rng.below(12)).map(|_| byte(rng)).collect();
    let headers = [0, 0, noise.len() as u8, 1, *rng.pick(&[4, 4, 0, 0x2c]), 0, 0, 0, 1];
    let start: &[u8] = match rng.below(16) {
        0 => return vec![1; *rng.pick(&[8, 5_000, 70_000, 300_000])],
        1 => return vec![0xff; 8],
        2 => b"GET /1 HTTP/1.1",
        3 => b"HTTP/1.1 2",
        4 => b"*1\r\n$1\r\n",
        5..=9 => &[HTTP2, &headers].concat(),
        10..=12 => &headers,
        _ => &[],
    };
    [start, &noise].concat()
}

impl Node {
    fn new(id: NodeId, rng: &mut Rng) -> Node {
        Node {
            id,
            kernel: kernel(id, rng),
            descriptors: vec![-1, 0, i32::MAX],
            open: [None; SLOTS],
            disk: Vec::new(),
            flushed: 0,
            served: 0,
            accepted: Vec::new(),
        }
    }

    /// A descriptor, mostly a recent one. It may be closed, or of an earlier process.
    fn descriptor(&self, rng: &mut Rng) -> i32 {
        let back = rng.below(self.descriptors.len() as u64).min(rng.below(12));
        self.descriptors[self.descriptors.len() - 1 - back as usize]
    }

    fn create(&mut self, rng: &mut Rng) {
        let (old, kernel) = (self.descriptor(rng), &mut self.kernel);
        let created = match rng.below(16) {
            0..=2 => kernel.stream_socket().inspect(|new| {
                let _ = (kernel.bind(*new, address(rng)), kernel.listen(*new));
            }),
            3..=8 => kernel.stream_socket().inspect(|new| {
                let _ = kernel.connect(*new, address(rng));
            }),
            9 => kernel.stream_socket(),
            10 => kernel.datagram_socket(),
            11 => kernel.epoll(),
            12 => kernel.duplicate(old),
            13 => kernel.pair().map(|(one, other)| {
                self.descriptors.push(one);
                other
            }),
            14 if rng.below(2) == 0 => kernel.counter(rng.below(2)),
            14 => kernel.random_source(),
            _ => {
                let flags =
                    if rng.below(2) == 0 { 0o102 } else { rng.next_u32() as i32 & 0o13_703 };
                kernel.open_file(at(rng.pick::<&str>(&["a", "b", "/", "c/a"])), flags, 0o644)
            }
        };
        self.descriptors.extend(created);
    }

    fn accept_all(&mut self) {
        for listener in self.descriptors.clone() {
            if let Ok((accepted, _)) = self.kernel.accept(listener) {
                self.descriptors.push(accepted);
                self.accepted.push(accepted);
            }
        }
    }

    fn call(&mut self, rng: &mut Rng) {
        let (one, other) = (self.descriptor(rng), self.descriptor(rng));
        let interest = Interest { events: rng.next_u32(), data: 0 };
        let (kernel, flag) = (&mut self.kernel, rng.below(2) == 0);
        let _ = match rng.below(24) {
            0..=5 => kernel.write(one, &bytes(rng)).map(drop),
            6..=9 => {
                let mut buffer = vec![0; *rng.pick(&[0, 1, 8, 200_000])];
                let read = kernel.read_from(one, &mut buffer, flag);
                read.map(|(count, _)| {
                    self.served += count * usize::from(self.accepted.contains(&one))
                })
            }
            10..=12 => kernel.close(one),
            13 => kernel.shut_down(one, flag, rng.below(2) == 0),
            14 => kernel.bind(one, address(rng)),
            15 => kernel.listen(one),
            16 => kernel.connect(one, address(rng)),
            17 => kernel.send_to(one, &bytes(rng), flag.then(|| address(rng))).map(drop),
            18..=19 => kernel.watch(one, other, interest),
            20 if flag => kernel.change_watch(one, other, interest),
            20 => kernel.unwatch(one, other),
            21 => kernel.ready_of(one, rng.below(3) as usize, &mut Vec::new()),
            22 => kernel.local_address(one).and(kernel.remote_address(one)).map(drop),
            _ => kernel.take_error(one).map(drop),
        };
    }

    fn call_files(&mut self, rng: &mut Rng) {
        let (file, kernel) = (self.descriptor(rng), &mut self.kernel);
        let (offset, length) = (*rng.pick(&OFFSETS), *rng.pick(&OFFSETS));
        let (mode, data) = (*rng.pick(&[0, 1, 2, 3, 4, 16]), bytes(rng));
        let lock = *rng.pick(&[None, Some(LockKind::Shared), Some(LockKind::Exclusive)]);
        let _ = match rng.below(12) {
            0 => kernel.sync_file(file),
            1 => kernel.file(file, |files, file| files.pwrite(file, &data, offset)).map(drop),
            2 => kernel.file(file, |files, file| files.pread(file, &mut [0; 9], offset)).map(drop),
            3 => kernel.file(file, |files, file| files.lseek(file, offset, mode)).map(drop),
            4 => kernel.file(file, |files, file| files.ftruncate(file, offset)),
            5 => kernel.file(file, |files, file| files.fallocate(file, mode, offset, length)),
            6 => kernel.lock_file(file, |files, file| {
                let range = files.lock_bounds(file, mode, offset, length)?;
                files.lock_range(file, LockOwner::Process, range, lock)
            }),
            7 => kernel.files(|files| files.chdir(at(rng.pick::<&str>(&["a", "..", "/"])))),
            _ => kernel.files(|files| Operation::draw(rng).run(files, &mut self.open)).map(drop),
        };
    }

    /// Lets a new thread wait. Some wait for the disk, which may fail then.
    fn wait(&mut self, rng: &mut Rng) {
        let change = self.kernel.change_of(self.descriptor(rng)).unwrap_or(Wait::Sleep);
        let on = *rng.pick(&[change, Wait::Disk(DiskCall::Write), Wait::Disk(DiskCall::Sync)]);
        let thread = self.kernel.create_thread();
        while self.kernel.next_runnable().is_some() {}
        let until = self.kernel.now() + Duration::from_millis(rng.below(100));
        self.kernel.wait(thread, on, Some(until));
        self.kernel.resume_disk_call(|_| rng.below(4) == 0);
    }

    /// Takes a packet, which a middlebox may have changed.
    fn receive(&mut self, from: NodeId, mut packet: Packet, rng: &mut Rng) {
        match (rng.below(24), &mut packet.segment) {
            (0, _) => self.kernel.reset(from, &packet),
            (1, _) => self.kernel.forget(from, &packet),
            (2..=5, _) => self.kernel.deliver_part(from, packet),
            (6, &mut (Segment::Data { connection, .. } | Segment::Confirm(connection))) => {
                let (nth, bytes) = (*rng.pick(&[0, 1, u32::MAX]), rng.next_u64());
                let segments = [
                    Segment::Read { connection, bytes },
                    Segment::End { connection, nth },
                    Segment::Accept(connection),
                    Segment::Connect(connection ^ nth),
                    Segment::Datagram(Vec::new()),
                ];
                self.kernel
                    .deliver(from, Packet { segment: rng.pick(&segments).clone(), ..packet });
            }
            _ => self.kernel.deliver(from, packet),
        }
    }

    /// Ends a step, now and then with a crash. Returns the packets that leave.
    fn end_step(&mut self, rng: &mut Rng) -> Vec<(NodeId, Packet)> {
        self.kernel.deliver_rest();
        if rng.below(200) == 0 {
            self.kernel.kill();
            (self.kernel, self.open) = (self.kernel.restarted(), [None; SLOTS]);
        }
        self.kernel.reorder_writes(|_| rng.below(4) == 0);
        let mut actions: Vec<_> = self.kernel.actions().collect();
        if rng.below(100) > 0 {
            return self.carry_out(actions);
        }
        let undone = actions.split_off(rng.within(0..=actions.len() as u64) as usize);
        let mut packets = self.carry_out(actions);
        if rng.below(2) == 0 {
            self.disk.truncate(rng.within(self.flushed as u64..=self.disk.len() as u64) as usize);
        } else {
            packets.extend(self.kill(&undone));
        }
        let mut files = empty();
        self.disk.iter().for_each(|change| files.restore(change));
        (self.kernel, self.open) = (kernel(self.id, rng).with_files(files), [None; SLOTS]);
        packets
    }

    fn kill(&mut self, undone: &[Action]) -> Vec<(NodeId, Packet)> {
        for action in undone.iter().rev() {
            if let Action::Send { to, packet } = action {
                self.kernel.take_back(*to, packet);
            }
        }
        let undone = undone.iter().filter(|action| **action != Action::Flush).count();
        self.disk.extend(self.kernel.cached_writes(undone));
        self.kernel.kill();
        let actions = self.kernel.actions().collect();
        self.carry_out(actions)
    }

    fn carry_out(&mut self, actions: Vec<Action>) -> Vec<(NodeId, Packet)> {
        let mut packets = Vec::new();
        for action in actions {
            match action {
                Action::Send { to, packet } => packets.push((to, packet)),
                Action::Write(change) => self.disk.push(change),
                Action::Flush => self.flushed = self.disk.len(),
            }
        }
        packets
    }
}

/// Runs two nodes on a network that reorders and repeats packets. Returns true if a server has read a request.
fn run(seed: u64) -> bool {
    let rng = &mut Rng::new(seed, "calls", 0);
    let mut nodes = [0, 1].map(|id| Node::new(NodeId(id), rng));
    let mut network: Vec<(NodeId, Packet)> = Vec::new();
    for step in 0..200 {
        let arrives = (!network.is_empty() && rng.below(4) > 0).then(|| {
            let place = rng.below(network.len() as u64) as usize;
            if rng.below(8) == 0 { network[place].clone() } else { network.remove(place) }
        });
        let id = arrives.as_ref().map_or(rng.below(2) as usize, |(to, _)| to.index());
        let (node, now) = (&mut nodes[id], Time::ZERO + Duration::from_millis(20 * step));
        node.kernel.begin_step(now, now);
        if let Some((to, packet)) = arrives {
            node.receive(NodeId(1 - to.0), packet, rng);
        }
        for _ in 0..rng.below(8) {
            match rng.below(16) {
                0..=1 => node.create(rng),
                2 => node.accept_all(),
                3 => node.wait(rng),
                4..=6 => node.call_files(rng),
                _ => node.call(rng),
            }
        }
        network.extend(node.end_step(rng));
    }
    nodes.iter().any(|node| node.served > 0)
}

#[test]
fn the_kernel_never_panics() {
    let seeds = std::env::var("SEEDS").map_or(300, |seeds| seeds.parse().expect("it is a number"));
    let runs: Vec<_> = (0..seeds).map(|seed| catch_unwind(|| run(seed)).ok()).collect();
    let panics: Vec<_> = (0..).zip(&runs).filter(|(_, run)| run.is_none()).take(10).collect();
    assert!(panics.is_empty(), "these seeds panic: {panics:?}");
    let serving = runs.iter().filter(|run| **run == Some(true)).count();
    assert!(serving > runs.len() / 4, "only {serving} seeds come to a request");
}
