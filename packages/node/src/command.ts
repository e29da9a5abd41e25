import { existsSync, readFileSync } from "node:fs";
import { join, relative } from "node:path";

/** The name of each processor in Linux, and the loader that a system with glibc has. */
const PROCESSORS: Record<string, [string, string] | undefined> = {
  x64: ["x86_64", "/lib64/ld-linux-x86-64.so.2"],
  arm64: ["aarch64", "/lib/ld-linux-aarch64.so.1"],
};
const [processor, loader] = PROCESSORS[process.arch] ?? [process.arch, ""];

/** The command of this package. */
export const EXECUTABLE = join(__dirname, "../bin", processor, "stormglass");

const hasGlibc = process.platform === "linux" && existsSync(loader);

/** The arguments of the shell that runs the command in a container, on a computer that needs one and has a shell. */
export const CONTAINER =
  !hasGlibc && process.platform !== "win32" && [join(__dirname, "../container.sh"), join(__dirname, "../bin")];

/** The reason why this computer cannot run simulations, or false. A test can skip itself with it. */
export const unsupported: string | false = hasGlibc
  ? !existsSync(EXECUTABLE) && `this package has no command for ${processor}; install one that was built for both processors`
  : readFileSync(join(__dirname, "../unsupported.txt"), "utf8").trim();

/** The name of the command in the lines that it prints for a user in this folder. */
export function nameIn(folder: string): string {
  const link = "node_modules/.bin/stormglass";
  return existsSync(join(folder, link)) ? link : relative(folder, EXECUTABLE);
}

/** The variables of the command. With the added one, it ends if this process is killed. */
export function variables(): NodeJS.ProcessEnv {
  return { ...process.env, STORMGLASS_PARENT: String(process.pid) };
}
