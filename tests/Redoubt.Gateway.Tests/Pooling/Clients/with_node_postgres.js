// See DriverTests. node-postgres parses a named statement once for each connection, and uses the unnamed one for the rest.
const assert = require('node:assert/strict');
const { once } = require('node:events');
const { Client } = require('pg');

async function use(n) {
  const client = new Client();
  const first = async (...query) => (await client.query(...query)).rows[0];
  await client.connect();
  await client.query(`set app.tenant = t${n}`);
  for (let turn = 0; turn < 10; turn++) {
    const text = `select current_setting('app.tenant') as tenant, $1::int + ${n} as sum, pg_backend_pid() as pid`;
    assert.deepEqual(await first({ name: 'same', text, values: [turn] }), { tenant: `t${n}`, sum: turn + n, pid: client.processID });
    const key = await first('insert into notes (tenant) values ($1) returning id', [n]);
    await assert.rejects(client.query('select 1 / $1::int', [0]), { code: '22012' });
    assert.deepEqual(await first('select lastval() as id'), key);
    await client.query('begin');
    await client.query('set app.tenant = lost');
    await client.query('rollback');
  }
  assert.equal((await client.query({ text: 'select * from notes where tenant = $1', values: [n], rows: 3 })).rows.length, 10);
  return client;
}

async function main() {
  const clients = await Promise.all([0, 1, 2, 3].map(use));
  const [listener, sender] = clients;
  await listener.query('listen news');
  const [[notification]] = await Promise.all([once(listener, 'notification'), sender.query('notify news')]);
  assert.equal(notification.processId, sender.processID);
  await Promise.all(clients.map(client => client.end()));
  console.log('ok');
}

main();
