import { createServer } from "node:http";
import { betterAuth } from "better-auth";
import { toNodeHandler } from "better-auth/node";
import { options } from "./auth.mjs";

const handle = toNodeHandler(betterAuth(options));

createServer((request, response) =>
  handle(request, response).catch((error) => {
    console.error(error);
    response.statusCode = 500;
    response.end();
  }),
).listen(Number(process.env.PORT ?? 8000), process.env.LISTEN ?? "127.0.0.1");
