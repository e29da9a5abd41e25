//! The behaviour that each exchange must have.

use std::time::Duration;

use stormglass_campaign::Stopwatch;
use stormglass_exchange::{CampaignId, Cursor, Exchange, Folder, LARGEST_MESSAGE, Lease};

use crate::project::{Project, wait_until};

const HOUR: Duration = Duration::from_hours(1);

fn prepared(exchange: &dyn Exchange, name: &str, lease: Duration) -> CampaignId {
    let campaign = name.to_owned().try_into().unwrap();
    exchange.prepare(&campaign, lease).unwrap();
    campaign
}

#[track_caller]
pub fn next(exchange: &dyn Exchange, build: &str) -> Lease {
    let mut lease = None;
    wait_until(|| {
        lease = exchange.take(build).unwrap();
        lease.is_some()
    });
    lease.unwrap()
}

fn records(exchange: &dyn Exchange, campaign: &CampaignId, cursor: &mut Cursor) -> Vec<Vec<u8>> {
    let mut records = Vec::new();
    exchange.read(campaign, cursor, &mut |record| records.push(record.to_vec())).unwrap();
    records
}

pub fn holds(exchange: &dyn Exchange) {
    assert_eq!(exchange.campaigns(), Ok(Vec::new()));
    assert_eq!(exchange.take("unknown"), Ok(None));
    records_are_read_once_and_in_order(exchange);
    each_task_goes_to_one_worker_of_its_build(exchange);
    a_lease_expires_unless_it_is_renewed(exchange);
}

fn records_are_read_once_and_in_order(exchange: &dyn Exchange) {
    let [one, other] = ["a.one", "a.other"].map(|name| prepared(exchange, name, HOUR));
    let (cursor, large) = (&mut Cursor::new(), vec![7; LARGEST_MESSAGE]);
    for (campaign, record) in [(&one, b"1"), (&other, b"2"), (&one, b"3"), (&other, b"4")] {
        exchange.append(campaign, record).unwrap();
    }
    assert_eq!(records(exchange, &one, cursor), [b"1", b"3"]);
    exchange.append(&one, &large).unwrap();
    assert!(records(exchange, &one, cursor) == [large]);
    assert_eq!(exchange.campaigns().unwrap(), [one, other]);
}

fn each_task_goes_to_one_worker_of_its_build(exchange: &dyn Exchange) {
    let [one, other] = ["b.one", "b.other"].map(|name| prepared(exchange, name, HOUR));
    (0..40).for_each(|task: u8| exchange.offer(&one, &task.to_string(), &[task]).unwrap());
    assert_eq!(exchange.take("a"), Ok(None));
    let take_ten = || [(); 10].map(|()| next(exchange, "b"));
    let mut leases = std::thread::scope(|scope| {
        [(); 4].map(|()| scope.spawn(take_ten)).map(|thread| thread.join().unwrap()).concat()
    });
    leases.sort_by_key(|lease| lease.task[0]);
    assert!(
        leases
            .iter()
            .map(|lease| (lease.task[0], lease.redelivered))
            .eq((0..40).map(|task| (task, false)))
    );
    leases[1..].iter().for_each(|lease| exchange.finish(lease).unwrap());
    wait_until(|| exchange.queued(&one).unwrap() == ["0"]);
    exchange.offer(&other, "9", b"other").unwrap();
    exchange.withdraw(&one).unwrap();
    assert_eq!(exchange.queued(&one), Ok(Vec::new()));
    assert_eq!(next(exchange, "b").task, b"other");
}

fn a_lease_expires_unless_it_is_renewed(exchange: &dyn Exchange) {
    let duration = Duration::from_secs(1);
    let campaign = prepared(exchange, "c.one", duration);
    exchange.offer(&campaign, "0", b"task").unwrap();
    let (first, watch) = (next(exchange, "c"), Stopwatch::start());
    wait_until(|| {
        exchange.renew(&first).unwrap();
        assert_eq!(exchange.take("c"), Ok(None));
        watch.elapsed() > 2 * duration
    });
    let second = next(exchange, "c");
    assert!(second.redelivered && second.task == first.task && second.receipt != first.receipt);
    // The first worker may be alive after all.
    exchange.renew(&first).and(exchange.finish(&first)).and(exchange.finish(&second)).unwrap();
    wait_until(|| exchange.queued(&campaign).unwrap().is_empty());
}

#[test]
#[ignore = "slow"]
fn a_folder_is_an_exchange() {
    holds(&Folder::new(Project::with_bugs("").path("exchange")));
}

#[test]
fn a_record_in_a_folder_is_read_once_it_is_whole() {
    let project = Project::with_bugs("");
    let (folder, cursor) = (Folder::new(project.path("")), &mut Cursor::new());
    let campaign = prepared(&folder, "a.b", HOUR);
    folder.append(&campaign, b"record").unwrap();
    let file = &project.files("results/a.b")[0];
    let whole = std::fs::read(file).unwrap();
    for length in 0..=whole.len() {
        std::fs::write(file, &whole[..length]).unwrap();
        assert_eq!(records(&folder, &campaign, cursor).len(), usize::from(length == whole.len()));
    }
}

#[test]
fn records_in_a_folder_are_found_after_damaged_ones() {
    let project = Project::with_bugs("");
    let folder = Folder::new(project.path(""));
    let campaign = prepared(&folder, "a.b", HOUR);
    folder.append(&campaign, b"record").unwrap();
    let file = &project.files("results/a.b")[0];
    let whole = std::fs::read(file).unwrap();
    let halves = (1..whole.len()).map(|length| whole[..length].to_vec());
    for damaged in halves.chain([vec![0; 7], vec![0; 2 * LARGEST_MESSAGE + 10]]) {
        let cursor = &mut Cursor::new();
        std::fs::write(file, [&whole[..], &damaged].concat()).unwrap();
        let mut read = records(&folder, &campaign, cursor);
        folder.append(&campaign, b"next").unwrap();
        folder.append(&campaign, b"last").unwrap();
        read.extend(records(&folder, &campaign, cursor));
        assert!(read.ends_with(&[b"next".to_vec(), b"last".to_vec()]), "{}", damaged.len());
        assert!(read.concat() == [&b"record"[..], &damaged, b"nextlast"].concat());
    }
}

/// Writes to `/dev/null` succeed and its sync fails, as on a full NFS server.
#[test]
#[cfg(target_os = "linux")]
fn an_error_after_the_write_of_a_record_is_reported() {
    let project = Project::with_bugs("");
    let folder = Folder::new(project.path(""));
    let campaign = prepared(&folder, "a.b", HOUR);
    folder.append(&campaign, b"first").unwrap();
    let file = &project.files("results/a.b")[0];
    std::fs::remove_file(file).and(std::os::unix::fs::symlink("/dev/null", file)).unwrap();
    assert!(folder.append(&campaign, b"lost").is_err());
    folder.append(&campaign, b"next").unwrap();
    assert_eq!(records(&folder, &campaign, &mut Cursor::new()), [b"next"]);
}

#[test]
fn results_of_the_first_format_are_read() {
    let project = Project::with_bugs("");
    std::fs::create_dir_all(project.path("results/a.b")).unwrap();
    project.write("results/a.b/0123456789abcdef", include_bytes!("data/results"));
    project.run("status --exchange .").exits(0).prints("bank: 20 seeds");
}
