// Sends a job for POST /job/NUMBER, and two dependent jobs for POST /flow/NUMBER. It also works on them.
const { createServer } = require("node:http");
const { setTimeout: sleep } = require("node:timers/promises");
const { PgBoss } = require("pg-boss");

const boss = new PgBoss({
  useListenNotify: true,
  query_timeout: 5000,
  // The jobs of a dead worker return to the queue after about 10 s.
  superviseIntervalSeconds: 5,
  monitorIntervalSeconds: 5,
}).on("error", (error) => console.error(error.message));

async function work([{ data }], transaction) {
  if (data) await transaction.executeSql("insert into done values ($1)", [data.number]);
  await sleep(100);
  if (Math.random() < 0.25) throw new Error("try again");
}

async function answer(request, response) {
  const [, kind, number] = request.url.split("/");
  const job = { name: "jobs", data: { number } };
  try {
    if (kind === "job") await boss.send(job);
    else await boss.flow([{ name: "jobs", ref: "first" }, { ...job, ref: "second", dependsOn: ["first"] }]);
    response.end();
  } catch (error) {
    response.writeHead(500).end(error.message);
  }
}

async function start() {
  await boss.start();
  await boss.createQueue("jobs", { notify: true, expireInSeconds: 3, retryLimit: 100 });
  await boss.work("jobs", { transactional: true, localConcurrency: 2, notifyPollingIntervalSeconds: 2 }, work);
  createServer(answer).listen(8000);
  process.on("SIGTERM", () => boss.stop().then(() => process.exit()));
}

start().catch((error) => {
  console.error(error.message);
  process.exit(1);
});
