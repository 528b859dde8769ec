/** The SQL commands without a cluster. test/integration/sql.test.ts asks real Vaults. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { tryChanges, type Catalogue } from '@scs/protocol/catalogue';
import { encodeGenesis } from '@scs/protocol/governance';
import { API_VERSION, type TaskSpec } from '@scs/protocol/resources';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { generateSealKey } from '@scs/proto';
import { connect } from '@scs/client';
import { parseYaml } from '@scs/client/core';
import { readSeed } from '@scs/client/internal/keys/key-folder.ts';
import { PRESENTATION, presentationAnnotation } from '@scs/client/internal/task/annotation.ts';
import { replan } from '@scs/client/internal/sql/replanning.ts';
import { openHistograms, sealHistograms } from '@scs/client/internal/task/sealed-histograms.ts';
import { aSqlCatalogue } from '@scs/planner/internal/testing/catalogue.ts';
import { testApiServer } from '@scs/client/testing/api-server.ts';
import { submitterFolder } from '@scs/client/testing/settled-task.ts';
import { passedChecks } from '@scs/client/internal/verify/check.ts';
import { sqlCheck } from '@scs/client/internal/sql/text-check.ts';
import { JOIN_STARTERS } from '@scs/client/internal/sql/starters.ts';
import { readCatalogue, readChanges } from '../../genesis/catalogue-file.ts';
import { symphony } from '../../testing/cli.ts';

const catalogue = aSqlCatalogue();
let folder: string;
const at = (name: string): string => join(folder, name);
beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'scs-sql-'));
  writeFileSync(at('catalogue.json'), JSON.stringify(catalogue));
  writeFileSync(at('genesis.bin'), encodeGenesis(aGenesis({ catalogue })));
  const { publicKey, privateKey } = await generateSealKey();
  await submitterFolder(at('keys'), 'roastery', { publicKey, seed: privateKey });
});
afterAll(() => rmSync(folder, { recursive: true }));

const SPEND = 'SELECT brand, sum(spend) AS cents, avg(quantity) FROM retail.purchase GROUP BY 1';

test('--check answers by its exit code, with neither cluster nor keys', async () => {
  const check = (...args: string[]) =>
    symphony(['sql', '--check', '--catalogue', at('catalogue.json'), ...args], {
      input: `${SPEND};\nSELECT spend FROM purchase`,
    });
  expect(await check(SPEND)).toEqual({ code: 0, out: 'The statement can be asked.', err: '' });
  expect((await check(`-- Spend by brand\n${SPEND}`)).code).toBe(0);
  expect(await check('-f', '-')).toEqual({
    code: 1,
    out: '',
    err: expect.stringMatching(/^Standard input, line 2, column 8:\n[^]+\(SqlShowsRows\)$/),
  });
});

test.each([
  ['\uFEFFCategory;Shelf\r\nTEAS;"hot; dry"\r\n\r\nCIDER;cold\r\n', 0, /^Warning: category has no value 'CIDER'/],
  ['category,shelf\nTEAS,hot\nTEAS,dry\n', 1, /column 50:[^]*key 'TEAS' more than once/],
  ['category,shelf\nTEAS,hot\nCOFFEE,hot,dry\n', 2, /shelves.csv: .*row 2/],
  ['category\nTEAS\n', 1, /There is no column shelf/],
  ['category,shelf\n', 2, /has no rows/],
  [undefined, 2, /--lookup shelves=.*shelves.csv: /],
])('--lookup reads %j', async (content, code, message) => {
  if (content === undefined) rmSync(at('shelves.csv'), { force: true });
  else writeFileSync(at('shelves.csv'), content);
  const sql = 'SELECT shelf, count(*) FROM retail.purchase JOIN shelves USING (category) GROUP BY 1';
  const args = ['--check', '--catalogue', at('catalogue.json'), '--lookup', `shelves=${at('shelves.csv')}`];
  expect(await symphony(['sql', ...args, sql])).toMatchObject({ code, err: expect.stringMatching(message) });
});

test('--explain shows price, budget, privacy loss and errors from a genesis alone', async () => {
  const { out } = await symphony([
    'sql',
    SPEND,
    '--explain',
    '--budget',
    '25%',
    '--genesis',
    at('genesis.bin'),
    '--bound',
    'cents=1000',
  ]);
  expect(out).toMatch(/^Tasks +2: /m);
  expect(out).toMatch(/^price +at most [\d.]+ SYM$/m);
  expect(out).toMatch(/^budget +25% of this period's budget$/m);
  // A quarter of rho 1.5 is epsilon 4.4407, by the call in opendp-losses.ts.
  expect(out).toMatch(/^privacy loss +at most epsilon 4\.45 at delta 10\^-6 for a person in all 3 Vaults$/m);
  expect(out).toMatch(/^cents +±14,222 cents, where one person adds at most 1,000$/m);
  expect(out).toMatch(/^avg +from count\(quantity\) ±14\.2 times the most that one person adds$/m);
});

test.each([
  [[], 'Give one statement in quotes, or -f FILE.'],
  [[SPEND, '--budget', '5'], '--budget takes a share of your budget, such as 5%.'],
  [[SPEND, '--budget', '101%'], '--budget takes'],
  [[SPEND, '--budget', '5%', '--epsilon', '1'], 'not both'],
  [[SPEND, '--within', '0'], '--within takes a number above 0'],
  [[SPEND, '--within', '101%'], 'or a share of a typical cell, such as 2%.'],
  [[SPEND, '--questions', '1.5'], '--questions takes a whole number'],
  [[SPEND, '--epsilon', '0.1234567'], '--epsilon takes'],
  [[SPEND, '--bound', 'cents'], '--bound takes'],
  [[SPEND, '--today', 'last week'], '--today takes a date such as 2017-12-25, or a weekday such as monday.'],
  [
    [SPEND, '--keys', 'k', '--out', 'gs://bucket/a.csv'],
    '--out takes a file, or an object such as s3://BUCKET/report.csv.',
  ],
  [[SPEND, '--keys', 'k', '--out', '.'], '--out takes a file, and . is none.'],
  [[SPEND, '--usage', 'fun'], '--usage takes personal,'],
  [[SPEND, '--quorum', '1.5'], '--quorum takes'],
  [[SPEND, '--catalogue', 'other.yaml'], '--catalogue goes with --check or --explain.'],
])('wrong usage: %j', async (args, message) => {
  expect(await symphony(['sql', ...args])).toEqual({ code: 2, out: '', err: expect.stringContaining(message) });
});

test('serve does not start with a cap that no question would fit into', async () => {
  expect(await symphony(['serve', '--cap', '50', '--cap-budget', '5%'])).toEqual({
    code: 2,
    out: '',
    err: expect.stringContaining('One question may take 10%, which is above the cap of 5%. Give a smaller --budget'),
  });
});

test('tables and describe show columns, values, granularity, periods and size bands', async () => {
  const places = [
    { vault: 'alder/shoppers', state: 'Serving', sizeBand: 1, period: { first: '2017-01-01', last: '2017-12-31' } },
    { vault: 'birch/shoppers', state: 'Away', sizeBand: 2 },
  ];
  await using server = await testApiServer((path) =>
    path.endsWith('/domains/retail.purchase') ? { body: { status: { places } } } : undefined,
  );
  writeFileSync(at('kubeconfig'), server.kubeconfig);
  const scs = (...args: string[]) =>
    symphony([...args, '--genesis', at('genesis.bin'), '--kubeconfig', at('kubeconfig')]);
  expect((await scs('tables')).out).toMatch(
    /^retail.purchase +11 +2 +1, 2 +2017-01-01 to 2017-12-31; not stated +Purchases/m,
  );
  const { out } = await scs('describe', 'purchase');
  expect(out).toMatch(/^purchase_day +date +ranges and periods of at least 7 days/m);
  expect(out).toMatch(/^spend +bigint \(cents\)/m);
  expect(out).toMatch(/^alder\/shoppers +Serving +1 \(up to [\d,]+ people\) +2017-01-01 to 2017-12-31$/m);
  expect(out).toContain("Values of brand:\n  'National', 'Private', NULL");
  expect((await scs('describe', 'retail.purchases')).err).toContain('Did you mean retail.purchase?');
});

const sign = (spec: object, ...args: string[]) => {
  const terms = {
    class: 'query',
    usage: 'analytics',
    privacy: { epsilon: '0.5', minimumResultCardinality: 10 },
    maxFee: '20',
  };
  const input = JSON.stringify({
    apiVersion: API_VERSION,
    kind: 'Task',
    metadata: { name: 'report', namespace: 'roastery' },
    spec: { ...terms, ...spec },
  });
  return symphony(['sign', '-f', '-', '--genesis', at('genesis.bin'), '--keys', at('keys'), ...args], { input });
};

/** It has one Vault, and no Tasks. */
const aCluster = () =>
  testApiServer((path) => {
    const places = [{ vault: 'alder/shoppers', state: 'Serving', sizeBand: 1, classes: ['query'] }];
    if (path.endsWith('/domains/retail.purchase')) return { body: { status: { places } } };
    return /\/(tasks|odometers)(\?|$)/.test(path) ? { body: { items: [] } } : undefined;
  });

