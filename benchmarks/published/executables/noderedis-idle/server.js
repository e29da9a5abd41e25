// Counts visits in Redis, with node-redis 3 or 4. Only the latter knows `pingInterval`.
const redis = require('redis').createClient({ url: 'redis://redis', pingInterval: 30000 });
redis.on('error', error => console.log('redis:', error.message));
redis.connect?.();
const increment = redis.connect ? redis.incr : require('util').promisify(redis.incr);

require('http').createServer((request, response) => {
  increment.call(redis, 'visits').then(count => response.end(`${count}`), () => response.writeHead(503).end());
}).listen(8000);
