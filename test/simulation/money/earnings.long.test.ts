/**
 * Leads 200 people through seeded histories (K4, K6, C4, B8). Five share a Vault, which is restored
 * now and then, and retires at the end. `person.ts` judges each history.
 */
import * as fc from 'fast-check';
import { expect, onTestFinished, test, vi } from 'vitest';
import { deregister } from '@scs/operator/internal/agent/vaults/deleted-vaults.ts';
import { MemoryCluster } from '@scs/operator/internal/kube/testing/memory-cluster.ts';
import { parseDividendProofs } from '@scs/protocol/economy';
import { GENESIS_TIME } from '@scs/protocol/testing/genesis.ts';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { showProofs } from '@scs/vault/internal/admin/payouts.ts';
import { payoutsReport } from '@scs/vault/internal/dividends/payouts-report.ts';
import { aPayingVault, type PayingVault } from '@scs/vault/testing/a-paying-vault.ts';
import { Chain } from './chain.ts';
import { Person } from './person.ts';

const DAY_MS = 86_400_000;
const NAMES = ['ann', 'ben', 'cem', 'dora', 'eli'];
const FIRST_SEED = 40 * Number(process.env['SCS_SEED'] ?? 0);
const SEEDS = Array.from({ length: 40 }, (_, i) => FIRST_SEED + i);

const exactly = <T>(length: number, item: fc.Arbitrary<T>) => fc.array(item, { minLength: length, maxLength: length });
const deed = fc.constantFrom(
  'upload',
  'makeWallet',
  'moveToNewPhone',
  'losePhone',
  'beIntruded',
  'beIntruded',
  'cancelIntrusion',
  'cancelIntrusion',
  'erase',
  'collect',
);
const round = fc.record({
  deeds: exactly(NAMES.length, exactly(2, deed)),
  isNodeBusy: fc.boolean(),
  volume: fc.constantFrom('stays', 'stays', 'backUp', 'restore', 'restore'),
  days: fc.constantFrom(0, 1, 3, 6),
});
const history = fc.record({ payoutEpochs: fc.constantFrom(0, 2, 100, 2184), rounds: exactly(5, round) });

const passDays = async (vault: PayingVault, days: number): Promise<void> => {
  vault.world.advance(days * DAY_MS + 1);
  vi.setSystemTime(vault.world.time);
  await vault.dividends.runOnce();
};

/** Plays the agent and the owner, and returns the saved proofs. */
const retire = async (vault: PayingVault): Promise<string[]> => {
  const agent = {
    ...vault,
    cluster: new MemoryCluster(),
    config: { namespace: 'alder' },
    enterprise: actorKey('alder'),
  };
  vault.manifest.retired = true;
  for (let steps = 0; ; steps++) {
    const { retirement } = await payoutsReport(vault);
    if (retirement === 'done') break;
    expect(steps, `retiring stays at ${retirement}`).toBeLessThan(8);
    if (retirement === 'leaving') await deregister(agent, 'shoppers', new AbortController().signal);
    await vault.receipts.poll();
    await passDays(vault, 2);
  }
  const lines: string[] = [];
  await showProofs(vault.store, vault.dividends, '', (line) => void lines.push(line));
  return lines;
};

test.each(SEEDS)(
  'K6: what each of five people earned can be collected, seed %i',
  { timeout: 300_000 },
  async (seed) => {
    vi.useFakeTimers({ toFake: ['Date'], now: GENESIS_TIME });
    onTestFinished(() => void vi.useRealTimers());
    const { payoutEpochs, rounds } = (await fc.sample(fc.noBias(history), { seed, numRuns: 1 }))[0]!;
    const vault = await aPayingVault({ payoutEpochs });
    using chain = new Chain(vault.world);
    const people = NAMES.map((name) => new Person(name, vault, chain));
    const allLook = async (mayHaveEarned: boolean) => {
      for (const person of people) await person.look(mayHaveEarned);
    };
    // The first comes by an app that asks for no wallet.
    for (const person of people.slice(1)) await person.makeWallet();
    for (const person of people) await person.upload();

    for (const current of rounds) {
      const { deeds, isNodeBusy, volume, days } = current;
      chain.isBusy = isNodeBusy;
      for (const [i, person] of people.entries()) {
        for (const one of deeds[i]!) {
          vi.advanceTimersByTime(1);
          await person[one]();
        }
        if (current === rounds.at(-1)) await person.makeWallet();
      }
      if (volume !== 'stays') await vault[volume]();
      await vault.dividends.runOnce();
      await allLook(false);
      await vault.closeEpoch();
      await passDays(vault, days);
      await allLook(true);
    }

    await people[seed % people.length]!.upload();
    for (const line of await retire(vault)) chain.claim(parseDividendProofs(JSON.parse(line)));
    await allLook(true);
    expect(people.filter((person) => person.checkPaid() > 0n).length).toBeGreaterThan(0);
  },
);