/** Without its presentation, a Task's text is planned whatever it says. */
const problemOf = async (spec: TaskSpec, within = catalogue): Promise<string | undefined> =>
  (await sqlCheck({ metadata: { name: 'report' }, spec }, within)).problem;

test('sign writes a presentation that verifies, and replaces that of an earlier signature', async () => {
  const { out: first } = await sign({ sql: 'SELECT sum(spend) FROM purchase' }, '--bound', 'sum(spend)=5000');
  const earlier = parse(first);
  earlier.metadata.annotations['team'] = 'insights';
  const keys = ['--genesis', at('genesis.bin'), '--keys', at('keys')];
  const { out: second, err } = await symphony(['sign', '-f', '-', ...keys], { input: JSON.stringify(earlier) });
  const later = parse(second);
  expect(err).toBe('');
  expect(Object.keys(later.metadata.annotations)).toEqual(['team', 'scp.symphony.foundation/presentation']);
  for (const task of [earlier, later]) expect(passedChecks([await sqlCheck(task, catalogue)])).toHaveLength(1);
  expect((await sqlCheck({ ...later, metadata: earlier.metadata }, catalogue)).problem).toContain('another Task');

  earlier.metadata.annotations['team'] = 'x'.repeat(60_000);
  const crowded = await symphony(['sign', '-f', '-', ...keys], { input: JSON.stringify(earlier) });
  expect(crowded.err).toContain('the annotations of a Task with SQL may take 56 KiB');
});

