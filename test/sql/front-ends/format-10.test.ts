/** Each front end finds release 10's answers and approvals. `../next-planner.long.test.ts` runs this too. */
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { Client } from 'pg';
import { describe, expect, test } from 'vitest';
import { releasedCluster, type ReleasedCluster } from '@scs/cli/testing/released-cluster.ts';
import { symphony } from '@scs/cli/testing/cli.ts';
import { connect } from '@scs/client';
import { loadPostgres } from '@scs/client/postgres';
import { Session } from '@scs/client/sql';
import { plannerOf } from '@scs/client/submit';
import { settingsWith } from '@scs/client/testing/surroundings.ts';
import { sqlRoutes } from '@scs/console/internal/sql/sql-routes.ts';
import { PLANNER_VERSION, plannersFrom } from '@scs/planner';
import { API_VERSION } from '@scs/protocol/resources';
import { isCovered, patternsOf, questionOf, type StatementRequest } from '@scs/protocol/rules';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { pythonEnvironment } from '../../../packages/python/testing/environment.ts';
import { repository } from '../../../tools/demo/folders.ts';
import { signerSteps } from './signer-steps.ts';
import { python3 } from '../../../tools/scripts/host/interpreter.ts';

await loadPostgres();

const FOLDER = join(repository, 'cli/src/testing/format-10');
const read = (file: string): string => readFileSync(join(FOLDER, file), 'utf8');
const SUM = read('questions/sum.sql');
/** Release 10 printed this sum in its first row. */
const ANSWERED = /1,?414,?446/;
const APPROVALS = (JSON.parse(read('requests.json')) as StatementRequest[]).flatMap(patternsOf);
/** A later planner may give the approved plan too, and then the Task names that one. */
const FROM_PLANNER_8 = expect.toBeOneOf(plannersFrom());

/** Asks a statement, and returns all that the front end says. It may reject if the cluster refuses a Task. */
type FrontEnd = (cluster: ReleasedCluster, sql: string) => Promise<unknown>;

const command: FrontEnd = ({ run }, sql) => run('sql', sql);

const library: FrontEnd = async ({ files }, sql) => (await connect({ ...files, namespace: 'roastery' })).ask(sql);

const inConsole: FrontEnd = async ({ files }, sql) => {
  const given = settingsWith({ ...files, namespace: 'roastery' });
  const settings = { ...given, now: () => new Date(), out: () => undefined, opensBrowser: false };
  const session = new Session(settings);
  const routes = sqlRoutes({ settings, session, fitter: session, toReply: async (work) => ({ value: await work() }) });
  const form = {
    sql,
    namespace: 'roastery',
    usage: 'analytics',
    budget: '',
    within: '',
    quorum: 'all',
    fresh: false,
  };
  return routes.quote(form);
};

const serve: FrontEnd = async ({ files }, sql) => {
  const stop = new AbortController();
  const listening = Promise.withResolvers<string>();
  const flags = Object.entries(files).flatMap(([name, file]) => [`--${name}`, file]);
  const options = { signal: stop.signal, onOut: listening.resolve, now: new Date() };
  const ran = symphony(['serve', '--cap', '99', '-n', 'roastery', ...flags], options);
  const client = new Client(
    await Promise.race([listening.promise, ran.then(({ err }) => Promise.reject(new Error(err)))]),
  );
  try {
    await client.connect();
    return (await client.query(sql)).rows;
  } finally {
    await client.end();
    stop.abort();
    await ran;
  }
};

const PYTHON =
  'import json, sys, symphony_scs; print(symphony_scs.connect(**json.loads(sys.argv[1])).ask(sys.argv[2]).to_csv())';

const python: FrontEnd = async ({ files }, sql) => {
  // The plugin that Python starts needs the cluster's time too.
  const clock = `import { mock } from 'node:test'; mock.timers.enable({ apis: ['Date'], now: ${Date.now()} })`;
  const preload = `--import=data:text/javascript;base64,${btoa(clock)}`;
  const NODE_OPTIONS = `${process.env['NODE_OPTIONS'] ?? ''} ${preload}`;
  const env = { ...(await pythonEnvironment(join(repository, 'cli/src/main.ts'))), NODE_OPTIONS };
  const settings = JSON.stringify({ ...files, namespace: 'roastery' });
  return (await promisify(execFile)(python3(), ['-c', PYTHON, settings, sql], { env })).stdout;
};

const submit: FrontEnd = ({ files }, sql) => {
  const input = JSON.stringify({
    apiVersion: API_VERSION,
    kind: 'Task',
    metadata: { name: 'sum' },
    spec: { sql },
  });
  const flags = Object.entries(files).flatMap(([name, file]) => [`--${name}`, file]);
  return symphony(['submit', '-f', '-', '-n', 'roastery', ...flags], { input, now: new Date() });
};

const ASKING = Object.entries({ command, library, ...(LONG_RUN && { serve, python }) });

describe(`under planner ${PLANNER_VERSION}`, () => {
  test.each(ASKING)('%s gives the stored answer', async (_, ask) => {
    const cluster = await releasedCluster(FOLDER);
    expect(JSON.stringify(await ask(cluster, SUM))).toMatch(ANSWERED);
    expect(cluster.created).toEqual([]);
  });

  test('the stored answer is paid for again with --fresh, or if the budget is larger than its own', async () => {
    const { run, created } = await releasedCluster(FOLDER);
    const counts = [];
    for (const flags of [['--budget', '0.5%'], ['--fresh'], ['--budget', '20%']]) {
      await run('sql', SUM, ...flags);
      counts.push(created.length);
    }
    expect(counts).toEqual([0, 1, 2]);
  });

  test('the console quotes the answer as stored', async () =>
    expect(await inConsole(await releasedCluster(FOLDER), SUM)).toMatchObject({ estimate: { stored: true } }));

  test.each([...ASKING, ['submit', submit]])(
    "%s asks planner 8's approved plan if the answer is gone",
    async (_, ask) => {
      const cluster = await releasedCluster(FOLDER, /^sql-/);
      const said = await ask(cluster, SUM).catch(String);
      expect(cluster.created.map(plannerOf), JSON.stringify(said)).toEqual([FROM_PLANNER_8]);
      expect(isCovered(questionOf(cluster.created[0]!.spec, 'alder/shoppers'), APPROVALS)).toBe(true);
    },
  );

  test("the signer signs planner 8's approved plan", async () => {
    const cluster = await releasedCluster(FOLDER);
    await signerSteps(cluster, { sql: SUM }).catch(String);
    expect(cluster.created.map(plannerOf)).toEqual([FROM_PLANNER_8]);
    expect(isCovered(questionOf(cluster.created[0]!.spec, 'alder/shoppers'), APPROVALS)).toBe(true);
  });

  test.each(ASKING)('%s gives a statement without answer or approval the newest planner', async (_, ask) => {
    const cluster = await releasedCluster(FOLDER);
    const said = await ask(cluster, 'SELECT avg(spend) FROM retail.purchase').catch(String);
    expect(cluster.created.map(plannerOf), JSON.stringify(said)).toEqual([PLANNER_VERSION]);
  });
});
