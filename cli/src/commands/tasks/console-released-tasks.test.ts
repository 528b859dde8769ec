/** The console in front of the Tasks and results that commit 7f3db1ca wrote (testing/format-4). */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { API_VERSION } from '@scs/protocol/resources';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { planOf, scan } from '@scs/protocol/testing/sql/sql.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { testApiServer, type FakeApiResponse } from '@scs/client/testing/api-server.ts';
import type { ConsoleApi } from '@scs/console/internal/api.ts';
import { symphony } from '../../testing/cli.ts';

const fixture = (name: string): string => join(import.meta.dirname, '../../testing/format-4', name);
const released = ['query-measures', 'compute-vector', 'sql-sums-bounds'].flatMap(
  (name) => JSON.parse(readFileSync(fixture(`${name}.saved`), 'utf8')).items as { metadata: { name: string } }[],
);
const probe = {
  apiVersion: API_VERSION,
  kind: 'Task',
  metadata: { name: 'probe', namespace: 'roastery' },
  spec: aTask()
    .sql(planOf([scan('spend')]))
    .with({ sql: '-- harmless\nSELECT 1', submitter: actorKey('alder').address })
    .spec(),
};
const objects = [...released, probe];
const answer = (path: string): FakeApiResponse => ({
  body: objects.find(({ metadata }) => path.endsWith(`/${metadata.name}`)) ?? {
    metadata: { resourceVersion: '1' },
    items: [],
  },
});

const ending = new AsyncDisposableStack();
let link: URL;
beforeAll(async () => {
  const folder = mkdtempSync(join(tmpdir(), 'scs-console-released-'));
  ending.defer(() => rmSync(folder, { recursive: true }));
  const kubeconfig = join(folder, 'kubeconfig');
  writeFileSync(kubeconfig, ending.use(await testApiServer(answer)).kubeconfig);
  const stop = new AbortController();
  const printed = Promise.withResolvers<string>();
  const ran = symphony(['console', '--no-open', '--kubeconfig', kubeconfig], {
    environment: { SCS_GENESIS: fixture('genesis.bin'), SCS_KEYS: fixture('keys'), XDG_DATA_HOME: folder },
    signal: stop.signal,
    onOut: printed.resolve,
  });
  ending.defer(async () => {
    stop.abort();
    await ran;
  });
  link = new URL(await Promise.race([printed.promise, ran.then(({ err }) => err)]));
});
afterAll(() => ending.disposeAsync());

const ask = async <Route extends 'result' | 'task'>(route: Route, name: string) => {
  const response = await fetch(new URL(`/api/${route}`, link), {
    method: 'POST',
    headers: { origin: link.origin, authorization: link.hash.replace('#token=', 'Bearer ') },
    body: JSON.stringify({ namespace: 'roastery', name }),
  });
  const reply = (await response.json()) as { value: ReturnType<ConsoleApi[Route]> };
  expect(reply).not.toHaveProperty('problem');
  return reply.value;
};

test("/api/result keeps a query's series and its privacy loss", async () => {
  const { series, privacyLoss } = await ask('result', 'query-measures');
  expect(privacyLoss).toMatch(/^at most .*3\.14/);
  expect(series.map(({ title, unit, points: [young] }) => [title, unit, young])).toEqual([
    ['purchase.cents: sum', 'cents', { label: 'young', value: 7103821, from: 6606946, to: 7600696 }],
    ['purchase.cents: mean', 'cents', { label: 'young', value: 2431.71, from: 2249.4, to: 2617.04 }],
    ['purchase.cents: quantile 0.5', 'cents', { label: 'young', value: 1000, from: 1000, to: 2000 }],
    ['purchase.items: mean', undefined, { label: 'young', value: 20.32, from: 19.34, to: 21.32 }],
    ['Subjects', 'people', { label: 'young', value: 3034, from: 3009, to: 3059 }],
  ]);
  expect(series.at(-1)).toMatchObject({ range: '95 % interval', note: expect.stringContaining('±25') });
  expect(series.at(-1)!.points.at(-1)).toEqual({ label: 'unknown' });
});

test("/api/result keeps a vector's sums, and SQL's empty series", async () => {
  expect((await ask('result', 'compute-vector')).series).toMatchObject([
    {
      title: 'Sums',
      points: [{ label: 'coffees', value: 73619, from: 39501, to: 60952 }, { label: 'cents' }, { label: 'rare' }],
    },
    { title: 'Subjects', points: [{ label: 'all', value: 7589 }] },
  ]);
  expect((await ask('result', 'sql-sums-bounds')).series).toEqual([]);
});

test("a submitter sees its own SQL, and of another's Task only the plan", async () => {
  const own = await ask('task', 'sql-sums-bounds');
  expect([own.plan, own.yaml]).toEqual([undefined, expect.stringContaining('SELECT')]);
  const { row, plan, yaml } = await ask('task', 'probe');
  expect(row.about).toBe('report on retail.purchase (spend), in one cell · marketing');
  expect(plan).toContain('#0 scan spend');
  expect(yaml).not.toContain('harmless');
});