test('signing a manifest again keeps the histograms behind its bounds, also after an edit', async () => {
  const sql = 'SELECT sum(spend) FROM purchase';
  const signed = parse((await sign({ sql }, '--bound', 'sum(spend)=5000')).out);
  const histograms = [[null, { values: [3, 40, 1], deviation: 2, edges: [2500, 5000] }]];
  const { presentation } = await replan(signed.spec, catalogue);
  const sealedHistograms = await sealHistograms(histograms, signed.spec.resultKey);
  const seed = await readSeed(at('keys'), 'actor.key');
  signed.metadata.annotations[PRESENTATION] = presentationAnnotation(
    signed.spec,
    { ...presentation!, sealedHistograms },
    seed,
  );
  const again = (change: object, ...args: string[]) =>
    symphony(['sign', '-f', '-', '--genesis', at('genesis.bin'), '--keys', at('keys'), ...args], {
      input: JSON.stringify({ ...signed, spec: { ...signed.spec, ...change } }),
    });
  const own = await readSeed(at('keys'), 'result.key');
  const other = await generateSealKey();
  const keptAfter = async (change: object, key: string) => openHistograms(parse((await again(change)).out), key);
  expect(await keptAfter({}, own)).toEqual(histograms);
  expect(await keptAfter({ maxFee: '30', resultKey: other.publicKey }, other.privateKey)).toEqual(histograms);
  expect(await keptAfter({ sql: 'SELECT count(DISTINCT subject) FROM purchase' }, own)).toBeUndefined();
  expect((await again({}, '--within', '2%')).err).toContain('has spec.sqlPlan, so its budget is split already');
});

