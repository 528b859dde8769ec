import { describe, expect, test } from 'vitest';
import { loadPostgres } from '@scs/planner/postgres';
import { sealRuleNote } from '@scs/proto';
import type { Task } from '@scs/protocol/resources';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { readPublicFile } from '../keys/key-folder.ts';
import { aSlot, PlayedGroup, studyOf } from '../testing/played-group.ts';
import { studyExplanation } from './explain.ts';
import { readStudy } from './file.ts';
import { GroupStudy, type FinishedStudy } from './in-group.ts';

// Loading takes seconds, which must not count against the first test's time limit.
await loadPostgres();

type Options = NonNullable<ConstructorParameters<typeof GroupStudy>[2]> & { readonly keys?: string };

const aGroup = async () => {
  const group = await PlayedGroup.start();
  const study = (text: string, options: Options = {}) =>
    new GroupStudy(readStudy(text, 'a.yaml'), group.settings(options.keys), options);
  return {
    group,
    run: (text: string, options?: Options) => study(text, options).run(),
    explain: async (text: string, options?: Options) => studyExplanation(await study(text, options).quote()),
  };
};
const savedFrom = ({ record: { runs }, proofs }: FinishedStudy) => ({ runs, proofs });
const refusal = (code: string, message: RegExp) => ({ code, message: expect.stringMatching(message) });

const SITES = ['alder/shoppers', 'birch/shoppers', 'cedar/shoppers'];
const BIRCH = 'birch/shoppers';
const FLOW = studyOf('flow');
const BOTH = studyOf('flow', 'crude');
const REFUSED: Task['status'] = { state: 'rejected', reason: 'QuorumUnreachable', message: 'Too few.' };
const FAILED_AFTER_PAYING: Task['status'] = { ...REFUSED, envelopeDigest: 'ab'.repeat(32) };

