/**
 * Apache Superset in front of `kubectl symphony serve`, real masters, Vaults and enclaves. It lists
 * the tables, and draws a bar chart and a series with its default settings. Run it alone by
 * `node test/release/dashboard.ts [FOLDER]`, which leaves the pictures in that folder.
 */
import assert from 'node:assert/strict';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { PRODUCER } from '@scs/vault/testing/a-store.ts';
import { say, step } from '../../tools/scripts/host/progress.ts';
import { openBrowser } from '../integration/browser/chromium.ts';
import { startSystem } from '../integration/console/system.ts';
import { until } from '../integration/masters/group.ts';
import { servePlugin } from '../integration/sql/served-plugin.ts';
import { signIn, startSuperset, type SupersetApi } from './superset.ts';

/** In week w of eight, each of 300 households buys 4 + w times. 120 of them are young. */
const PURCHASES = `SELECT 'h' || h AS subject, DATE '2017-02-06' + CAST(7 * w + n % 7 AS INTEGER) AS "purchase.day",
  'COFFEE' AS "purchase.commodity", CASE WHEN h < 120 THEN '25-34' ELSE '55-64' END AS "household.age",
  500 AS "purchase.cents", 'maker' AS "purchase.coupon", '${PRODUCER}' AS producer
  FROM range(300) a(h), range(8) b(w), range(11) c(n) WHERE n < 4 + w`;
const VAULTS = 3;
const PURCHASES_EACH = 60;
const WEEK_MS = 7 * 86_400_000;

type Rows = readonly Readonly<Record<string, string | number>>[];

const assertNear = (value: unknown, truth: number): void =>
  assert.ok(Math.abs(Number(value) / truth - 1) < 0.3, `${String(value)} is not near ${truth}`);

const connectDataset = async (api: SupersetApi, url: string): Promise<number> => {
  const database = { database_name: 'SCS', sqlalchemy_uri: url };
  await api('database/test_connection/', database);
  const { id } = await api<{ id: number }>('database/', database);
  assert.ok((await api<{ result: string[] }>(`database/${id}/schemas/`)).result.includes('retail'));
  const tables = await api<{ result: { value: string }[] }>(`database/${id}/tables/?q=(schema_name:retail)`);
  assert.deepEqual(
    tables.result.map(({ value }) => value),
    ['purchase'],
  );
  const dataset = await api<{ id: number }>('dataset/', { database: id, schema: 'retail', table_name: 'purchase' });
  const values = await api<{ result: string[] }>(`datasource/table/${dataset.id}/column/brand/values/`);
  assert.deepEqual(values.result.toSorted(), ['National', 'Private']);
  const preview = { database_id: id, schema: 'retail', sql: 'SELECT * FROM purchase', queryLimit: 100 };
  assert.deepEqual((await api<{ data: Rows }>('sqllab/execute/', preview)).data, []);
  return dataset.id;
};

interface Explorer {
  readonly page: Page;
  readonly api: SupersetApi;
  readonly dataset: number;
}

/** Names only the chart's kind, its axis and Superset's own metric. The page fills in the rest. */
const draw = async ({ page, api, dataset }: Explorer, kind: string, axis: string, picture: string): Promise<Rows> => {
  const form = { datasource: `${dataset}__table`, viz_type: kind, x_axis: axis, metrics: ['count'] };
  const { key } = await api<{ key: string }>('explore/form_data', {
    datasource_id: dataset,
    datasource_type: 'table',
    form_data: JSON.stringify(form),
  });
  const answered = page.waitForResponse((response) => response.url().includes('/api/v1/chart/data'));
  await page.goto(`/explore/?form_data_key=${key}`);
  const response = await answered;
  assert.ok(response.ok(), await response.text());
  const [{ data, query }] = ((await response.json()) as { result: [{ data: Rows; query: string }] }).result;
  say(query.replaceAll(/\s+/g, ' '));
  const canvas = page.locator('.chart-container canvas').first();
  // The chart grows into place, so two equal pictures mean that it is drawn.
  const isStill = async (): Promise<boolean> => (await canvas.screenshot()).equals(await canvas.screenshot());
  await until('the chart is drawn', isStill, 120_000);
  await page.screenshot({ path: picture });
  return data;
};

export const tryDashboard = async (pictures: string): Promise<void> => {
  await using ending = new AsyncDisposableStack();
  const [baseURL, system] = await Promise.all([
    startSuperset(ending),
    step('masters, Vaults and enclaves', () => startSystem(ending, { purchases: PURCHASES })),
  ]);
  const shown = async (): Promise<string> => system.command(['describe', 'purchase']);
  await until('the Vaults are shown', async () => (await shown()).split('/shoppers').length > VAULTS, 60_000);
  const server = ending.use(await servePlugin(system, '--cap', '50'));
  const page = await ending
    .use(await openBrowser())
    .newPage({ baseURL, locale: 'en-US', viewport: { width: 1500, height: 900 } });
  page.setDefaultTimeout(120_000);
  page.on('pageerror', (error) => say(`Superset's page: ${error.message}`));
  await page.route(
    (url) => url.origin !== baseURL,
    (route) => route.abort(),
  );
  const api = await signIn(page);
  const dataset = await step('Superset connects and looks', () => connectDataset(api, server.url));
  const explorer = { page, api, dataset };
  assert.equal((await system.tasks()).length, 0, 'Looking must be free.');

  const bars = () => draw(explorer, 'echarts_timeseries_bar', 'age_group', join(pictures, 'superset-bars.png'));
  const byAge = await step('a bar chart', bars);
  const households = { under_45: 120, '45_and_over': 180 };
  for (const [group, count] of Object.entries(households))
    assertNear(byAge.find((row) => row['age_group'] === group)?.['count'], VAULTS * count * PURCHASES_EACH);

  const byWeek = await step('a series', () =>
    draw(explorer, 'echarts_timeseries_line', 'purchase_day', join(pictures, 'superset-series.png')),
  );
  for (let week = 0; week < 8; week++) {
    const start = Date.parse('2017-02-06') + week * WEEK_MS;
    assertNear(byWeek.find((row) => row['purchase_day'] === start)?.['count'], VAULTS * 300 * (4 + week));
  }
  assert.deepEqual(await step('a refresh', bars), byAge);
  assert.equal((await system.tasks()).length, 4, 'Each chart takes one Task for its bound, and one for its answer.');
  say(server.said());
};

if (import.meta.main) {
  const pictures = process.argv[2] ?? 'dist';
  mkdirSync(pictures, { recursive: true });
  await tryDashboard(pictures);
  say(`The pictures are in ${pictures}.`);
  // Keep-alive connections would otherwise delay the exit.
  process.exit();
}
