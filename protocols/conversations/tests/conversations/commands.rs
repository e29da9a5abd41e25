//! The commands of Redis.

use stormglass_conversations::{Conversation, Message};
use stormglass_simulator::internal::steps::{Protocol, Status};

use crate::support::{describe, redis};

fn ask(commands: &str) -> Message {
    Conversation::default().read(&redis(commands), false)
}

#[test]
fn commands_have_their_keys() {
    for (commands, expected) in [
        ("get user:17:cart", "Nothing reads user:#:cart"),
        ("MGET a b; PING; CLIENT SETNAME c", "Nothing reads a b"),
        ("MSET a 1 b c", "Durable writes a b"),
        ("HSET job:0b7e3a52-6f1c-4c0a-9d55-2f6b8a9c1e44 f v", "Durable writes job:#"),
        ("BRPOP a b 5", "Durable writes a b blocks"),
        ("BLMPOP 5 2 a b LEFT", "Durable writes a b blocks"),
        ("WAIT 1 0", "Nothing blocks"),
        ("ZUNIONSTORE a 2 b c WEIGHTS 1 2", "Durable reads b c writes a"),
        ("SORT a STORE b", "Durable reads a writes b"),
        ("XREAD COUNT 1 STREAMS block b 0 0", "Nothing reads b block"),
        ("XREADGROUP GROUP streams c BLOCK 0 STREAMS a >", "Durable writes a blocks"),
        ("XGROUP CREATE a g $", "Durable writes a"),
        ("PUBLISH room:5 hello", "Durable writes channel room:#"),
        ("EVALSHA 1f 2 a b c", "Durable reads a b writes a b"),
        ("FCALL_RO f 1 a", "Nothing reads a"),
        ("MULTI; BLPOP a 0; GET b", "Pending #1 reads b writes a"),
        ("EVAL return 0", "Unknown"),
        ("EVAL return 99999999999 a", "Unknown"),
        ("CONFIG SET save 1", "Unknown"),
        ("FLUSHALL", "Unknown"),
        ("JSON.SET a $ 1", "Unknown"),
    ] {
        assert_eq!(describe(&ask(commands)), expected, "{commands}");
    }
}

#[test]
fn a_key_tells_commands_apart_but_not_their_values() {
    let key = |commands| ask(commands).operation().key;
    assert_eq!(key("SET user:1 a"), key("set user:22 b"));
    assert_eq!(key("DEL user:1"), key("DEL user:2 user:3"));
    assert_ne!(key("SET user:1 a"), key("SET cart:1 a"));
    assert_ne!(key("GET a"), key("DEL a"));
    assert_ne!(key("EVALSHA 1f 1 a"), key("EVALSHA 2f 1 a"));
}

#[test]
fn a_pipeline_with_a_successful_write_is_not_refused() {
    let mut conversation = Conversation::default();
    for (commands, reply, expected) in [
        ("LPUSH a 1; EVALSHA 1f 1 b", ":1\r\n-NOSCRIPT\r\n", Status::Done),
        ("CLIENT SETINFO a b; SET a 1", "-ERR\r\n+OK\r\n", Status::Done),
        ("MULTI; DEL a; EXEC; INCR b", "+OK\r\n+QUEUED\r\n*1\r\n:1\r\n-ERR\r\n", Status::Done),
        ("GET a; INCR b", "$-1\r\n-ERR\r\n", Status::Refused),
    ] {
        conversation.read(&redis(commands), false);
        let status = conversation.read(reply.as_bytes(), true).meaning().status;
        assert_eq!(status, Some(expected), "{commands}");
    }
}

#[test]
fn only_a_reply_of_redis_confirms_an_inline_command() {
    for (request, reply, expected) in [
        ("get a\r\n", "$-1\r\n", Protocol::Redis),
        ("get a\r\n", "END\r\n", Protocol::Unknown),
        ("USER a\r\n", "+OK\r\n", Protocol::Unknown),
    ] {
        let mut conversation = Conversation::default();
        assert_eq!(describe(&conversation.read(request.as_bytes(), false)), "Unknown");
        assert_eq!(conversation.read(reply.as_bytes(), true).meaning().protocol, expected);
    }
}

#[test]
fn the_stream_of_a_replica_is_an_unknown_change() {
    let mut conversation = Conversation::default();
    conversation.read(&redis("PSYNC ? -1"), false);
    conversation.read(b"+FULLRESYNC 1 0\r\n$5\r\nREDIS", true);
    assert_eq!(describe(&conversation.read(&redis("REPLCONF ACK 0"), false)), "Unknown");
    let message = conversation.read(&redis("SET a 1"), true);
    assert_eq!(describe(&message), "Unknown");
    assert_eq!(message.operation().words.unwrap(), "reply to REPLCONF ACK");
}
