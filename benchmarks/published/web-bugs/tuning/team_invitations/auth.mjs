import { pbkdf2Sync, randomBytes } from "node:crypto";
import { organization } from "better-auth/plugins/organization";
import pg from "pg";

export const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL, connectionTimeoutMillis: 5000 });
pool.on("error", (error) => console.error(error.message));
pool.on("connect", (client) => client.on("error", (error) => console.error(error.message)));

// Few rounds keep tests fast.
const digest = (password, salt) => `${salt}:${pbkdf2Sync(password, salt, 10, 32, "sha256").toString("hex")}`;

export const options = {
  baseURL: process.env.BASE_URL,
  secret: "a-secret-for-tests-only-7f3c9a1e5b8d2046",
  database: pool,
  telemetry: { enabled: false },
  // All test users share a few addresses.
  rateLimit: { enabled: false },
  emailAndPassword: {
    enabled: true,
    password: {
      hash: async (password) => digest(password, randomBytes(8).toString("hex")),
      verify: async ({ hash, password }) => hash === digest(password, hash.split(":")[0]),
    },
  },
  plugins: [organization({ requireEmailVerificationOnInvitation: false })],
};
