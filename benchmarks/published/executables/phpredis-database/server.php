<?php

// Keeps values in database 1 of Redis, and serves one HTTP request at a time.

declare(strict_types=1);

$redis = new Redis();
$redis->connect('redis', 6379, 1, null, 0, 1);
$redis->select(1) or exit(1);

$answer = function (string $key, ?string $value = null) use ($redis): ?string {
    try {
        if ($value !== null) {
            return $redis->set($key, $value) ? 'null' : null;
        }
        $values = $redis->mget([$key]);
        return $values ? json_encode($values[0] === false ? null : $values[0]) : null;
    } catch (RedisException $error) {
        echo $error->getMessage(), "\n";
        // The next command connects again, unless the client has given up.
        if (str_contains($error->getMessage(), 'went away')) {
            exit(1);
        }
        $redis->close();
        return null;
    }
};

$listener = stream_socket_server('tcp://0.0.0.0:8000');
while ($client = stream_socket_accept($listener, -1)) {
    stream_set_timeout($client, 1);
    if (preg_match('~^\w+ /(\d+)(?:\?(\d+))? HTTP~', (string) stream_get_line($client, 4096, "\r\n\r\n"), $match)) {
        $body = $answer(...array_slice($match, 1));
        $status = $body === null ? '503 Unavailable' : '200 OK';
        fprintf($client, "HTTP/1.1 %s\r\nContent-Length: %d\r\n\r\n%s", $status, strlen($body ?? ''), $body);
    }
    fclose($client);
}
