// A data pod without accounts, as in the README's section on use as a library.
const solid = require('solid-server')

const { PORT, LISTEN = '127.0.0.1', SERVER_URI, DATA } = process.env

solid
  .createServer({
    root: `${DATA}/pod`,
    configPath: `${DATA}/config`,
    dbPath: `${DATA}/db`,
    serverUri: SERVER_URI,
    port: PORT,
    webid: false
  })
  .listen(PORT, LISTEN)
