/** The guide's study, rehearsed through the plugin. An integration test has the group's run. */
import { cpSync, mkdtempDisposableSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { symphony } from '../../testing/cli.ts';

const inRepository = (file: string): string => join(import.meta.dirname, '../../../..', file);
const [, GUIDE = ''] = /^```yaml\n(.*?)^```/ms.exec(readFileSync(inRepository('docs/guides/study.md'), 'utf8')) ?? [];
const FILES = ['north', 'south'].map((name) => inRepository(`examples/try/${name}.csv`));
const DATA = FILES.map((file) => `--data=${file}`);
const study = (input: string, ...args: string[]) => symphony(['study', '-f', '-', ...args], { input });
const aFolder = () => mkdtempDisposableSync(join(tmpdir(), 'scs-study-'));

const includedIn = (file: string): number =>
  readFileSync(file, 'utf8')
    .split('\n')
    .filter((line) => Number(line.split(',')[3]) >= 40).length;

test('a rehearsal has the truth, keeps to its budget, and marks each file', async () => {
  using folder = aFolder();
  const text = `${GUIDE}  sites: { kind: sites, variables: [sex] }`;
  const { code, out, err } = await study(text, ...DATA, '--runs=2', '-o', 'json', '--out', folder.path);
  expect(code, err).toBe(0);
  const { steps, spent, rehearsal } = JSON.parse(out);
  const [north = 0, south = 0] = FILES.map(includedIn);
  expect(steps[0].truth).toMatchObject({ assessed: { value: 6000 }, included: { value: north + south } });
  expect(steps[4].truth.groups).toMatchObject([{ people: { value: north } }, { people: { value: south } }]);
  expect(spent.percent).toBeCloseTo(47.5, 1);
  expect(rehearsal.repeats).toMatchObject({ allKept: 2, effects: [{ conclusion: 'higher' }, { of: 'sex[M]' }] });
  for (const name of readdirSync(folder.path))
    expect(readFileSync(join(folder.path, name), 'utf8'), name).toMatch(/not ?private/i);
  expect((await study(text, '--out', folder.path)).err).toContain('holds a rehearsal');
  expect((await symphony(['verify', '-f', folder.path])).err).toContain('has no proof');
});

test("a misspelt value in a subgroup is named before the run, and in the step's result", async () => {
  const step = `some: { kind: baseline, variables: [age], where: "sex IN ('F', 'male')" }`;
  const { out, err } = await study(GUIDE.replace(/^steps:.*/ms, `steps:\n  ${step}`), ...DATA, '-o', 'json');
  expect(err).toMatch(/Warning for some: .*matches nothing/);
  expect(JSON.parse(out).steps[0].warnings).toContainEqual(expect.stringContaining('matches nothing'));
});

test("only --out spends a group's budget, and it overwrites nobody's files", async () => {
  using folder = aFolder();
  writeFileSync(join(folder.path, 'baseline.csv'), '');
  expect((await study(GUIDE)).err).toContain('--out FOLDER to spend');
  expect((await study(GUIDE, '--out', folder.path)).err).toContain('holds other files');
});

test('valid proofs beside a report that is not checked do not pass', async () => {
  using folder = aFolder();
  const proof = join(folder.path, 'tasks/a.json');
  cpSync(inRepository('cli/src/testing/format-6/fit-survival.saved'), proof);
  const note = { step: 'a', attempt: '', shares: [], cohort: '', sites: [] };
  const runs = [{ ...note, task: 'a', created: '', state: 'done', microRho: 1, vaults: [] }];
  const record = { name: 'a', time: new Date(0), sites: [], units: { epochRho: 1 }, runs };
  writeFileSync(
    join(folder.path, 'record.json'),
    JSON.stringify({ name: 'a', release: '0.0.1', files: [], study: record }),
  );
  const verify = (path: string) =>
    symphony(['verify', '-f', path, '--genesis', inRepository('cli/src/testing/format-6/genesis.bin')]);
  expect(await verify(folder.path)).toMatchObject({ code: 1, err: expect.stringContaining('ReportNotVerified') });
  expect(await verify(proof)).toMatchObject({ code: 0 });
});

test('the JSON Schema asks for the fields that a file needs', async () => {
  expect(JSON.parse((await symphony(['new', 'study-schema'])).out)).toMatchObject({
    required: ['name', 'title', 'purpose', 'budget', 'cohort', 'steps'],
    additionalProperties: false,
  });
});
