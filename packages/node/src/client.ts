import { createInterface } from "node:readline";
import { inspect, types } from "node:util";

type Handler = (request: any) => unknown;

/** The requests whose results checkers judge, each with the field of its answer. */
const RESULTS: Record<string, string> = { read: "value", generate: "id", txn: "txn", watch: "events" };

const printed = new Set<string>();

/** The request has had no effect, and never will. The code 22 says that the data do not allow it. */
export class Failed extends Error {
  constructor(
    message = "",
    readonly code = 11,
    /** With the code 20 of `watch`: the first position that is not compacted. */
    readonly first?: number,
  ) {
    super(message);
  }
}

/**
 * Answers each request of the simulator with the function that has the name of its type.
 *
 * A function may be async. It gets the fields of the request, and returns the result, or a plain object with the fields
 * of the answer. `watch` yields lists of events. After any error but `Failed`, the request may have taken effect or not.
 */
export function serve(functions: Record<string, Handler>): void {
  // From here on, all other output goes to standard error.
  const write = process.stdout.write.bind(process.stdout);
  process.stdout.write = process.stderr.write.bind(process.stderr);
  createInterface({ input: process.stdin }).on("line", async (line) => {
    const { type, msg_id, ...fields } = JSON.parse(line);
    if (typeof functions[type] !== "function") {
      console.error(`the client has no function for the request \`${type}\`; pass one to serve`);
      process.exit(1);
    }
    const answer = (body: object) => write(`${JSON.stringify({ ...body, in_reply_to: msg_id })}\n`);
    try {
      const returned = await functions[type](fields);
      for await (const result of type === "watch" && isGenerator(returned) ? returned : [returned]) {
        answer({ ...fieldsOf(type, result), type: `${type}_ok` });
      }
    } catch (error) {
      if (!(error instanceof Failed)) printOnce(inspect(error));
      const [code, text] = error instanceof Failed ? [error.code, error.message] : [0, String(error)];
      answer({ type: "error", code, text, first: error instanceof Failed ? error.first : undefined });
    }
  });
}

function printOnce(text: string): void {
  // The frames of Node.js itself differ with the position of a request in its input.
  const key = text.replaceAll(/^ *(at .*\bnode:|\.\.\. \d+ lines matching).*\n?/gm, "");
  if (!printed.has(key)) console.error(text);
  printed.add(key);
}

function isGenerator(value: unknown): value is AsyncIterable<unknown> {
  return types.isGeneratorObject(value) || Symbol.asyncIterator in Object(value);
}

function isPlainObject(value: unknown): boolean {
  return typeof value === "object" && value !== null && [Object.prototype, null].includes(Object.getPrototypeOf(value));
}

/** The fields of the answer with this result. */
function fieldsOf(type: string, result: unknown): object {
  try {
    return plain(isPlainObject(result) ? result : { [RESULTS[type] ?? "value"]: result });
  } catch (error) {
    const reason = error instanceof Error ? error.message : error;
    printOnce(`the result of \`${type}\` does not fit JSON (${reason}); return numbers, strings, arrays or plain objects`);
    if (type in RESULTS) process.exit(1);
    return {};
  }
}

/** Converts a value to the types of JSON. Throws if that would change its meaning. */
function plain(value: any, parents: unknown[] = []): any {
  if (value === undefined || value === null) return null;
  if (typeof value === "string" || typeof value === "boolean" || Number.isFinite(value)) return value;
  if (typeof value === "bigint") return Number.isSafeInteger(Number(value)) ? Number(value) : String(value);
  if (typeof value !== "object") throw new TypeError(inspect(value));
  if (parents.includes(value)) throw new TypeError("a cycle");
  const inner = (item: unknown) => plain(item, [...parents, value]);
  if (Buffer.isBuffer(value)) return textOf(value);
  if (typeof value.toJSON === "function") return inner(value.toJSON());
  if (value instanceof Map) return Object.fromEntries(Array.from(value, inner));
  if (Symbol.iterator in value) return Array.from(value, inner);
  const entries = Object.entries(value);
  // Such as a promise, or an object with only private fields.
  if (entries.length === 0 && !isPlainObject(value)) throw new TypeError(value.constructor?.name);
  return Object.fromEntries(entries.map(inner));
}

/** Bytes that are not UTF-8 are escaped, so that they stay distinct. */
function textOf(bytes: Buffer): string {
  if (!bytes.toString().includes("\ufffd")) return bytes.toString();
  return bytes.toString("latin1").replace(/[\x80-\xff]/g, (byte) => `\\x${byte.charCodeAt(0).toString(16)}`);
}
