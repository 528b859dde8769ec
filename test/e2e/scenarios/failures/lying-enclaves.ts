/**
 * Three lying programs are detected, proven wrong and penalized. They run at every enterprise, and
 * each lies only in the task named after its lie.
 */
import { beforeAll, expect, test } from 'vitest';
import type { AccountOutput } from '@scs/cli/internal/money/account-view.ts';
import { imageSpec } from '../../../../tools/images/specs.ts';
import { assembleImage } from '../../../../tools/images/oci/build-image.ts';
import { enterprises, type Enterprise } from '../../../../tools/demo/data.ts';
import { COLD, followToEnd } from '../../../../tools/demo/scenario.ts';
import { until } from '../../../../tools/demo/system.ts';
import { scenario } from '../../installation/scenario.ts';
import { configure, onChain, PATIENCE_MS, system } from '../../installation/system.ts';
import { ask, coffees } from '../../installation/tasks.ts';

const HERE = 'test/e2e/challenges';

const lyingImages = async (measurement: string) => {
  const sidecar = await imageSpec('scs-enclave-sidecar');
  const vault = await imageSpec('scs-vault');
  return Promise.all([
    assembleImage({
      ...sidecar,
      ref: 'scs.local/scs-enclave-sidecar-liar:test',
      environment: { SCS_TEST_MEASUREMENT: measurement },
      instead: {
        'enclave-sidecar/src/attestation/tee.ts': `${HERE}/liar-attest.ts`,
        'enclave-sidecar/src/slice/slice.ts': `${HERE}/liar-slice.ts`,
        'enclave-sidecar/src/aggregator/masked-sum.ts': `${HERE}/liar-sum.ts`,
      },
    }),
    assembleImage({
      ...vault,
      ref: 'scs.local/scs-vault-liar:test',
      instead: { 'vault/src/tasks/open-slice.ts': `${HERE}/liar-vault.ts` },
    }),
  ]);
};

export const lyingEnclaves = scenario('challenges', () => {
  const account = async (identity: string) =>
    JSON.parse(await onChain(identity, 'account', '-o', 'json')) as AccountOutput;
  const stakeOf = async (name: Enterprise) =>
    (await account(`enterprise-${name}`)).stakes.find(({ role }) => role === 'enterprise')!;
  const bonded = () => Promise.all(enterprises.map(async (name) => Number((await stakeOf(name)).bonded)));
  /** Returns the percentage of its stake that each enterprise has lost. */
  const lostSince = async (before: readonly number[]) =>
    Object.fromEntries((await bonded()).map((now, i) => [enterprises[i]!, Math.round(100 * (1 - now / before[i]!))]));

  const askCoffees = (name: string) => ask(name, coffees('analytics', '0.1'));
  const challenge = async (by: 'roastery' | 'stranger', task: string, ...args: readonly string[]): Promise<string> => {
    const { group, as } = system;
    const words = [
      'challenge',
      `task/${task}`,
      '-n',
      'roastery',
      '--reason',
      'It looks wrong.',
      '--keys',
      group.keys(`submitter-${by}`),
    ];
    const { code, stdout, stderr } = await group.symphonyAs(as[by], ...words, ...args);
    expect(code, stderr).toBe(0);
    return stdout;
  };
  const invalid = async (task: string) => {
    const { status } = await followToEnd(system, task, PATIENCE_MS);
    expect(status).toMatchObject({
      state: 'rejected',
      reason: 'ChallengeConfirmed',
      fee: { charged: '0', locked: '0' },
      result: { invalid: true },
    });
    return status!;
  };
  const untilListed = (line: RegExp) => {
    const list = () => system.kubectl('get', 'challenges', '-n', 'roastery');
    return until(`a challenge like ${line}`, PATIENCE_MS, async () => line.exec(await list()) ?? undefined, list);
  };

  beforeAll(async () => {
    const { group, cluster, kubectl } = system;
    const [sidecar, vault] = await lyingImages(group.genesis.policy.enclave.measurements[0]!);
    await cluster.load([sidecar, vault]);
    await configure({ images: { sidecar: sidecar.ref, vault: vault.ref }, values: COLD });
    const turn = async (name: Enterprise): Promise<void> => {
      const shown = 'jsonpath={.spec.containers[0].image} {.status.containerStatuses[0].ready}';
      await until(`the Vault of ${name} to run the lying image`, PATIENCE_MS, async () => {
        const { stdout } = await kubectl.attempt('get', 'pod', '-n', name, 'vault-shoppers-0', '-o', shown);
        return stdout === `${vault.ref} true` || undefined;
      });
    };
    await Promise.all(enterprises.map(turn));
  });

  let aggregator: Enterprise;
  test('H3: an aggregator that swaps a part fails its proof', async () => {
    const before = await bonded();
    await askCoffees('swap-quietly');
    expect(await challenge('roastery', 'swap-quietly', '--target', 'aggregation', '--disclose')).toMatch(
      /^confirmed +The result is not the sum/m,
    );
    const status = await invalid('swap-quietly');
    aggregator = enterprises.find((name) => system.group.addressOf(`enterprise-${name}`) === status.aggregator)!;
    expect(await lostSince(before)).toEqual({ alder: 0, birch: 0, cedar: 0, [aggregator]: 30 });
  });

  test('H3, H4, H5: a slice that lies by one and a Vault that withholds its inputs pay the challenger; an honest slice costs the bond', async () => {
    const [liar, withholder] = enterprises.filter((name) => name !== aggregator) as [Enterprise, Enterprise];
    const before = await bonded();
    const stranger = await account('submitter-stranger');
    const lied = `lie-by-${liar}`;
    const withheld = `withheld-by-${withholder}`;
    const ofSlice = (task: string, name: Enterprise) => challenge('stranger', task, '--vault', `${name}/shoppers`);
    await askCoffees(lied);
    const [founded, unfounded] = await Promise.all([ofSlice(lied, liar), ofSlice(lied, withholder)]);
    expect(founded).toContain(`The replay of ${liar}/shoppers gives another output`);
    expect(unfounded).toMatch(/^not_confirmed .* byte for byte/m);
    await askCoffees(withheld);
    expect(await ofSlice(withheld, withholder)).toContain(`did not get the committed inputs of ${withholder}/shoppers`);
    const [, { status }] = await Promise.all([invalid(lied), followToEnd(system, withheld, PATIENCE_MS)]);
    expect(status).toMatchObject({
      state: 'completed',
      message: expect.stringContaining('did not answer a challenge'),
    });
    expect(Number(status!.fee!.charged) / Number(status!.fee!.quoted)).toSatisfy(
      (part: number) => part > 0.7 && part < 0.85,
    );
    const [, bond] = await untilListed(new RegExp(`${lied} .*ReplayMatches +([\\d.]+) +taken`));
    expect(await lostSince(before)).toEqual({ [aggregator]: 0, [liar]: 30, [withholder]: 1 });
    const taken = (await bonded()).reduce((sum, now, i) => sum + before[i]! - now, 0);
    const { claimable, escrow } = await account('submitter-stranger');
    expect(Number(claimable) - Number(stranger.claimable)).toBeCloseTo(taken / 5);
    expect(Number(stranger.escrow) - Number(escrow)).toBeCloseTo(Number(bond));
  });

  test('T3, G3: evidence of another sum opens a challenge by itself, and the repeat climbs', async () => {
    const before = await bonded();
    await askCoffees('swap-openly');
    await untilListed(/offence-\d+ +swap-openly +aggregation +True +penalty_recorded +EvidenceContradicts/);
    expect(Object.values(await lostSince(before)).filter(Boolean)).toEqual([30]);
  });
});
