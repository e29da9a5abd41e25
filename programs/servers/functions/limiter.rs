//! A rate limiter of governor. Its clock, quanta, reads the time stamp counter of the processor.

use std::num::NonZeroU32;
use std::time::Instant;

use governor::{Quota, RateLimiter};
use stormglass_process::{Executable, Programs};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};

use super::{Fallible, served};
use crate::support::{assert_no_false_alarm, assert_repeats};

/// Requests in a second, and in a burst.
const RATE: NonZeroU32 = NonZeroU32::new(2).unwrap();

async fn serve() -> Fallible {
    let (start, mut granted) = (Instant::now(), 0);
    let limiter = RateLimiter::direct(Quota::per_second(RATE));
    let listener = TcpListener::bind("0.0.0.0:80").await?;
    loop {
        let Ok((mut stream, _)) = listener.accept().await else { continue };
        let count = (0..10).filter(|_| limiter.check().is_ok()).count() as u32;
        granted += count;
        let most = (start.elapsed().as_secs_f64() + 1.0) * f64::from(RATE.get());
        assert!(f64::from(granted) <= most, "{granted} requests after {:?}", start.elapsed());
        let _ = stream.write_u32(count).await;
    }
}

/// Succeeds only if the limiter has refilled since the last attempt.
async fn ask() -> Fallible {
    match TcpStream::connect("node-0:80").await?.read_u32().await? {
        count if count == RATE.get() => Ok(()),
        count => Err(format!("{count} requests are granted").into()),
    }
}

fn limiter() -> Programs {
    served("limiter", Executable::from_async(serve), ask)
}

#[test]
#[ignore = "slow"]
fn runs_repeat() {
    assert_repeats(&limiter(), 4);
}

#[test]
#[ignore = "slow"]
fn faults_raise_no_false_alarm() {
    assert_no_false_alarm(&limiter(), 30);
}
