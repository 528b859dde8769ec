/**
 * A study through the plugin, a real API server, three masters and three Vaults of 300 households.
 * Alder takes only approved statements. The tests build on each other.
 */
import { cp, readFile, writeFile } from 'node:fs/promises';
import { beforeAll, expect, test } from 'vitest';
import { symphony } from '@scs/cli/testing/cli.ts';
import type { PlainFit } from '@scs/client';
import type { Comparison, Flow, StudyResult } from '@scs/client/study';
import type { Quota } from '@scs/protocol/resources';
import { offerNotes } from '../group/enterprise.ts';
import { activate } from './browser/activate.ts';
import { serveAdmin } from './console/owner-tests.ts';
import {
  anotherConsole,
  button,
  card,
  ending,
  expectText,
  expectUsable,
  kubectl,
  system,
  useConsole,
} from './console/rig.ts';
import { until } from './masters/group.ts';

/** A household spends 600 + 4h cents on a line, and the first 120 are young. */
const STUDY = `name: prices
title: What households pay <img src=x>
purpose: Do young households pay less?
budget: 45%
cohort:
  sql: |
    SELECT subject, bool_or(age_group = 'under_45') AS young,
      least(greatest(max(spend), 600), 1800) AS cents
    FROM retail.purchase GROUP BY subject
  criteria:
    Pays less than 16 dollars: cents < 1600
steps:
  flow: { kind: flow }
  sites: { kind: sites, variables: [young] }
  crude: { kind: comparison, by: young, outcome: cents, budget: 5% }
  adjusted: { kind: linear, formula: cents ~ young + vault, rounds: 4, budget: 25% }
  lines:
    kind: sql
    sql: SELECT young, count(*) AS lines FROM cohort JOIN retail.purchase USING (subject) GROUP BY 1
`;
const EDITED = STUDY.replace('outcome: cents,', 'outcome: cents, where: cents >= 700,');
const RAISED = EDITED.replace('45%', '50%');

interface Printed extends Pick<StudyResult, 'spent'> {
  readonly warnings: readonly string[];
  readonly steps: [{ answer: Flow }, object, { answer: Comparison }, { answer: PlainFit }, object];
}

const plugin = (args: readonly string[], input = '', signal = new AbortController().signal) => {
  const { at, kubeconfig } = system;
  const environment = { SCS_GENESIS: at('genesis.bin'), SCS_KEYS: at('roastery'), PATH: at('.') };
  return symphony([...args, '--kubeconfig', kubeconfig], { environment, input, signal, now: new Date() });
};
const command = (): string[] => ['study', '-f', '-', '-n', 'roastery', '--out', system.at('results')];
const refusalOf = async (text: string): Promise<string> => (await plugin(command(), text)).err;
const finished = async (text: string): Promise<Printed> =>
  JSON.parse(await system.command([...command(), '-o', 'json'], text));
const explained = (text: string): Promise<string> => system.command([...command(), '--explain'], text);
const taskNames = async (): Promise<string[]> =>
  (await system.tasks()).filter(({ spec }) => !spec?.round).map(({ metadata }) => metadata.name);

const alder = () => system.contexts.get('alder')!;
const asOwner = async (verb: string, args: readonly string[], text = ''): Promise<string> => {
  const { code, out, err } = await plugin(['vault', verb, 'shoppers', '-n', 'alder', ...args], text);
  expect(code, err).toBe(0);
  return out;
};
const BY_FILE = ['-f', '-', '--for', 'roastery'];
const digestOf = async (text: string): Promise<string> =>
  JSON.parse(await asOwner('requests', [...BY_FILE, '-o', 'json'], text)).digest[0];
const approve = async (text: string): Promise<string> =>
  asOwner('approve', [...BY_FILE, '--digest', await digestOf(text)], text);
const announce = async (): Promise<void> => {
  const sealed = await offerNotes(system.group, alder());
  await until(
    'the note is shown',
    async () => (await kubectl('get', 'domains', '-o', 'json')).includes(sealed),
    60_000,
  );
};
const expectCountedAlike = async ({ spent }: Printed): Promise<void> =>
  expect(await alder().approvals.listed()).toMatchObject([{ study: { taken: String(Math.round(1e6 * spent.rho)) } }]);

