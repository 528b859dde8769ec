/** The guide's study, rehearsed through the plugin. An integration test has the group's run. */
import { cpSync, mkdtempDisposableSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { textsOf } from '@scs/protocol/core';
import { loadPostgres } from '@scs/client/postgres';
import {
  answeredBy,
  chargeOf,
  planCohort,
  planSteps,
  readStudy,
  resultOfRuns,
  studyJson,
  studyText,
  type StudyRecord,
} from '@scs/client/study';
import { decodeSavedResult, readSavedResult, type TaskProof } from '@scs/client/tasks';
import { decodeGenesis } from '@scs/protocol/governance';
import { fileRecords, productionPolicy, Rehearsal } from '@scs/trial';
import { ResultsFolder } from '../../study/folder.ts';
import { symphony } from '../../testing/cli.ts';

const inRepository = (file: string): string => join(import.meta.dirname, '../../../..', file);
const [, GUIDE = ''] = /^```yaml\n(.*?)^```/ms.exec(readFileSync(inRepository('docs/guides/study.md'), 'utf8')) ?? [];
const FILES = ['north', 'south'].map((name) => inRepository(`examples/try/${name}.csv`));
const DATA = FILES.map((file) => `--data=${file}`);
const study = (input: string, ...args: string[]) => symphony(['study', '-f', '-', ...args], { input });
const withSteps = (...steps: string[]): string => GUIDE.replace(/^steps:.*/ms, ['steps:', ...steps].join('\n  '));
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

test('a file takes the expectations that its rehearsal prints, and a forecast the sizes of the files', async () => {
  const text = withSteps('crude: { kind: comparison, by: sex, outcome: smoker }').replace('  people: 5000\n', '');
  const [printed = ''] = /^ {2}expect:\n( {4}.*\n)+/m.exec((await study(text, ...DATA)).out) ?? [];
  const people = includedIn(FILES[0]!) + includedIn(FILES[1]!);
  expect(printed).toContain(`people: ${Number(people.toPrecision(2))}\n`);
  expect((await study(text, ...DATA, '--explain')).out).toContain(
    `groups of ${Math.round(people / 2).toLocaleString('en-US')},`,
  );
  expect((await study(text.replace('steps:', `${printed}steps:`), ...DATA, '--explain')).out).toContain(
    'points without noise',
  );
});

test("a misspelt value in a subgroup is named before the run, and in the step's result", async () => {
  const step = `some: { kind: baseline, variables: [age], where: "sex IN ('F', 'male')" }`;
  const { out, err } = await study(withSteps(step), ...DATA, '-o', 'json');
  expect(err).toMatch(/Warning for some: .*matches nothing/);
  expect(JSON.parse(out).steps[0].warnings).toContainEqual(expect.stringContaining('matches nothing'));
  expect(JSON.parse(out).allNotes).toMatchObject([
    { code: 'study-rehearsal' },
    { code: 'value-matches-nothing', step: 'some', about: { columns: ['sex'] } },
  ]);
});

test("--runs judges the exposure's interaction, as the summary shows it", async () => {
  const text = withSteps('both: { kind: linear, formula: creatinine ~ sex * smoker, rounds: 4 }');
  const { out } = await study(text, ...DATA, '--runs=2', '-o', 'json');
  expect(JSON.parse(out).rehearsal.repeats.effects).toMatchObject([{ step: 'both', of: 'sex[M]:smoker' }]);
});

/** Its policy leaves hardly any noise, so that one person stands out. */
const rehearsed = async (text: string, data: string[], accept: string[] = []) => {
  const policy = productionPolicy();
  const ample = {
    maxEpsilonPerTask: 10n ** 9n,
    subjectLimitMicroRho: { ...policy.privacy.subjectLimitMicroRho, analytics: 10n ** 12n },
  };
  using records = await fileRecords({ data, mappings: [{ settings: { accept } }] });
  const rehearsal = new Rehearsal(records, { ...policy, privacy: { ...policy.privacy, ...ample } });
  return await rehearsal.run(await rehearsal.quote(readStudy(text, 'a.yaml')), { seed: '1' });
};

test("a fit's advice names the study's fields", async () => {
  const text = withSteps('split: { kind: logistic, formula: old ~ age, rounds: 4 }');
  const result = await rehearsed(text.replace('smoker,', 'age > 60 AS old,'), FILES.slice(0, 1));
  const out = studyText(result, new Date(0)) + studyJson(result, new Date(0));
  expect(out).toContain('or else raise the field rounds.');
  expect(out).not.toContain('--rounds');
});

test('B4: each step of a rehearsal warns of people beyond the record cap', async () => {
  using folder = aFolder();
  const path = join(folder.path, 'visit.csv');
  const rows = Array.from({ length: 300 }, (_, i) => `${i},${i % 2 === 0},${i % 3 === 0}\n`);
  writeFileSync(path, `subject,treated,died\n${rows.join('')}${rows[0]!.repeat(100_000)}`);
  const text = withSteps(
    'flow: { kind: flow }',
    'baseline: { kind: baseline }',
    'crude: { kind: comparison, by: treated, outcome: died }',
  ).replace(
    /sql: .*>= 40/s,
    'sql: SELECT subject, bool_or(treated) AS treated, bool_or(died) AS died FROM visit GROUP BY subject',
  );
  const { steps } = await rehearsed(text, [path], ['beyond-record-cap']);
  expect(steps.map(({ warnings }) => textsOf(warnings).join().includes('more than 100,000 records'))).toEqual([
    true,
    true,
    true,
  ]);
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

describe('a report that is written again from an edited record', () => {
  const fixture = (name: string): string => inRepository(`cli/src/testing/format-6/${name}`);
  const keys = fixture('keys');
  const text = withSteps('curves: { kind: survival, time: follow_up, event: died, by: sex, until: 1800 }').replace(
    /sql: .*>= 40/s,
    'sql: SELECT subject, follow_up, died, sex FROM study.patient',
  );
  type Edit = (record: StudyRecord, proofs: ReadonlyMap<string, TaskProof>) => unknown;

  /** The curves have replaced a linear fit. */
  const verifiedAfter = async (edit: Edit) => {
    using folder = aFolder();
    const proofs = new Map<string, TaskProof>();
    for (const task of ['fit-linear', 'fit-survival'])
      proofs.set(task, decodeSavedResult(await readSavedResult(fixture(`${task}.saved`))));
    const sites = ['alder/shoppers', 'birch/shoppers', 'cedar/shoppers'];
    const note = { step: 'curves', attempt: '', shares: [], cohort: '', sites, created: '', vaults: [] };
    const runs = [...proofs].map(([task, proof]) => ({
      ...note,
      task,
      state: 'done' as const,
      microRho: chargeOf(proof.training!.parent, [], 0n),
      answers: answeredBy(proof.task.spec),
    }));
    const units = { epochRho: 0.359163, vaultsPerPerson: 3 };
    const record = { name: 'kidneys', time: new Date(0).toISOString(), sites, units, runs };
    edit(record, proofs);
    const file = readStudy(text, 'a.yaml');
    const { catalogue } = decodeGenesis(readFileSync(fixture('genesis.bin')));
    const planned = planSteps(planCohort({ file, catalogue, postgres: await loadPostgres() }), record.sites);
    const result = await resultOfRuns(planned, record, { keys, proofOf: (task) => Promise.resolve(proofs.get(task)!) });
    await (await ResultsFolder.open(folder.path, file, false)).write({ result, record, proofs }, keys);
    const verified = await symphony(['verify', '-f', folder.path, '--genesis', fixture('genesis.bin'), '--keys', keys]);
    return { ...verified, epsilon: result.spent.privacyLoss.epsilon };
  };

  test('passes with the loss that the proofs show, and names a run that has no proof', async () => {
    const { code, out, epsilon } = await verifiedAfter(() => undefined);
    expect(code, out).toBe(0);
    const proven = new RegExp(`^ok +total .* epsilon ${epsilon} at delta 10\\^-6 for a person in all 3 Vaults`, 'm');
    expect(out).toMatch(proven);
    const more = await verifiedAfter(({ runs }) => runs.push({ ...runs[0]!, task: 'lost', state: 'failed' }));
    expect(more).toMatchObject({ code: 0, out: expect.stringMatching(proven) });
    expect(more.out).toMatch(new RegExp(`^- +record .*task/lost.* epsilon ${more.epsilon} `, 'm'));
  });

  test.each<[string, Edit]>([
    ['total .*deltaExponent', ({ units }) => Object.assign(units, { deltaExponent: 2 })],
    ['total .*vaultsPerPerson', ({ units }) => Object.assign(units, { vaultsPerPerson: 1 })],
    ['total .*epochRho', ({ units }) => Object.assign(units, { epochRho: 100 })],
    ['total .*leaves out task/fit-linear', ({ runs }) => runs.shift()],
    ['total .*fit-linear spent more', ({ runs }) => Object.assign(runs[0]!, { microRho: 0 })],
    ['total .*fit-linear answers another', ({ runs }) => delete runs[0]!.answers],
    ['step curves .*charged alder', ({ runs }) => runs.map((run) => Object.assign(run, { site: run.task }))],
    ['step curves .*answer of cedar', ({ sites }) => sites.pop()],
    [
      'step curves .*spent more',
      ({ runs }, proofs) => {
        runs[1]!.microRho = 1;
        proofs.get('fit-survival')!.training!.parent.status!.training!.rounds = [];
      },
    ],
  ])('fails with %s', async (failure, edit) => {
    expect(await verifiedAfter(edit)).toMatchObject({ code: 1, out: expect.stringMatching(`FAIL ${failure}`) });
  });
});

test('the JSON Schema asks for the fields that a file needs', async () => {
  expect(JSON.parse((await symphony(['new', 'study-schema'])).out)).toMatchObject({
    required: ['name', 'title', 'purpose', 'budget', 'cohort', 'steps'],
    additionalProperties: false,
  });
});
