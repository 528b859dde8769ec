/** Each front end shows a row for each Vault. The real rules settle each Task, with made-up sums. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { Client } from 'pg';
import { afterAll, expect, test, vi } from 'vitest';
import { connect } from '@scs/client';
import { Session } from '@scs/client/sql';
import { settingsWith } from '@scs/client/testing/surroundings.ts';
import { sqlRoutes } from '@scs/console/internal/sql/sql-routes.ts';
import { vaultNames } from '@scs/protocol/testing/genesis.ts';
import { pythonEnvironment } from '../../../packages/python/testing/environment.ts';
import { repository } from '../../../tools/demo/folders.ts';
import { SettlingGroup } from '../front-ends/settling-group.ts';
import { python3 } from '../../../tools/scripts/host/interpreter.ts';

// The library and Python read the real clock. An older genesis would replay every epoch since then for each Task.
const group = await SettlingGroup.start({ time: Date.now() - 3_600_000 });
group.now = () => new Date();
afterAll(() => group[Symbol.asyncDispose]());

const CONNECTION = { ...group.files, namespace: 'roastery' };
const BY_SITE = 'SELECT vault, count(*) FROM person GROUP BY 1 ORDER BY 1';
const PYTHON = `
import json, sys, symphony_scs
with symphony_scs.connect(**json.loads(sys.argv[1])) as client:
    print(client.ask(sys.argv[2], budget=1))
`;

test.each<[string, () => Promise<string>]>([
  ['the library', async () => JSON.stringify((await (await connect(CONNECTION)).ask(BY_SITE, { budget: 1 })).rows)],
  [
    'Python',
    async () => {
      const env = await pythonEnvironment(`${repository}/cli/src/main.ts`);
      return (await promisify(execFile)(python3(), ['-c', PYTHON, JSON.stringify(CONNECTION), BY_SITE], { env }))
        .stdout;
    },
  ],
  [
    'the console',
    async () => {
      const settings = {
        ...settingsWith(group.files),
        now: () => new Date(),
        out: () => undefined,
        opensBrowser: false,
      };
      const session = new Session(settings);
      const routes = sqlRoutes({
        settings,
        session,
        fitter: session,
        toReply: async (work) => ({ value: await work() }),
      });
      const form = { sql: BY_SITE, namespace: 'roastery', usage: 'analytics', budget: '1', within: '', quorum: 'all' };
      expect(await routes.quote({ ...form, fresh: false })).toMatchObject({ estimate: { statements: [{ cells: 3 }] } });
      const id = '00000000-0000-4000-8000-000000000000';
      await routes.ask({ ...form, fresh: false, id, maxFee: '1000' });
      return JSON.stringify(await vi.waitUntil(async () => (await routes.asking({ id }))?.outcome, 60_000));
    },
  ],
  [
    'serve',
    async () => {
      const stop = new AbortController();
      const listening = Promise.withResolvers<string>();
      const ran = group.run(['serve', '--cap', '99'], {
        now: new Date(),
        signal: stop.signal,
        onOut: listening.resolve,
      });
      const client = new Client(await listening.promise);
      await client.connect();
      await client.query("SET scs.budget = '1%'");
      const { rows } = await client.query(BY_SITE);
      await client.end();
      stop.abort();
      await ran;
      return JSON.stringify(rows);
    },
  ],
])('%s answers by site', async (_, ask) => {
  group.reset();
  expect(await ask()).toMatch(new RegExp(vaultNames.join('[^]*')));
  expect(group.created.flatMap(({ spec }) => spec.coordination.vaults!.names!).toSorted()).toEqual(vaultNames);
});
