// Arguments: a URI, then its host, port, user, password and database. Each of the two forms inserts a row.
const { Client } = require("pg");

async function main() {
  const [connectionString, host, port, user, password, database] = process.argv.slice(2);
  for (const settings of [{ connectionString }, { host, port, user, password, database }]) {
    const client = new Client(settings);
    await client.connect();
    await client.query("INSERT INTO visits VALUES ('node')");
    await client.end();
  }
}

main();
