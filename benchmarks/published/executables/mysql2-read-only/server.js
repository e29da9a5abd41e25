// Inserts a row for each request.
const pool = require('mysql2').createPool({ host: 'db', user: 'app', database: 'app', connectionLimit: 4, connectTimeout: 1000 });

require('http').createServer((request, response) => {
  pool.query('insert into visits () values ()', error => {
    response.statusCode = error ? 500 : 201;
    response.end(error ? error.message : '');
  });
}).listen(8000);
