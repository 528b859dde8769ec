/** An edit adds to the earlier Tasks only if it raises the budget, and changes nothing else. */
import { expect, test } from 'vitest';
import * as z from 'zod';
import { decodeCanonical, encodeCanonical, fromHex, hex, parseEpsilon, rhoFor } from '@scs/protocol/core';
import type { Task } from '@scs/protocol/resources';
import { openProof } from '../result/open-proof.ts';
import { releaseOf } from '../sql/asking/cluster-runner.ts';
import { recordedProof } from '../testing/recorded.ts';
import { stub } from '../testing/stubs.ts';
import { addingTo, raisesBudget } from './raised-budget.ts';

const { proof: released, genesis, keys } = await recordedProof(10, 'sum');
const { task, bundle } = released;
const record = z.looseObject({ parts: z.array(z.looseObject({})) }).parse(decodeCanonical(fromHex(bundle.task.value)));
/** Release 10 recorded no import counts. */
const counted = { ...record, parts: record.parts.map((part) => ({ ...part, imports: 1 })) };
const proof = { ...released, bundle: { ...bundle, task: { ...bundle.task, value: hex(encodeCanonical(counted)) } } };
const release = releaseOf(task, await openProof(proof, keys));
const PAID = rhoFor(parseEpsilon(task.spec.privacy.epsilon));
const VAULTS = release.importCounts!;
const TERMS = {
  usage: task.spec.usage,
  vaults: task.spec.coordination.vaults,
  minimum: task.status?.suppression?.minimumResultCardinality,
};

interface Edit {
  /** The new budget over that of the earlier Task. */
  readonly times?: number;
  readonly preparation?: object;
  readonly context?: object;
  readonly running?: readonly Task[];
}
const raises = ({ times = 3, preparation, context, running }: Edit, earlier = proof): Promise<boolean> => {
  const quote = {
    preparation: { report: { source: { text: task.spec.sql } }, budgetRequest: { rho: times * PAID }, ...preparation },
    quoteContext: { terms: TERMS, policy: genesis.policy, vaults: VAULTS, quorum: 1, ...context },
  };
  return raisesBudget(stub(quote), [earlier], keys, genesis.catalogue, running);
};

test.each<[string, Edit, boolean]>([
  ['raises the budget by 2 %', { times: 1.02 }, true],
  ['raises it by no more than rounding might', { times: 1.019 }, false],
  ['names a budget above that of a running Task too', { times: 2.05, running: [task] }, true],
  ['names one that a running Task uses up', { times: 2, running: [task] }, false],
  [
    'follows a running Task of another text',
    { running: [{ ...task, spec: { ...task.spec, sql: 'SELECT 1' } }] },
    false,
  ],
  ['has a target error', { preparation: { budgetRequest: { rho: 3 * PAID, target: {} } } }, false],
  ['asks each Vault apart', { preparation: { parts: [] } }, false],
  ['adds a comment', { preparation: { report: { source: { text: `${task.spec.sql} -- again` } } } }, false],
  ['changes the usage', { context: { terms: { ...TERMS, usage: 'training' } } }, false],
  ['needs more Vaults than have answered', { context: { quorum: VAULTS.length + 1 } }, false],
  ['follows an import', { context: { vaults: VAULTS.map(({ vault }) => ({ vault, imports: 99 })) } }, false],
])('an edit that %s', async (_, edit, adds) => expect(await raises(edit)).toBe(adds));

test('nothing adds to an answer whose imports are unknown', async () => expect(await raises({}, released)).toBe(false));

test('a Task without SQL adds to nothing', async () =>
  expect(await raisesBudget(stub(), [proof], keys, genesis.catalogue)).toBe(false));

test('the earlier Tasks are offered with the newest first, at their own import counts', async () => {
  const newer = { ...proof, task: { ...task, metadata: { ...task.metadata, name: 'newer' } } };
  const { stored, addsAt } = await addingTo([proof, newer], keys);
  const tasks = await stored();
  const { plan, epsilon } = release;
  expect(tasks).toMatchObject([{ name: 'newer' }, { name: task.metadata.name, plan, epsilon }]);
  expect([await tasks[1]!.open(), addsAt]).toEqual([release, VAULTS]);
});
