#!/usr/bin/env node
import { spawn } from "node:child_process";
import { constants } from "node:os";
import { isatty } from "node:tty";

import { CONTAINER, EXECUTABLE, nameIn, unsupported, variables } from "./command";

function refuse(problem: string): never {
  console.error(problem);
  process.exit(2);
}

if (unsupported && !CONTAINER) refuse(unsupported);
const args = process.argv.slice(2);
const child = CONTAINER
  ? spawn("/bin/sh", [...CONTAINER, ...args], { stdio: "inherit" })
  : spawn(EXECUTABLE, args, { argv0: nameIn("."), env: variables(), stdio: "inherit" });
child.on("error", (error) => refuse(`${error.message}; install the package stormglass again`));
child.on("exit", (status, signal) => process.exit(signal ? 128 + constants.signals[signal] : (status ?? 2)));
for (const signal of ["SIGHUP", "SIGINT", "SIGTERM"] as const) {
  process.on(signal, () => {
    // A terminal sends Ctrl-C to both processes, and a second one would end the command without its report.
    if (signal !== "SIGINT" || ![0, 1, 2].some(isatty)) child.kill(signal);
  });
}
