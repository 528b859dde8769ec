import { afterAll, beforeAll, expect, test } from 'vitest';
import type { Kubectl } from '../../../tools/cluster/kubectl.ts';
import { COLD, followTo } from '../../../tools/demo/scenario.ts';
import { until } from '../../../tools/demo/system.ts';
import { scenario } from '../installation/scenario.ts';
import { revoke, shopperWho, spent, usesOf } from '../installation/subjects.ts';
import { configure, PATIENCE_MS, system } from '../installation/system.ts';
import { ask, resultOf, sliceSays, small } from '../installation/tasks.ts';

/** Band 1 has 16,384 subjects. */
const THREE_PODS = ['--set', 'slices.subjectsPerPod=6000'];

/** The UID of each helper's pod, by its name. */
const helpersOf = async (kubectl: Kubectl): Promise<ReadonlyMap<string, string>> => {
  const shown = 'jsonpath={range .items[*]}{.metadata.name}={.metadata.uid} {end}';
  const listed = await kubectl('get', 'pods', '-n', 'alder', '-l', 'scp.symphony.foundation/helper', '-o', shown);
  return new Map([...listed.matchAll(/(\S+)=(\S+)/g)].map(([, name, uid]) => [name!, uid!]));
};

/** One helper gets its executor and hands in sums. The other is deleted, and another follows. */
const expectHelpersCountAndAreReplaced = async (kubectl: Kubectl, executor: string): Promise<void> => {
  const helpers = await until('two helpers', PATIENCE_MS, async () => {
    const found = await helpersOf(kubectl);
    return found.size === 2 ? found : undefined;
  });
  const [counting, dying] = [...helpers.keys()] as [string, string];
  expect([counting, dying]).toEqual([expect.stringMatching(/-h1-1$/), expect.stringMatching(/-h2-1$/)]);
  await kubectl('set', 'image', '-n', 'alder', `pod/${counting}`, `executor=${executor}`);
  await kubectl('delete', 'pod', '-n', 'alder', dying, '--wait=false');
  const logs = async (): Promise<string> =>
    (await kubectl.attempt('logs', '-n', 'alder', counting, '-c', 'enclave-sidecar')).stdout;
  const handsIn = async () => (await logs()).includes('the sum of a range was handed in') || undefined;
  await until('a helper to hand in a sum', PATIENCE_MS, handsIn, logs);
  await until('the deleted helper to be replaced', PATIENCE_MS, async () =>
    [...(await helpersOf(kubectl))].some(([name, uid]) => name.includes('-h2-') && uid !== helpers.get(dying))
      ? true
      : undefined,
  );
};

export const revocation = scenario('a slice of three pods, whose image is missing at first', () => {
  const fix = () => configure({ values: COLD });
  beforeAll(async () => {
    await configure({ values: COLD }, ['birch', 'cedar']);
    // The sidecar opens the snapshot. Without an executor, its slice runs until it is repaired.
    await configure({ images: { executor: 'scs.local/not-there:dev' }, values: [...COLD, ...THREE_PODS] }, ['alder']);
  });
  afterAll(fix);

  test('C2, M1: who revokes while it runs is not in it, and is not charged', async () => {
    const subject = await shopperWho({ matching: false });
    const before = spent(await usesOf('alder', subject), 'analytics');
    await ask('revoked', small());
    const uid = (await followTo(system, 'revoked', 'dispatched', PATIENCE_MS)).metadata.uid!;
    await until('the slice to be opened', PATIENCE_MS, async () => {
      const { uses } = await usesOf('alder', subject);
      return uses.some(({ task, openedAt }) => task === uid && openedAt !== null) || undefined;
    });
    expect(await sliceSays('revoked', 'alder', /Image/)).toMatch(/executor/);
    await expectHelpersCountAndAreReplaced(system.kubectl, system.images.executor);
    await revoke('alder', subject, 'analytics');

    // The agent replaces the leading pod, and the helpers seal their sums to the new one.
    await fix();
    const { status } = await resultOf('revoked');
    expect(status?.vaults?.map(({ state }) => state)).toEqual(['released', 'released', 'released']);
    const uses = await usesOf('alder', subject);
    expect(uses.uses.filter(({ task }) => task === uid)).toEqual([]);
    expect(spent(uses, 'analytics')).toBe(before);
  });
});
