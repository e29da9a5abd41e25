// Runs a query for each request of line_client.py.
const Pool = require('pg-pool');

const pool = new Pool({ host: 'db', user: 'postgres', max: 2, connectionTimeoutMillis: 1000, query_timeout: 1000 });
pool.on('error', error => console.log('idle connection:', error.message));

require('net').createServer(socket => {
  socket.on('error', () => {});
  socket.once('data', () => pool.query('select 1').then(() => socket.end('ok'), error => socket.end(error.message)));
}).listen(8000);
