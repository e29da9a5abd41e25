//! Reads the registers of a device, which all hold 0x0707. A read fails, or returns these values.

use std::io::{self, Read as _, Write as _};
use std::net::{TcpListener, TcpStream};

use modbus::Client as _;
use modbus::tcp::{Config, Transport};
use users::{is_server, ms, rounds};

/// Answers a request for ten registers.
fn answer(mut stream: TcpStream) -> io::Result<()> {
    let mut request = [0; 12];
    stream.read_exact(&mut request)?;
    stream.write_all(&[&request[..4], &[0, 23], &request[6..8], &[20], &[7; 20]].concat())
}

fn main() {
    if is_server() {
        for stream in TcpListener::bind("0.0.0.0:502").unwrap().incoming().flatten() {
            std::thread::spawn(|| answer(stream));
        }
    }
    let limit = Some(ms(1000));
    rounds(|| {
        let config =
            Config { tcp_connect_timeout: limit, tcp_read_timeout: limit, ..Config::default() };
        if let Ok(mut device) = Transport::new_with_cfg("server", config)
            && let Ok(values) = device.read_holding_registers(0, 10)
        {
            assert_eq!(values, [0x0707; 10], "the values are wrong");
        }
    })
}
