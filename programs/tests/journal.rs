//! A server with a list of numbers, as a function and as an executable. Each connection may append one, and gets all.

use std::time::Duration;

use stormglass_process::{Executable, Programs};
use stormglass_simulator::Faults;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};

use crate::executables::compile;
use crate::with;

const SERVER: &str = r"
#include <netinet/in.h>
#include <unistd.h>
int main(void) {
    static unsigned long numbers[4096], count;
    struct sockaddr_in address = {AF_INET, htons(80)};
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    if (bind(listener, (struct sockaddr *)&address, sizeof address) || listen(listener, 64)) return 1;
    for (;;) {
        int client = accept(listener, 0, 0);
        if (read(client, &numbers[count], 8) == 8 && numbers[count]) count++;
        send(client, numbers, 8 * count, MSG_NOSIGNAL);
        close(client);
    }
}";

async fn serve() {
    let (listener, mut numbers) = (TcpListener::bind("0.0.0.0:80").await.unwrap(), Vec::new());
    while let Ok((mut client, _)) = listener.accept().await {
        if let Ok(number @ 1..) = client.read_u64_le().await {
            numbers.extend(number.to_le_bytes());
        }
        _ = client.write_all(&numbers).await;
    }
}

/// Runs a test with each form of the server, without faults.
pub fn with_each_server(test: impl Fn(&dyn Fn() -> Programs)) {
    let settings = || with(Faults::NONE).with_fault_phase(Duration::from_secs(2));
    test(&|| {
        let function = Programs::new("journal", 1, |_| serve());
        function.warm_up(Duration::from_millis(100)).settings(settings())
    });
    let folder = tempfile::tempdir().unwrap();
    let server = Executable::new(compile(folder.path(), SERVER, &[])).ready_at(80);
    test(&|| {
        let server = server.clone();
        Programs::executables("journal", 1, move |_| server.clone()).settings(settings())
    });
}

/// Appends a number unless it is 0, and returns all numbers.
pub async fn append(number: u64) -> Vec<u64> {
    let (mut server, mut numbers) = (TcpStream::connect("10.0.0.1:80").await.unwrap(), Vec::new());
    server.write_u64_le(number).await.unwrap();
    while let Ok(number) = server.read_u64_le().await {
        numbers.push(number);
    }
    numbers
}

pub async fn read() -> Vec<u64> {
    append(0).await
}
