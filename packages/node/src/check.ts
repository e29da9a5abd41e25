import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { basename, dirname, join, relative, resolve } from "node:path";
import { text } from "node:stream/consumers";
import { fileURLToPath } from "node:url";

import { EXECUTABLE, nameIn, unsupported, variables } from "./command";

const TEST_FOLDERS = ["tests", "test"];

export interface Options {
  /** `20` for the first twenty seeds, or `"100..200"`. The default is 50. `STORMGLASS_SEEDS` overrides it. */
  seeds?: number | string;
  /** Time for shrinking a failure. The default is `"3min"`. `STORMGLASS_SHRINK_FOR` overrides it. */
  shrinkFor?: string;
  /** Further arguments of `stormglass campaign`. */
  args?: readonly string[];
  /** Ends the simulation, for example at the timeout of the test. */
  signal?: AbortSignal;
}

/** The output of `campaign --json`. */
interface Results {
  scope?: { gaps: unknown[] };
  text: {
    verdict: string;
    failures: { summary: string; log: string | null; shrinkable: boolean }[];
  };
}

/**
 * Replays the committed logs of a manifest or a Compose file, and then runs its seeds.
 * Rejects with the summary of the first failure, and with the line that replays it.
 */
export async function check(manifest: string | URL = "stormglass.toml", options: Options = {}): Promise<void> {
  if (unsupported) throw new Error(unsupported);
  const file = typeof manifest === "string" ? resolve(manifest) : fileURLToPath(manifest);
  if (!existsSync(file)) throw new Error(`${file} is missing; check the path, or write it with \`stormglass new\``);
  const [folder, name] = [dirname(file), basename(file)];
  const kept = (TEST_FOLDERS.includes(basename(folder)) ? ["."] : TEST_FOLDERS).map((it) => join(it, "stormglass"));
  const stormglass = (...args: string[]) => run(args, folder, options.signal);
  const shown = (path: string) => quoted(relative(".", resolve(folder, path)));
  const line = (command: string, log: string) =>
    `${quoted(nameIn("."))} ${command} ${shown(log)} --manifest ${shown(name)}\n`;

  for (const log of kept.flatMap((it) => logsOf(file, it))) {
    const replay = JSON.parse((await stormglass("replay", log, "--as-written", "--json")).output);
    if ((replay.signature !== null && !replay.known) || replay.not_deterministic) {
      throw new Error(`${(await stormglass("replay", log)).output}\nto replay it: ${line("replay", log)}`);
    }
    if (replay.inconclusive) process.emitWarning(`the replay of ${shown(log)} is inconclusive: ${replay.inconclusive}`);
  }

  const seeds = process.env.STORMGLASS_SEEDS || String(options.seeds ?? 50);
  const shrinkFor = process.env.STORMGLASS_SHRINK_FOR || (options.shrinkFor ?? "3min");
  const limits = ["--fail-fast", "--seeds", seeds, "--shrink-for", shrinkFor];
  const { status, output } = await stormglass("campaign", name, "--json", ...limits, ...(options.args ?? []));
  const { text: report, scope }: Results = JSON.parse(output);
  const { verdict, failures } = report;
  if (status === 0) {
    if (scope?.gaps.length) process.emitWarning(verdict.trimEnd());
    return;
  }
  const into = shown(kept.find((it) => existsSync(join(folder, dirname(it)))) ?? kept[0]);
  const described = failures.map(({ summary, log, shrinkable }) => {
    if (log === null) return summary;
    const keep = `to keep it as a test: mkdir -p ${into} && cp ${shown(log)} ${into}\n`;
    const shrink = shrinkable ? `to shrink it further: ${line("shrink", log)}` : "";
    return `${summary}\nto replay it: ${line("replay", log)}${keep}${shrink}`;
  });
  throw new Error(verdict + described.join("\n"));
}

/** The logs in a folder beside a manifest, except for those that name another manifest there. */
function logsOf(manifest: string, logs: string): string[] {
  const beside = (path: string) => join(dirname(manifest), path);
  const names = existsSync(beside(logs)) ? readdirSync(beside(logs)).sort() : [];
  const paths = names.filter((name) => /\.(json|bin)$/.test(name)).map((name) => join(logs, name));
  return paths.filter((log) => {
    // An input of the log. The compact form has plain line breaks, and JSON escaped ones.
    const named = /(\n|\\n)manifest file = (.*?)\1/.exec(readFileSync(beside(log), "utf8"))?.[2].replaceAll("%25", "%");
    return !named || beside(named) === manifest || !existsSync(beside(named));
  });
}

/** Runs the command. Rejects if it has no verdict. */
async function run(args: string[], cwd: string, signal?: AbortSignal): Promise<{ status: number; output: string }> {
  const env = variables();
  const child = spawn(EXECUTABLE, args, { argv0: nameIn(cwd), cwd, env, signal, stdio: ["ignore", "pipe", "pipe"] });
  let errors = "";
  // A test can take minutes, so its progress is shown at once.
  child.stderr.setEncoding("utf8").on("data", (lines: string) => {
    errors += lines;
    process.stderr.write(lines);
  });
  const [output, [status, killer]] = await Promise.all([text(child.stdout), once(child, "close")]);
  if (status === 0 || status === 1) return { status, output };
  throw new Error(`${output}${errors}stormglass has ended with status ${status ?? killer}`);
}

function quoted(word: string): string {
  return /^[\w@./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
}
