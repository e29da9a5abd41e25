// Answers each request with a new number. With the argument `--no-sync`, a power failure repeats numbers.
const fs = require("node:fs/promises");
const http = require("node:http");

const syncs = !process.argv.includes("--no-sync");

/** @param {number} number */
async function save(number) {
  await fs.writeFile("number.new", String(number));
  await sync("number.new");
  await fs.rename("number.new", "number");
  await sync(".");
  return number;
}

/** @param {string} path */
async function sync(path) {
  const file = await fs.open(path);
  try {
    if (syncs) await file.sync();
  } finally {
    await file.close();
  }
}

fs.readFile("number", "utf8").then((text) => {
  let last = Number(text) || 0;
  let queue = Promise.resolve();
  const server = http.createServer((_request, response) => {
    queue = queue
      .then(() => save(++last))
      .then((number) => response.end(`${number}\n`))
      .catch((error) => response.writeHead(503).end(error.message));
  });
  server.listen(8080);
});
