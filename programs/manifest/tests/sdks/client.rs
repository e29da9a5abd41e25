//! A client with Antithesis' SDK, which `.ci/sdks` builds. It must never draw the digit in its argument.

use antithesis_sdk::{antithesis_init, assert_always, random::get_random};
use serde_json::{Value, json};

fn main() {
    antithesis_init();
    let unlucky: u64 = std::env::args().nth(1).unwrap().parse().unwrap();
    for line in std::io::stdin().lines() {
        let request: Value = serde_json::from_str(&line.unwrap()).unwrap();
        assert_always!(get_random() % 10 != unlucky, "lucky", &json!({}));
        println!("{}", json!({ "type": "ping_ok", "in_reply_to": request["msg_id"] }));
    }
}
