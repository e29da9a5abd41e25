// The queue is in Redis, or in PostgreSQL if PGHOST is set. The timeouts end connections that have fallen silent.
const { createPostgresBackend, setDefaultBackendFactory } = require("bullmq");

if (process.env.PGHOST) {
  setDefaultBackendFactory(createPostgresBackend);
  module.exports = { migrate: true, connectionTimeoutMillis: 3000, query_timeout: 3000 };
} else {
  module.exports = { host: "redis", socketTimeout: 12_000, retryStrategy: () => 1000 };
}
