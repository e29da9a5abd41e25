//! The commands of Redis, and the positions of their keys.

use crate::work::Level::{self, Read, Write};

/// Enough for the name of each known command.
const LONGEST_NAME: usize = 24;

/// The use that a command makes of its arguments.
#[derive(Clone, Copy)]
pub(super) enum Usage {
    /// It uses no key, and changes no data.
    Nothing,
    Keys(Level, Keys),
    /// It waits for other clients.
    Blocks(Level, Keys),
    /// It writes its first key, and reads these.
    Stores(Keys),
    /// It runs a script or a function on its declared keys.
    Script(Level),
    /// It reads streams, and waits if it has the option `BLOCK`.
    Streams(Level),
    Publishes,
    /// It reads its first key, and writes the key after its option `STORE`.
    Sorts,
    /// Its second word decides.
    Subcommand,
}

/// The positions of keys. The name of the command has the position 0.
#[derive(Clone, Copy)]
pub(super) enum Keys {
    None,
    /// From the first position up to and including the second one.
    Range(usize, usize),
    From(usize),
    /// All arguments but the last one.
    BeforeLast,
    /// The first of each pair of arguments.
    Pairs,
    /// This position has the number of the keys that follow it.
    Counted(usize),
}

const FIRST: Keys = Keys::Range(1, 1);
const SECOND: Keys = Keys::Range(2, 2);
const TWO: Keys = Keys::Range(1, 2);

/// A name in small letters. It is empty if it cannot be that of a command.
pub(super) fn lower_case<'b>(name: &[u8], buffer: &'b mut [u8; LONGEST_NAME]) -> &'b str {
    let Some(buffer) = buffer.get_mut(..name.len()) else { return "" };
    buffer.copy_from_slice(name);
    buffer.make_ascii_lowercase();
    str::from_utf8(buffer).unwrap_or_default()
}

/// Each usage with its commands. A subcommand stands after a `|`.
const COMMANDS: &[(Usage, &str)] = &[
    (
        Usage::Nothing,
        "asking auth command dbsize discard echo hello info keys lastsave lolwut multi ping psubscribe pubsub \
         punsubscribe quit randomkey readonly readwrite reset role scan select slowlog ssubscribe subscribe \
         sunsubscribe time unsubscribe unwatch \
         acl|whoami client|caching client|capa client|getname client|id client|info client|list \
         client|maint_notifications client|no-evict client|no-touch client|reply client|setinfo client|setname \
         client|tracking cluster|info cluster|keyslot cluster|myid cluster|nodes cluster|shards cluster|slots \
         config|get function|list memory|stats script|exists script|load sentinel|get-master-addr-by-name \
         sentinel|master sentinel|masters sentinel|replicas sentinel|sentinels sentinel|slaves",
    ),
    (
        Usage::Subcommand,
        "acl client cluster config function memory object script sentinel xgroup xinfo",
    ),
    (
        Usage::Keys(Read, FIRST),
        "bitcount bitfield_ro bitpos dump expiretime geodist geohash geopos georadius_ro georadiusbymember_ro \
         geosearch get getbit getrange hexists hexpiretime hget hgetall hkeys hlen hmget hpexpiretime hpttl \
         hrandfield hscan hstrlen httl hvals lindex llen lpos lrange pexpiretime pttl scard sismember smembers \
         smismember sort_ro srandmember sscan strlen substr ttl type xlen xpending xrange xrevrange zcard zcount \
         zlexcount zmscore zrandmember zrange zrangebylex zrangebyscore zrank zrevrange zrevrangebylex \
         zrevrangebyscore zrevrank zscan zscore",
    ),
    (
        Usage::Keys(Read, SECOND),
        "memory|usage object|encoding object|freq object|idletime object|refcount xinfo|consumers xinfo|groups \
         xinfo|stream",
    ),
    (Usage::Keys(Read, TWO), "lcs"),
    (Usage::Keys(Read, Keys::From(1)), "exists mget pfcount sdiff sinter sunion touch watch"),
    (Usage::Keys(Read, Keys::Counted(1)), "sintercard zdiff zinter zintercard zunion"),
    (
        Usage::Keys(Write, FIRST),
        "append bitfield decr decrby expire expireat geoadd getdel getex getset hdel hexpire hexpireat hgetdel \
         hgetex hincrby hincrbyfloat hmset hpersist hpexpire hpexpireat hset hsetex hsetnx incr incrby incrbyfloat \
         linsert lpop lpush lpushx lrem lset ltrim move persist pexpire pexpireat pfadd psetex restore rpop rpush \
         rpushx sadd set setbit setex setnx setrange spop srem xack xadd xautoclaim xclaim xdel xsetid xtrim zadd \
         zincrby zpopmax zpopmin zrem zremrangebylex zremrangebyrank zremrangebyscore",
    ),
    (
        Usage::Keys(Write, SECOND),
        "xgroup|create xgroup|createconsumer xgroup|delconsumer xgroup|destroy xgroup|setid",
    ),
    (Usage::Keys(Write, TWO), "copy lmove rename renamenx rpoplpush smove"),
    (Usage::Keys(Write, Keys::From(1)), "del unlink"),
    (Usage::Keys(Write, Keys::From(2)), "bitop"),
    (Usage::Keys(Write, Keys::Pairs), "mset msetnx"),
    (Usage::Keys(Write, Keys::Counted(1)), "lmpop zmpop"),
    (Usage::Blocks(Read, Keys::None), "wait waitaof"),
    (Usage::Blocks(Write, TWO), "blmove brpoplpush"),
    (Usage::Blocks(Write, Keys::BeforeLast), "blpop brpop bzpopmax bzpopmin"),
    (Usage::Blocks(Write, Keys::Counted(2)), "blmpop bzmpop"),
    (Usage::Stores(SECOND), "geosearchstore zrangestore"),
    (Usage::Stores(Keys::From(2)), "pfmerge sdiffstore sinterstore sunionstore"),
    (Usage::Stores(Keys::Counted(2)), "zdiffstore zinterstore zunionstore"),
    (Usage::Script(Read), "eval_ro evalsha_ro fcall_ro"),
    (Usage::Script(Write), "eval evalsha fcall"),
    (Usage::Streams(Read), "xread"),
    (Usage::Streams(Write), "xreadgroup"),
    (Usage::Publishes, "publish spublish"),
    (Usage::Sorts, "sort"),
];

/// The usage of a command, by its name in small letters.
pub(super) fn usage_of(name: &str) -> Option<Usage> {
    let has_name = |names: &str| names.contains(name) && names.split(' ').any(|it| it == name);
    COMMANDS.iter().find(|row| has_name(row.1)).map(|row| row.0)
}

/// True if a command may change data, by its name in small letters. Subcommands do not count.
pub(super) fn may_write(name: &str) -> bool {
    match usage_of(name) {
        Some(Usage::Nothing | Usage::Subcommand) => false,
        Some(Usage::Keys(level, _) | Usage::Blocks(level, _)) => level != Read,
        Some(Usage::Script(level) | Usage::Streams(level)) => level != Read,
        Some(Usage::Stores(_) | Usage::Publishes | Usage::Sorts) | None => true,
    }
}