useConsole();
beforeAll(async () => {
  await serveAdmin(ending);
  alder().manifest.rules![0]!.tables = [{ name: 'retail.purchase', columns: ['age_group', 'spend'] }];
  await announce();
});

test('a forbidden column, too little budget and a missing approval name their lines, and make no Task', async () => {
  expect(await refusalOf(STUDY.replace('count(*)', 'sum(quantity)'))).toMatch(
    /line 17, steps\.lines: In alder.* quantity[^]*RuleForbids/,
  );
  expect(await refusalOf(STUDY.replace('45%', '90%'))).toMatch(/line 4, budget: .* 60% is left/);
  expect(await refusalOf(STUDY)).toMatch(/alder\/shoppers has not approved this study/);
  expect(await taskNames()).toEqual([]);
});

test('C5: the command approves no page that the owner has not seen', async () => {
  const digest = await digestOf(STUDY);
  const approving = ['vault', 'approve', 'shoppers', '-n', 'alder', ...BY_FILE];
  expect(await plugin(approving, STUDY)).toMatchObject({
    code: 1,
    out: expect.stringContaining('45% of'),
    err: expect.stringContaining(`--digest ${digest}`),
  });
  expect((await plugin([...approving, '--digest', digest], RAISED)).err).toContain('another digest');
  expect(alder().approvals.requests).toEqual([]);
});

test('C5: the owner reads one page in the console, and approves it', async () => {
  await using owner = await anotherConsole('vault', 'console', 'shoppers', '-n', 'alder');
  const { tab } = owner;
  await activate(tab.getByRole('navigation').getByRole('link', { name: 'Requests' }));
  await tab
    .getByLabel("The study's file")
    .setInputFiles({ name: 'study.yaml', mimeType: 'text/yaml', buffer: Buffer.from(STUDY) });
  await tab.getByLabel('Who may run it').selectOption({ label: 'roastery' });
  await expectText(
    card(/^The study prices/, tab),
    /<img src=x>.*pay less\?.*retail\.purchase: age_group, spend.*45% of.*epsilon/s,
  );
  await expectText(card(/^The study prices/, tab), new RegExp(await digestOf(STUDY)));
  await expectUsable('owner-study', tab);
  expect(alder().approvals.requests).toEqual([]);
  await activate(button('Approve the study', tab));
  await expectText(tab, /Decided.*the study prices/s);
  await announce();
  expect(await explained(STUDY)).not.toContain("can't run");
});

const setQuotas = (...quotas: Quota[]): Promise<void> => {
  alder().manifest.quotas = quotas;
  return announce();
};

