/** Edits, retries and a schedule, through kubectl and a real API server, masters and Vaults. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { API_VERSION, QUESTION_LABEL, RUN_OF_LABEL } from '@scs/protocol/resources';
import { kubectlOf, type Kubectl } from '../../../tools/cluster/kubectl.ts';
import { until } from '../masters/group.ts';
import { numberIn, POLICY, SIGNER, startRig, startSigner, type Rig } from './rig.ts';

const ending = new AsyncDisposableStack();
let rig: Rig;
let analyst: Kubectl;
let admin: Kubectl;
beforeAll(async () => {
  rig = await startRig(ending);
  analyst = await kubectlOf(rig.group.plane.user('analyst'));
  admin = await kubectlOf(rig.group.plane.kubeconfig);
}, 600_000);
afterAll(() => ending.disposeAsync());

const BUYERS = { coffee: 600, tea: 300 };
type Product = keyof typeof BUYERS;
const buyersOf = (product: Product) => ({
  sql: `SELECT count(DISTINCT subject) AS n FROM retail.purchase WHERE product_group = '${product}'`,
});
const apply = (name: string, spec: object) =>
  analyst.apply({ apiVersion: API_VERSION, kind: 'Task', metadata: { name, namespace: 'roastery' }, spec });
const patch = (kubectl: Kubectl, object: string, change: object) =>
  kubectl('patch', object, '-n', 'roastery', '--type=merge', `--patch=${JSON.stringify(change)}`);

const expectAnswer = async (name: string, product: Product): Promise<string | undefined> => {
  await rig.reaches(name, 'Ready');
  const csv = await rig.answer(name, 'result-1.csv');
  expect(Math.abs(numberIn(csv, 'n') - BUYERS[product])).toBeLessThan(140);
  return csv;
};

test('a listed user edits and rolls back, and nobody else changes spec or answer', async () => {
  await using _signer = await startSigner(rig);
  await apply('edited', buyersOf('coffee'));
  const coffee = await expectAnswer('edited', 'coffee');
  const { used, left } = (await rig.task('edited'))!.status!.budget!;
  // The submitter's budget is 500,000 micro-rho in each Vault.
  const percent = rig.admitted('edited').reduce((sum, { plan }) => sum + Number(plan!.microRho), 0) / 5000;
  expect([used, left]).toEqual([percent, 100 - percent].map((share) => `${Number(share.toPrecision(3))}%`));

  await apply('edited', buyersOf('tea'));
  await expectAnswer('edited', 'tea');
  const paid = rig.admitted('edited').length;
  await apply('edited', buyersOf('coffee'));
  expect([await expectAnswer('edited', 'coffee'), rig.admitted('edited').length]).toEqual([coffee, paid]);

  await patch(admin, 'secret/edited-result', { stringData: { 'result.csv': 'n\n1\n' } });
  await until('the answer is back', async () => (await rig.answer('edited')) === coffee);
  await expect(patch(admin, 'task/edited', { spec: buyersOf('tea') })).rejects.toThrow('may not edit');
  const { metadata, spec } = (await rig.signedFor('edited'))[0]!;
  expect(metadata.labels?.[RUN_OF_LABEL]).toBe('edited');
  await expect(patch(analyst, 'task/edited', { spec })).rejects.toThrow('adds no signature');
  await expect(patch(admin, `task/${metadata.name}`, { spec: { authorization: null } })).rejects.toThrow('immutable');
});

test("an edit under release 8's policy is never signed, and its signer's Tasks take none", async () => {
  const policy = `validatingadmissionpolicy/${POLICY}`;
  const { validations } = JSON.parse(await admin('get', policy, '-o=json')).spec;
  {
    await using _signer = await startSigner(rig);
    await apply('old', { sql: 'SELECT typo FROM retail.purchase' });
    await rig.reaches('old', 'Stalled', 'SqlUnknownName');
    // Release 8 lacks the second rule.
    await patch(admin, policy, { spec: { validations: validations.toSpliced(1, 1) } });
    await until('an unlisted user edits', () => patch(admin, 'task/old', { spec: buyersOf('coffee') }));
    await rig.reaches('old', 'Stalled', 'SignerPolicyMissing');
  }
  const task = (await rig.task('old'))!;
  const asSigner = rig.group.clusterAs(rig.group.plane.user(SIGNER), 'scs-signer');
  await asSigner.replaceStatus({ ...task, status: { ...task.status, signer: {} } });
  await expect(patch(analyst, 'task/old', { spec: buyersOf('tea') })).rejects.toThrow('upgrade the chart scs-signer');

  await patch(admin, policy, { spec: { validations } });
  await using _signer = await startSigner(rig);
  await rig.reaches('old', 'Stalled', 'EditorUnknown');
  expect(rig.admitted('old')).toEqual([]);
  await patch(analyst, 'task/old', { spec: buyersOf('tea') });
  await expectAnswer('old', 'tea');
});

test("a Task outlasts a Vault's outage, and pays once", async () => {
  await using _signer = await startSigner(rig);
  await rig.withoutVault('birch', async () => {
    await apply('patient', { ...buyersOf('tea'), privacy: { budget: '5%' } });
    await until('two Vaults have agreed', () =>
      rig.admitted('patient').some(({ parts }) => parts.filter(({ state }) => state === 'reserved').length === 2),
    );
    rig.group.advance(rig.group.genesis.policy.windows.answerMs);
    expect((await rig.reaches('patient', 'Reconciling', 'Retrying')).message).toContain('birch/shoppers');
  });
  await expectAnswer('patient', 'tea');
  expect(rig.admitted('patient').map(({ charge }) => charge! > 0n)).toEqual([false, true]);
}, 300_000);

test('a schedule replaces its answer, reads like a CronJob, and keeps its past runs', async () => {
  await using _signer = await startSigner(rig);
  const spec = { ...buyersOf('tea'), privacy: { budget: '5%' } };
  await apply('often', { ...spec, schedule: '* * * * *', timeZone: 'Asia/Tokyo' });
  const { signer: first, share } = await rig.reaches('often', 'Ready');
  expect(share).toMatchObject({ perRun: '5%', warning: expect.stringContaining(`from ${share?.endsAt} until`) });
  await until(
    'the next run has answered',
    async () => (await rig.task('often'))!.status!.signer!.askedAt! > first!.askedAt!,
  );
  await apply('often', { ...spec, sql: `${spec.sql}\n`, maxFee: '40', schedule: '0 6 29 2 *' });
  await expectAnswer('often', 'tea');
  expect(await analyst('get', 'task', 'often', '-n', 'roastery')).toMatch(
    / 0 6 29 2 \* +\d+\w+ +\d{4}-02-29T06:00:00Z /,
  );

  const questions = (await rig.signedFor('often')).map(({ metadata }) => metadata.labels?.[QUESTION_LABEL]);
  expect([questions.length > 1, new Set(questions).size]).toEqual([true, 1]);
  const past = await rig.command(['result', `task/${first!.task}`, '-o', 'csv']);
  expect(Math.abs(numberIn(past, 'n') - BUYERS.tea)).toBeLessThan(140);
  await rig.command(['verify', `task/${first!.task}`]);
}, 300_000);

test("a report on days outside the Vaults' period names them, and shows its fee, budget and next run", async () => {
  await using _signer = await startSigner(rig);
  const sql = `SELECT age_group, count(DISTINCT subject) AS buyers FROM retail.purchase
    WHERE purchase_day >= current_date - 7 AND purchase_day < current_date GROUP BY 1`;
  await apply('last-week', { sql, usage: 'marketing', schedule: '0 6 * * 1' });
  const status = await until('the window is named', async () => {
    const shown = (await rig.task('last-week'))!.status;
    return shown?.message?.includes('this reads none of those days') ? shown : undefined;
  });
  expect(status).toMatchObject({
    fee: { charged: expect.stringMatching(/^[1-9]/) },
    budget: { used: expect.stringMatching(/[1-9].*%$/) },
    signer: { nextRunAt: expect.stringMatching(/T06:00:00Z$/) },
  });
}, 300_000);
