import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { encodeGenesis } from '@scs/protocol/governance';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { starters } from '../../task/starter-task.ts';
import { symphony } from '../../testing/cli.ts';

const folder = mkdtempSync(join(tmpdir(), 'scs-new-'));
const environment = { SCS_GENESIS: join(folder, 'genesis.bin') };
writeFileSync(environment.SCS_GENESIS, encodeGenesis(aGenesis()));
afterAll(() => rmSync(folder, { recursive: true }));
const catalogue = (name: string) => [
  '--catalogue',
  join(import.meta.dirname, `../../../../examples/${name}/catalogue.yaml`),
];

describe.each([
  ['demo', 'retail.purchase'],
  ['retail', 'retail.purchase'],
  ['retail', 'retail.receipt'],
])('catalogue %s, domain %s', (name, domain) => {
  test.each(Object.keys(starters))('a new %s resolves as it is', async (kind) => {
    const { out: input, err } = await symphony(['new', kind, '--table', domain, ...catalogue(name)], { environment });
    expect([err, input]).toEqual(['', expect.stringContaining(`# The attributes of ${domain}:`)]);
    const resolved = await symphony(['resolve', '-f', '-', ...catalogue(name)], { environment, input });
    expect(resolved).toMatchObject({ code: 0, err: '' });
    // `submit` would refuse a report that needs a first Task for its bounds.
    expect(resolved.out).toMatch(/^(Tasks +1$|audience )/m);
    expect(resolved.out).not.toContain('Warning');
  });
});

test.each([
  ['a boolean', 'smokes: boolean'],
  ['a keyword and odd values', `order: ["O'Neil", "a: b # c", "two\\nlines"]`],
])('a count by %s is planned', async (_title, column) => {
  const tables = ['--catalogue', join(folder, 'odd.yaml')];
  writeFileSync(tables[1]!, `table: visit\ncolumns: { ${column} }`);
  const { out: input } = await symphony(['new', 'count', '--table', 'visit', ...tables], { environment });
  expect(await symphony(['resolve', '-f', '-', ...tables], { environment, input })).toMatchObject({
    err: '',
    out: expect.stringMatching(/^Tasks +1$/m) as string,
  });
});

test('it picks no table without people', async () => {
  const tables = join(folder, 'tables.yaml');
  const columns = Array.from({ length: 30 }, (_, i) => `c${i}: [a, b]`).join(', ');
  writeFileSync(tables, `table: item\nrows: without-people\nkey: c0\ncolumns: { ${columns} }`);
  const { out } = await symphony(['new', 'count', '--catalogue', tables], { environment });
  expect(out).toContain('FROM retail.purchase');
});

test('without a cluster it writes placeholders, and says so', async () => {
  const { code, out, err } = await symphony(['new', 'mean', 'spend', '-n', 'no', '--kubeconfig', '/no/cluster']);
  expect([code, err]).toEqual([0, expect.stringContaining('Replace the words in capitals')]);
  expect(out).toMatch(/name: spend\n {2}namespace: "no"\n.*sum\(NUMBER\)/s);
});

test.each(['cohort', 'study'])('without a group, new %s points to --catalogue', async (kind) => {
  vi.stubEnv('KUBECONFIG', '/no/cluster');
  onTestFinished(() => void vi.unstubAllEnvs());
  expect((await symphony(['new', kind])).err).toContain('--catalogue FILE. (KubeconfigMissing)');
});

test.each([
  [['median'], 'Give one of count, mean, audience'],
  [['propensity'], 'run kubectl symphony fit predictor'],
  [['count', '--table', 'cars'], '--table takes one of retail.purchase'],
  [['mean', '--table', 'retail.household'], 'Domain retail.household has no number to measure'],
])('%j is refused', async (args, sentence) => {
  expect((await symphony(['new', ...args, ...catalogue('retail')], { environment })).err).toContain(sentence);
});
