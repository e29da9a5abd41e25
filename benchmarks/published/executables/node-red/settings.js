// The settings of Node-RED. With the variable LOGIN, the editor and its API need a login.
const admin = { username: "admin", password: require("bcryptjs").hashSync("only-for-tests", 4), permissions: "*" };

module.exports = {
  flowFile: "flows.json",
  contextStorage: { default: { module: "localfilesystem" } },
  adminAuth: process.env.LOGIN ? { type: "credentials", users: [admin] } : undefined,
};