describe('paying', () => {
  test('the flow chart comes first and fits next, and a repeat is free', async () => {
    const { group, run } = await aGroup();
    const text = studyOf('sites', 'curves', 'flow');
    const paidAtQuote: number[] = [];
    const first = await run(text, { onQuote: async () => void paidAtQuote.push(group.created.length) });
    expect(paidAtQuote).toEqual([0]);
    expect(first.result.spent.percent).toBeCloseTo(3 + 5 + 2, 2);
    expect(first.record).toMatchObject({ name: 'mortality', sites: SITES });
    expect([...first.proofs.keys()].toSorted()).toEqual(group.created.map(({ metadata }) => metadata.name).toSorted());
    expect((await run(text)).result.steps).toEqual(first.result.steps);
    expect(group.paidSteps).toEqual(['flow', 'curves', 'sites', 'sites', 'sites']);
    expect(
      group.created.map(({ spec: { coordination } }) => [coordination.quorum, coordination.vaults?.names]),
    ).toEqual([[3, undefined], [3, undefined], ...SITES.map((site) => [1, [site]])]);
  });

  test('only steps that an earlier run paid for may be outdated', async () => {
    const { run } = await aGroup();
    expect((await run(FLOW)).laterImports).toEqual([]);
    expect((await run(BOTH)).laterImports).toMatchObject([{ code: 'imports-unknown', severity: 'info' }]);
  });

  test('two steps that ask the same are paid once', async () => {
    const { group, run } = await aGroup();
    const { result } = await run(studyOf('crude', 'crude').replace(/(crude:[^]*)crude:/, '$1again:'));
    expect([result.steps.length, group.paidSteps]).toEqual([2, ['crude']]);
  });

  test("a quote gives each step's state, and what is spent and needed", async () => {
    const { group, run, explain } = await aGroup();
    group.onCreate = (step) => (step === 'crude' ? FAILED_AFTER_PAYING : undefined);
    await expect(run(BOTH)).rejects.toMatchObject(refusal('QuorumUnreachable', /steps\.crude: .*Too few\.\nFinished/));
    expect(await explain(studyOf('flow', 'crude', 'sites'))).toMatchObject({
      steps: [{ state: 'done' }, { state: 'interrupted' }, { state: 'new' }],
      spent: { percent: expect.closeTo(2 + 4, 2) },
      needed: { percent: expect.closeTo(4 + 3, 2) },
      obstacles: [],
    });
    expect((await explain(FLOW.replace('2%', '3%'))).steps).toMatchObject([{ state: 'changed', percent: 3 }]);
    await expect(run(BOTH.replace('60%', '7%'))).rejects.toMatchObject(
      refusal(
        'StudyExhausted',
        /spent 6%, and needs 4% more for crude\. Raise its budget to 10%.*\nThis has cost nothing/,
      ),
    );
    group.onCreate = () => undefined;
    const { result } = await run(BOTH.replace('60%', '10%'));
    expect(result.spent.runs.map(({ outcome }) => outcome)).toEqual(['used', 'failed', 'used']);
  });

  test('a step that took more than its quote stops the next one at the total', async () => {
    const { group, run } = await aGroup();
    group.onCreate = () => {
      const task = group.created[0]!;
      group.tasks.set('lost', { ...task, metadata: { ...task.metadata, name: 'lost' }, status: FAILED_AFTER_PAYING });
    };
    await expect(run(BOTH.replace('60%', '7%'))).rejects.toMatchObject(refusal('StudyExhausted', /to 8%.*Finished/));
    expect(group.paidSteps).toEqual(['flow']);
  });

  test('nothing is paid if one Vault has budget for each step, but not for all', async () => {
    const { group, run } = await aGroup();
    const budget = { limit: '154353', actorShare: '154353', reserved: '0', spent: String(154_353 - 7_720) };
    group.odometers = [{ vault: BIRCH, usage: 'analytics', actors: [], ...budget }];
    await expect(run(BOTH)).rejects.toMatchObject(
      refusal('BudgetExhausted', /need 6% of this year's budget, and 5% is left/),
    );
    expect(group.created).toEqual([]);
  });

  test("an owner's approval and quota are asked for, counting only the Tasks of that Vault", async () => {
    const { group, explain } = await aGroup();
    const { address: actor, publicKey } = actorKey('ruled');
    const sealed = await sealRuleNote(publicKey, BIRCH, {
      rule: { statements: 'approved' },
      statements: [],
      quotas: [{ tasksPerDay: 1 }],
    });
    group.changeSlot(BIRCH, { rules: [{ actor, sealed: sealed! }] });
    expect((await explain(studyOf('flow', 'sites'), { keys: await group.newKeys('ruled') })).obstacles).toEqual([
      expect.stringContaining('birch/shoppers has not approved this study'),
      expect.stringContaining('raise tasksPerDay to 2.'),
    ]);
  });

  test('the price may reach the most fee, and an escrow that is not checked is named', async () => {
    const { group, explain } = await aGroup();
    expect(await explain(FLOW, { maxFee: '0' })).toMatchObject({ obstacles: [], warnings: [] });
    group.chargeFees();
    const { price, obstacles, warnings } = await explain(FLOW, { maxFee: '0' });
    expect(obstacles).toEqual([`The steps cost ${price} SYM. Raise --max-fee.`]);
    expect(warnings).toEqual([expect.stringContaining(`unless it has ${price} SYM free`)]);
    expect((await explain(FLOW, { maxFee: price })).obstacles).toEqual([]);
  });

  test('a table without Vaults is an obstacle, but not offline', async () => {
    const { group, explain } = await aGroup();
    group.slots = [];
    expect((await explain(FLOW)).obstacles).toEqual([expect.stringContaining('steps.flow: No Vault serves')]);
    expect((await explain(FLOW, { offline: true })).obstacles).toEqual([]);
  });
});

describe('earlier runs', () => {
  test('a study reads its own rounds, and other Tasks only if they may lock fees or use a quota', async () => {
    const { group, run, explain } = await aGroup();
    await run(studyOf('curves'));
    const fit = group.created[0]!;
    const add = (name: string, status: NonNullable<Task['status']>, labels = {}) =>
      group.tasks.set(name, { ...fit, metadata: { name, labels }, status });
    add('finished', { state: 'completed' });
    add('running', { state: 'resolving' });
    add('round', { state: 'completed' }, { 'scp.symphony.foundation/parent': fit.metadata.name });
    const listedOthers = async (): Promise<string[]> => {
      await explain(studyOf('curves', 'flow'));
      return ['round', 'running', 'finished'].filter((name) => group.listed.has(name));
    };
    expect(await listedOthers()).toEqual(['round']);
    group.chargeFees();
    expect(await listedOthers()).toEqual(['round', 'running']);
    const { address, publicKey } = await readPublicFile(group.keys);
    const sealed = await sealRuleNote(publicKey, BIRCH, { rule: {}, statements: [], quotas: [{ tasksPerDay: 9 }] });
    group.changeSlot(BIRCH, { rules: [{ actor: address, sealed: sealed! }] });
    expect(await listedOthers()).toEqual(['round', 'running', 'finished']);
  });

  test.each([
    ['finishes', undefined, ['flow']],
    ['fails', REFUSED, ['flow', 'flow']],
  ])('a Task that was left running is awaited, and %s', async (_, status, paid) => {
    const { group, run, explain } = await aGroup();
    await run(FLOW);
    const [name, task] = [...group.tasks][0]!;
    group.tasks.set(name, { ...task, status: { state: 'resolving' } });
    expect((await explain(FLOW)).steps).toMatchObject([{ state: 'running' }]);
    await run(FLOW, { onProgress: () => void group.tasks.set(name, { ...task, ...(status && { status }) }) });
    expect(group.paidSteps).toEqual(paid);
  });

  test('a saved run counts once, and stands in for its deleted Task if it has its proof', async () => {
    const { group, run } = await aGroup();
    const saved = savedFrom(await run(FLOW));
    expect((await run(FLOW, { saved })).record.runs).toEqual(saved.runs);
    group.tasks.clear();
    expect((await run(FLOW, { saved })).record.runs).toEqual(saved.runs);
    const { result } = await run(FLOW, { saved: { ...saved, proofs: new Map() } });
    expect([group.paidSteps, result.spent.percent]).toEqual([['flow', 'flow'], expect.closeTo(4, 2)]);
  });

  test('a finished step whose result is gone stops further payments', async () => {
    const { group, run } = await aGroup();
    await run(studyOf('crude'));
    group.configMaps.clear();
    await expect(run(BOTH)).rejects.toMatchObject(refusal('NoResult', /is gone.*\nThis has cost nothing/));
    expect(group.paidSteps).toEqual(['crude']);
  });
});

describe('a reset connection', () => {
  test('after every other request costs nothing, even if that created a Task', async () => {
    const { group, run } = await aGroup();
    const losesAnswer = new Map<string, boolean>();
    const onQuote = async () => {
      group.resets = (path) => losesAnswer.set(path, !losesAnswer.get(path)).get(path)!;
    };
    const { result } = await run(studyOf('flow', 'curves'), { onQuote });
    expect([result.steps.length, group.paidSteps]).toEqual([2, ['flow', 'curves']]);
    expect([...new Set(group.said)]).toEqual([expect.stringContaining('Trying again')]);
  });

  test('from the start is taken for a wrong kubeconfig', async () => {
    const { group, run } = await aGroup();
    group.resets = () => true;
    await expect(run(FLOW)).rejects.toMatchObject(refusal('ClusterUnreachable', /kubeconfig/));
  });
});

describe("the analyst's new key", () => {
  test.each(['folder', 'cluster'])('pays only with the old one at hand, if the %s has its runs', async (place) => {
    const { group, run, explain } = await aGroup();
    const first = await run(FLOW);
    const options = { keys: await group.newKeys('renewed'), saved: place === 'folder' ? savedFrom(first) : undefined };
    const between = actorKey('between').address;
    group.actors = [
      { spec: { address: group.created[0]!.spec.submitter }, status: { successor: between } },
      { spec: { address: between }, status: { successor: actorKey('renewed').address } },
    ];
    if (place === 'folder') group.tasks.clear();
    expect((await explain(BOTH, options)).obstacles).toEqual([expect.stringContaining('--old-keys')]);
    await expect(run(BOTH, options)).rejects.toMatchObject({ code: 'ResultKeyWrong' });
    expect(group.paidSteps).toEqual(['flow']);

    const { result } = await run(BOTH, { ...options, oldKeys: [group.keys] });
    expect(result.steps[0]).toEqual(first.result.steps[0]);
    expect([group.paidSteps, result.spent.percent]).toEqual([['flow', 'crude'], expect.closeTo(6, 2)]);
    expect(group.created[1]!.spec.submitter).toBe(actorKey('renewed').address);
    expect((await explain(BOTH.replace('mortality', 'other'), { keys: options.keys })).obstacles).toEqual([]);
  });

  test("is not confused with a colleague's, whose study has the same name", async () => {
    const { group, run, explain } = await aGroup();
    await run(FLOW);
    group.actors = [{ spec: { address: group.created[0]!.spec.submitter }, status: {} }];
    const keys = await group.newKeys('colleague');
    expect(await explain(FLOW, { keys })).toMatchObject({ steps: [{ state: 'new' }], obstacles: [] });
  });

  test('waits for every owner to accept it', async () => {
    const { group, run } = await aGroup();
    await run(FLOW);
    group.changeSlot(BIRCH, { actors: [group.created[0]!.spec.submitter] });
    const options = { keys: await group.newKeys('renewed'), oldKeys: [group.keys] };
    await expect(run(BOTH, options)).rejects.toThrow(/birch\/shoppers.*vault accept-key/);
  });
});

describe('a member that leaves', () => {
  const REMEDY = 'vaults: alder/shoppers,cedar/shoppers';
  const STOPPED = refusal(
    'QuorumUnreachable',
    new RegExp(`Tasks: birch/shoppers \\([^)]*\\)\\. To go on .*"${REMEDY}"`),
  );

  test.each([
    ['for free', REFUSED],
    ['after paying', FAILED_AFTER_PAYING],
  ])('fails the first step %s, and the study goes on only with the advised edit', async (_, status) => {
    const { group, run } = await aGroup();
    group.onCreate = () => {
      group.changeSlot(BIRCH, { active: false });
      return status;
    };
    await expect(run(FLOW)).rejects.toMatchObject(STOPPED);
    group.onCreate = () => undefined;
    await expect(run(FLOW)).rejects.toMatchObject(STOPPED);
    expect(group.created).toHaveLength(1);
    expect((await run(FLOW + REMEDY)).record.sites).toEqual(['alder/shoppers', 'cedar/shoppers']);
  });

  test('is the only obstacle to a further step, and none to the finished ones', async () => {
    const { group, run, explain } = await aGroup();
    await run(FLOW);
    group.slots = group.slots.filter(({ vault }) => vault !== BIRCH);
    const visits = `${FLOW}  visits: { kind: sql, budget: 4%, sql: SELECT count(*) FROM study.visit }`;
    for (const text of [BOTH, visits]) expect((await explain(text)).obstacles).toEqual([STOPPED.message]);
    await expect(run(studyOf('flow', 'sites'))).rejects.toMatchObject(STOPPED);
    expect((await run(FLOW)).record.sites).toEqual(SITES);
  });

  test('between two steps is not replaced by a newcomer', async () => {
    const { group, run } = await aGroup();
    group.onCreate = () => group.changeSlot(BIRCH, { vault: 'dogwood/shoppers' });
    await expect(run(BOTH)).rejects.toMatchObject(STOPPED);
    expect(group.paidSteps).toEqual(['flow']);
  });
});

test('a newcomer is asked only if it joins before anything is paid', async () => {
  const { group, run } = await aGroup();
  const cedar = group.slots.pop()!;
  group.onCreate = () => REFUSED;
  await expect(run(BOTH)).rejects.toThrow('Too few.');
  group.slots.push(cedar);
  group.onCreate = () => void (group.slots = [...SITES, 'dogwood/shoppers'].map(aSlot));
  await run(BOTH);
  expect(group.created.at(-1)!.spec.coordination).toMatchObject({ quorum: 3, vaults: { names: SITES } });
});

test('a site that offers no fits does not make the budget look spent', async () => {
  const { group, explain } = await aGroup();
  group.changeSlot(BIRCH, { classes: ['query'] });
  expect((await explain(studyOf('curves'))).obstacles).toEqual([expect.stringContaining('2 Vaults can answer')]);
});
