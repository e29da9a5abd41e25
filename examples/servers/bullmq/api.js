// POST /job/NUMBER adds a job, and POST /flow/NUMBER one with two children. GET /done lists their results.
const { createServer } = require("node:http");
const { FlowProducer, Queue } = require("bullmq");
const connection = require("./connection.js");

const queue = new Queue("jobs", { connection }).on("error", (error) => console.error(error.message));
const flows = new FlowProducer({ connection }).on("error", (error) => console.error(error.message));
// On PostgreSQL, they never recover if their first connection fails. This exit avoids that bug.
Promise.all([queue.waitUntilReady(), flows.waitUntilReady()]).catch(() => process.exit(1));

const opts = { attempts: 100, backoff: 1000 };
const child = { name: "child", queueName: "jobs", opts };

const routes = {
  job: (number) => queue.add("job", { number }, opts),
  flow: (number) => flows.add({ name: "parent", queueName: "jobs", data: { number }, opts, children: [child, child] }),
  done: async () => (await queue.getCompleted()).flatMap((job) => job.returnvalue ?? []),
};

createServer((request, response) => {
  const [, route, number] = request.url.split("/");
  routes[route](number).then(
    (result) => response.end(JSON.stringify(result)),
    (error) => response.writeHead(500).end(error.message),
  );
}).listen(8000);
