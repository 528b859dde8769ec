import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { encodeGenesis } from '@scs/protocol/governance';
import { aCatalogueOfNumbers, aGenesis } from '@scs/protocol/testing/genesis.ts';
import { loadPostgres } from '@scs/client/postgres';
import { symphony } from '../../testing/cli.ts';

await loadPostgres();
const folder = mkdtempSync(join(tmpdir(), 'scs-audience-'));
afterAll(() => rmSync(folder, { recursive: true }));
const written = (name: string, content: string | Uint8Array): string => {
  writeFileSync(join(folder, name), content);
  return join(folder, name);
};
const genesis = written('genesis.bin', encodeGenesis(aGenesis({ catalogue: aCatalogueOfNumbers() })));
const terms = [{ column: 'weeks', range: [0, 52] }];
const model = written(
  'model.json',
  JSON.stringify({ kind: 'logistic', label: 'left', terms, intercept: -1, coefficients: [0.1] }),
);
const PEOPLE = '(SELECT subject, (current_date - max(purchase_day)) / 7 AS weeks FROM purchase GROUP BY 1) people';
const BY_SCORE = `SELECT subject FROM ${PEOPLE} WHERE score(churn) > 0.5 ORDER BY score(churn) DESC`;
const explained = (...args: string[]) => symphony([...args, '--explain', '--genesis', genesis]);

test('an audience is explained without a cluster, also by a model of whole weeks', async () => {
  const { code, out, err } = await explained(
    'audience',
    BY_SCORE,
    '--model',
    `churn=${model}`,
    '--best',
    '10%',
    '--days',
    '2',
  );
  expect(code, err).toBe(0);
  expect(out).toContain('kept by each Vault for 172800 s');
  expect(out).toContain("in the size of each Vault's audience");
});

test('a report takes a model too', async () => {
  const { code, err } = await explained(
    'sql',
    `SELECT count(*) FROM ${PEOPLE} WHERE score(churn) > 0.5`,
    '--model',
    `churn=${model}`,
  );
  expect(code, err).toBe(0);
});

test.each([
  ['--best', '0.1', /such as 10%/],
  ['--best', '100%', /below 100%/],
  ['--days', '91', /up to 90/],
  ['--model', 'model.json', /churn=model.json/],
  ['--model', `churn=${written('other.json', '{}')}`, /ModelInvalid/],
])('%s refuses a bad value (%#)', async (option, value, reason) => {
  expect(await explained('audience', BY_SCORE, option, value)).toMatchObject({
    out: '',
    err: expect.stringMatching(reason),
  });
});

test('an audience selects the people whom a report counts, also by NOT IN on a key', async () => {
  // 3,000 of 4,000 people have a paid sale without a bill, so NOT IN is true only for the other 1,000.
  const sales = Array.from({ length: 4000 }, (_, i) => `p${i},u${i},false\np${i},${i < 3000 ? '' : `b${i}`},true\n`);
  const data = written('sale.csv', `person,bill,paid\n${sales.join('')}`);
  const tables = written('sale.yaml', 'table: shop.sale\nsubject: person\ncolumns: { bill: key, paid: boolean }');
  const rows = 'FROM sale o WHERE bill NOT IN (SELECT bill FROM sale WHERE subject = o.subject AND paid)';
  const local = ['--policy', 'consumer', '--data', data, '--catalogue', tables];
  for (const args of [
    ['try', `SELECT count(DISTINCT subject) ${rows}`],
    ['audience', `SELECT DISTINCT subject ${rows}`],
  ]) {
    const { out, err } = await symphony([...args, ...local]);
    expect(out, err).toMatch(/truth\n.* 1,000$/m);
  }
});