test('with a manifest, an error in percent needs a first Task, and --questions rations the epsilon', async () => {
  const sql = 'SELECT count(DISTINCT subject) FROM purchase';
  expect((await sign({ sql }, '--within', '2%')).err).toContain('An error in percent needs the size of the answer');
  expect((await sign({ sql }, '--within', '100')).err).toContain('With a manifest, --within takes a share');
  await using server = await aCluster();
  writeFileSync(at('kubeconfig'), server.kubeconfig);
  const rationed = (questions: string) =>
    sign({ sql, coordination: { quorum: 1 } }, '--questions', questions, '--kubeconfig', at('kubeconfig'));
  // An even share of rho 0.5 is 0.005, which is epsilon 0.1.
  expect(Number(parse((await rationed('100')).out).spec.privacy.epsilon)).toBeCloseTo(0.1, 3);
  expect(Number(parse((await rationed('400')).out).spec.privacy.epsilon)).toBeCloseTo(0.05, 3);
});

test('the library quotes an error in percent and a number of questions', async () => {
  await using server = await aCluster();
  writeFileSync(at('kubeconfig'), server.kubeconfig);
  const scs = await connect({ kubeconfig: at('kubeconfig'), genesis: at('genesis.bin'), onWarning: () => undefined });
  const sql = 'SELECT sum(spend) FROM purchase';
  const { budget, tasks } = await scs.explain(sql, { within: '2%' });
  expect([budget.rho / budget.epochRho, tasks.length]).toEqual([expect.closeTo(0.1, 3), 2]);
  expect((await scs.explain(sql, { questions: 200 })).budget.rho / budget.epochRho).toBeCloseTo(2 / 200, 3);
  await expect(scs.explain('SELECT stddev(spend) FROM purchase', { within: '2%' })).rejects.toThrow('in percent');
  await expect(scs.explain(sql, { within: '200%' })).rejects.toThrow("a share such as '2%'");
});

test('sign creates no Task to find a bound unless it is told to', async () => {
  await using server = await aCluster();
  writeFileSync(at('kubeconfig'), server.kubeconfig);
  const { code, err } = await sign({ sql: 'SELECT sum(spend) FROM purchase' }, '--kubeconfig', at('kubeconfig'));
  expect(code).toBe(1);
  expect(err).toMatch(/^The bounds of sum\(spend\) are not known. Add --find-bounds to pay [\d.]+ SYM/);
});

test('without a cluster, sign needs bounds by hand, and its plan follows from this text only', async () => {
  const sql = 'SELECT brand, sum(spend) FROM purchase GROUP BY 1';
  expect((await sign({ sql })).err).toContain('give each bound, as in --bound "sum(spend)=LIMIT". (BoundsUnknown)');
  const { spec } = parse((await sign({ sql }, '--bound', 'sum(spend)=5000')).out);
  const problemWith = async (text: string) => await problemOf({ ...spec, sql: text });
  expect(await problemWith(sql)).toBeUndefined();
  expect(await problemWith(sql.replace('brand', 'category'))).toBe(
    'the plan asks for something that the SQL text does not',
  );
  expect(await problemWith(`${sql}; SELECT count(*) FROM purchase`)).toBe('the plan leaves out a part of the SQL text');
  expect(await problemWith('SELECT')).toBe('the SQL text reads no table');
  // A signed manifest can be signed again as it is. After a change of its text, its plan is
  // replaced.
  expect(parse((await sign(spec)).out).spec.sqlPlan).toBe(spec.sqlPlan);
  const changed = parse((await sign({ ...spec, sql: 'SELECT count(DISTINCT subject) FROM purchase' })).out).spec;
  expect(await problemOf(changed)).toBeUndefined();
});

