import { existsSync, readFileSync } from "node:fs";
import { join, relative } from "node:path";

/** The command of this package. */
export const EXECUTABLE = join(__dirname, "../bin/stormglass");

const isSupported =
  process.platform === "linux" && process.arch === "x64" && existsSync("/lib64/ld-linux-x86-64.so.2");

/** The reason why this computer cannot run simulations, or false. A test can skip itself with it. */
export const unsupported: string | false =
  !isSupported && readFileSync(join(__dirname, "../unsupported.txt"), "utf8").trim();

/** The name of the command in the lines that it prints for a user in this folder. */
export function nameIn(folder: string): string {
  const link = "node_modules/.bin/stormglass";
  return existsSync(join(folder, link)) ? link : relative(folder, EXECUTABLE);
}

/** The variables of the command. With the added one, it ends if this process is killed. */
export function variables(): NodeJS.ProcessEnv {
  return { ...process.env, STORMGLASS_PARENT: String(process.pid) };
}