test('C5: a quota without room for every round stops the study before its first Task', async () => {
  await setQuotas({ tasksPerDay: 8 });
  expect(await refusalOf(STUDY)).toMatch(/alder\/shoppers allows you 8 Tasks .* raise tasksPerDay to 9\./);
  expect(await taskNames()).toEqual([]);
  await setQuotas({ tasksPerDay: 9 });
  expect(await explained(STUDY)).toMatch(/your escrow is not checked(?![^]*can't run)/);
});

let first: Printed;

test('a study that is interrupted twice pays for each step once, and holds the truth', async () => {
  for (const task of [/^prices-adjusted/, /^prices-lines.*bounds$/]) {
    const stop = new AbortController();
    const running = plugin(command(), STUDY, stop.signal);
    await Promise.race([
      running,
      until('its Task exists', async () => (await taskNames()).some((name) => task.test(name)), 240_000),
    ]);
    stop.abort();
    expect((await running).err).toContain('Interrupted');
  }
  first = await finished(STUDY);
  const [flow, , crude, adjusted] = first.steps;
  expect(Math.abs(flow.answer.included!.value - 750)).toBeLessThan(70);
  for (const { value, low, high } of [crude.answer.difference!, adjusted.answer.coefficients[1]!]) {
    expect(high - low).toBeLessThan(400);
    expect(Math.abs(value + 500)).toBeLessThan(1.5 * (high - low));
  }
  const fits = (await system.tasks()).filter(({ spec }) => spec?.fit && !spec.round);
  expect(fits.map(({ spec }) => spec!.fit!.revision)).toEqual([2]);
  const paid = first.spent.runs.map(({ step }) => step);
  expect(paid).toEqual(['flow', 'adjusted', 'sites', 'sites', 'sites', 'crude', 'lines', 'lines']);
  expect(first.spent.percent).toBeCloseTo(43.5, 1);
  await expectCountedAlike(first);
});

test('a repeat is free, also with other words and another order of rows', async () => {
  const before = await taskNames();
  const again = await finished(STUDY.replace('crude:', 'plain:').replace('GROUP BY 1', 'GROUP BY 1 ORDER BY 1 DESC'));
  expect(again.steps[2].answer).toEqual(first.steps[2].answer);
  expect(again.steps[4]).toMatchObject({ answer: { statements: [{ rows: [{ young: true }, { young: false }] }] } });
  expect(await taskNames()).toEqual(before);
});

test("C5: the plugin counts a day's Tasks and budget as the Vault does", async () => {
  await setQuotas({ tasksPerDay: 9, microRhoPerDay: '1' });
  const refusal = await refusalOf(RAISED);
  await setQuotas();
  expect(refusal).toContain('You have used 9, and the study needs 1.');
  expect(refusal).toContain(`You have used ${Math.round(1e6 * first.spent.rho)},`);
});

test('C5: the Vault itself refuses an approved step beyond the total', async () => {
  const { sql = '' } = (await system.tasks()).find(({ metadata }) => metadata.name.startsWith('prices-flow'))!.spec!;
  const { err } = await plugin([
    'sql',
    sql,
    '-n',
    'roastery',
    '--budget',
    '2%',
    '--fresh',
    '--vaults',
    'alder/shoppers',
  ]);
  expect(err).toMatch(/exceeds the total that the owners approved/);
});

test('an edit needs a larger total, and a new approval of both', async () => {
  expect(await refusalOf(EDITED)).toMatch(
    /needs 5% more for crude\. Raise its budget to 49%[^]*line 15, .* not approved crude/,
  );
  expect(await asOwner('requests', BY_FILE, RAISED)).toMatch(/where cents >= 700[^]*replaces +request 1/);
  await approve(EDITED);
  await announce();
  expect(await refusalOf(RAISED)).toMatch(/approved a total of 45%, and the study needs 48\.5%/);
  expect(await approve(RAISED)).toMatch(/^Request 1 of roastery/);
  await announce();
  expect(await explained(RAISED)).toMatch(/^crude +comparison +changed +5% [^]*^adjusted +linear +done +25%/m);
});

test('a site that is cut off stops a step for free, and the edit then pays for that step alone', async () => {
  const { masters } = system.contexts.get('birch')!;
  const submit = masters.submit.bind(masters);
  Object.assign(masters, { submit: () => Promise.reject(new Error('The network is down.')) });
  const refusal = refusalOf(RAISED);
  await until(
    'the others have answered',
    async () =>
      (await system.tasks()).some(
        ({ status }) => status?.vaults?.filter(({ state }) => state === 'reserved').length === 2,
      ),
    120_000,
  );
  system.group.advance(system.group.genesis.policy.windows.answerMs);
  expect(await refusal).toMatch(/steps\.crude: [^]*birch\/shoppers[^]*Finished steps are kept/);
  Object.assign(masters, { submit });
  const edited = await finished(RAISED);
  expect(edited.spent.percent - first.spent.percent).toBeCloseTo(5, 2);
  expect(edited.spent.runs.filter(({ outcome }) => outcome !== 'used')).toMatchObject([
    { step: 'crude', outcome: 'replaced' },
  ]);
  expect(edited.warnings.join()).toContain('after they had run: crude');
  await expectCountedAlike(edited);
});

const verified = (folder: string, ...more: string[]) =>
  symphony(['verify', '-f', system.at(folder), '--genesis', system.at('genesis.bin'), ...more]);

test('the folder verifies without a cluster', async () => {
  const { code, out, err } = await verified('results', '--keys', system.at('roastery'));
  expect(code, out + err).toBe(0);
  expect(out).toMatch(/^ok +step adjusted [^]*^ok +files [^]*^ok +total [^]*^- +record .*prices-lines\S*bounds/m);
  expect(await verified('results')).toMatchObject({
    code: 1,
    out: expect.stringMatching(/^- +files .*NOT checked/m),
    err: expect.stringContaining('ReportNotVerified'),
  });
});

test.each([
  ['crude.csv', /\d/, '77', /^FAIL files .*: crude\.csv$/m],
  ['study.yaml', '>= 700', '>= 800', /^FAIL step crude /m],
  ['record.json', /cedar\/shoppers/g, 'dogwood/shoppers', /^FAIL step flow .*lacks the answer/m],
  ['record.json', /"microRho": \d+/, '"microRho": 1', /^FAIL step flow .*spent more/m],
])('verify finds a change in %s', async (name, from, to, failure) => {
  await cp(system.at('results'), system.at('changed'), { recursive: true });
  const path = system.at(`changed/${name}`);
  await writeFile(path, (await readFile(path, 'utf8')).replace(from, to));
  expect(await verified('changed', '--keys', system.at('roastery'))).toMatchObject({
    code: 1,
    out: expect.stringMatching(failure),
  });
});

test('the folder stands in for deleted Tasks, and a withdrawal stops only new steps', async () => {
  const deleted = first.spent.runs.filter(({ step }) => ['flow', 'crude'].includes(step)).map(({ task }) => task);
  for (const name of deleted) await system.settled(name);
  await kubectl('delete', 'tasks', '-n', 'roastery', ...deleted);
  await asOwner('decline', ['1', '--reason', 'The board objects.']);
  await announce();
  await expectCountedAlike(await finished(RAISED));
  expect(await refusalOf(`${RAISED}  more: { kind: baseline }`)).toContain(
    'withdrawn its approval: The board objects.',
  );
});

/** The arms begin at households 0, 120 and 200. From household 250 on, the outcome is missing. */
const ARMS = `name: arms
title: Three arms
purpose: Which arm pays most?
usage: marketing
budget: 40%
cohort:
  sql: |
    SELECT subject,
      CASE WHEN max(spend) < 1080 THEN 'low' WHEN max(spend) < 1400 THEN 'middle' ELSE 'top' END AS arm,
      CASE WHEN max(spend) < 1600 THEN least(greatest(max(spend), 600), 1600) END AS cents
    FROM retail.purchase GROUP BY subject
steps:
  paid: { kind: comparison, by: arm, reference: low, outcome: cents }
`;

test('one approved Task compares three arms, counts the people left out, and verifies', async () => {
  await approve(ARMS);
  await announce();
  const printed = await system.command(['study', '-f', '-', '--out', system.at('arms'), '-o', 'json'], ARMS);
  const { steps, spent } = JSON.parse(printed) as Pick<StudyResult, 'spent'> & { steps: [{ answer: Comparison }] };
  const { contrasts, leftOut } = steps[0].answer;
  expect(spent.runs).toHaveLength(1);
  expect(contrasts.map(({ group, reference }) => `${group} - ${reference}`)).toEqual([
    'middle - low',
    'top - low',
    'top - middle',
  ]);
  for (const [i, truth] of [1238 - 838, 1498 - 838, 1498 - 1238].entries()) {
    const { value, low, high } = contrasts[i]!.difference!;
    expect(high - low).toBeLessThan(120);
    expect(Math.abs(value - truth)).toBeLessThan(1.25 * (high - low));
  }
  expect(Math.abs(leftOut!.value - 150)).toBeLessThan(20);
  const { code, out, err } = await verified('arms', '--keys', system.at('roastery'));
  expect(code, out + err).toBe(0);
});
