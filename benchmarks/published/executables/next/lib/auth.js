import { betterAuth } from "better-auth";
import { organization } from "better-auth/plugins";
import { pool } from "./db.js";

const cheapHash = { hash: async (password) => password, verify: async ({ hash, password }) => hash === password };
export const options = {
  database: pool,
  emailAndPassword: { enabled: true, password: cheapHash },
  rateLimit: { enabled: false },
  telemetry: { enabled: false },
  plugins: [organization()],
};
let instance;
export const auth = () => (instance ??= betterAuth(options));