test('sign writes the day in the place of current_date, and only such a text verifies', async () => {
  const sql = 'SELECT count(DISTINCT subject) FROM purchase WHERE purchase_day >= current_date - 7';
  const { spec } = parse((await sign({ sql }, '--today', '2017-12-25')).out);
  expect(spec.sql).toBe(sql.replace('current_date', "DATE '2017-12-25'"));
  expect(await problemOf(spec)).toBeUndefined();
  expect(await problemOf({ ...spec, sql })).toContain("the SQL text can't be planned");
});

describe('joins of examples/campaign-lift', () => {
  const inRepository = (path: string): string => join(import.meta.dirname, '../../../..', path);
  const read = (path: string): string => readFileSync(inRepository(path), 'utf8');
  let example: Catalogue;
  const offline = (...args: string[]): string[] => [...args, '--genesis', at('example.bin')];
  beforeAll(() => {
    const demo = readCatalogue(read('examples/demo/catalogue.yaml'), 'catalogue.yaml', 'CatalogueInvalid');
    const change = parseYaml(read('examples/campaign-lift/catalogue-change.yaml'), 'change.yaml', 'CatalogueInvalid');
    example = tryChanges(demo, readChanges(change).changes).catalogue;
    writeFileSync(at('example.bin'), encodeGenesis(aGenesis({ catalogue: example })));
  });

  test("the example's, the guide's and those that `new` writes can be asked", async () => {
    const ofOtherCommands = new Set(['lookalike.sql', 'audience.sql']);
    const files = readdirSync(inRepository('examples/campaign-lift')).filter(
      (name) => name.endsWith('.sql') && !ofOtherCommands.has(name),
    );
    const guide = [...readFileSync(inRepository('docs/guides/joins.md'), 'utf8').matchAll(/```sql\n([^`]+)/g)];
    const texts = [
      ...files.map((name) => readFileSync(inRepository(`examples/campaign-lift/${name}`), 'utf8')),
      // test/sql/manual-trials.long.test.ts asks those of examples/campaign.
      ...guide.map(([, sql]) => sql!).filter((sql) => /retail\.purchase/.test(sql)),
      ...(await Promise.all(JOIN_STARTERS.map(async (kind) => (await symphony(offline('new', kind))).out))),
    ];
    expect(texts).toHaveLength(12);
    // Only this campaign of the example has a hold-out.
    expect(texts.at(-1)).toContain("campaign = 'autumn'");
    for (const input of texts)
      expect(await symphony(offline('sql', '--check', '-f', '-'), { input }), input).toMatchObject({
        code: 0,
        err: '',
      });
  });

  test('a manifest gets its Vaults and its quorum, and resolves', async () => {
    const overlap = (purchase: string): string =>
      `SELECT count(DISTINCT email) FROM ${purchase} JOIN contact(vaults => 'club/members') c USING (email)`;
    const sql = overlap("purchase(vaults => 'birch/shoppers, alder/shoppers') p");
    const signed = (text: string) => sign({ sql: text, coordination: { quorum: 'all' } }, ...offline());
    expect((await signed(overlap('purchase'))).err).toContain('is a join, and no cluster shows its Vaults');
    const { out: input, err } = await signed(sql);
    expect(err).toBe('');
    const { spec } = parse(input);
    expect(spec).toMatchObject({
      coordination: { quorum: 3 },
      join: { vaults: [{ vault: 'alder/shoppers' }, { vault: 'birch/shoppers' }, { domain: 'brand.contact' }] },
    });
    expect(await problemOf(spec, example)).toBeUndefined();
    expect(await problemOf({ ...spec, sql: sql.replace('birch', 'cedar') }, example)).toMatch(/other Vaults/);
    expect((await symphony(offline('resolve', '-f', '-'), { input })).out).toMatch(
      /join +alder\/shoppers, birch\/shoppers, club\/members, by person.email/,
    );
  });
});
