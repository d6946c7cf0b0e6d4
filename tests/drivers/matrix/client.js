// The drivers for Node.js. See ../README.md.
'use strict';
const [driver, port, user, option] = process.argv.slice(2);
const login = { host: 'localhost', port: Number(port), database: 'app', user, password: 'app' };
const options = eval(`({${option}})`);

async function connectPg() {
  const client = new (require('pg').Client)(login);
  await client.connect();
  return {
    begin: () => client.query('BEGIN'),
    commit: () => client.query('COMMIT'),
    query: (text, number) => client.query(text, [number]),
    prepared: (text, number) => client.query({ name: text, text, values: [number], ...options }),
  };
}

// A transaction of Postgres.js is a function, which returns here when the commit is requested.
async function connectPostgres() {
  const sql = (await import('postgres')).default({ ...login, ...options });
  let transaction, finish, outcome;
  const run = (tag, text, number) => tag(Object.assign(text.split('$1'), { raw: [] }), number);
  return {
    begin: () => new Promise((begun) => {
      outcome = sql.begin((tag) => new Promise((resolve) => { transaction = tag; finish = resolve; begun(); }));
    }),
    commit: () => { finish(); return outcome; },
    query: (text, number) => run(sql, text, number),
    prepared: (text, number) => run(transaction, text, number),
  };
}

(async () => {
  const client = await (driver === 'pg' ? connectPg() : connectPostgres());
  for await (const line of require('node:readline').createInterface({ input: process.stdin })) {
    const [verb, number, text] = line.split('\t');
    await client[verb](text, Number(number));
    console.log('ok');
  }
  process.exit();
})();
