/** Measures how often masters call their chain nodes, which a hosted node's plan must allow. */
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { chainOf, genesisDigest } from '@scs/protocol/governance';
import { initialState } from '@scs/protocol/rules';
import { testKey } from '@scs/protocol/testing/keys.ts';
import { aptosChain } from '@scs/operator/internal/master/settlement/testing/aptos-chain.ts';
import { economyQueryOf } from '@scs/operator/internal/master/settlement/economy-reading.ts';
import { idleGroup } from '@scs/operator/internal/master/settlement/testing/idle-group.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { sleep } from '@scs/runtime';
import { fakeClock } from '@scs/runtime/testing/fake-clock.ts';
import { bareAnchors, registerOf, withGroup } from './agreement.ts';
import { digits } from './figures.ts';
import type { BenchReport } from './report.ts';

const HOUR = 3_600_000;
/** The idle stretch ends before the hourly reading, which is counted apart. */
const IDLE_MS = HOUR - 60_000;

/** Counts the HTTP requests that this process starts during `work`. */
const callsOf = async (work: () => Promise<unknown>): Promise<number> => {
  let count = 0;
  const counted = (): void => void (count += 1);
  subscribe('http.client.request.start', counted);
  await work().finally(() => unsubscribe('http.client.request.start', counted));
  return count;
};

export const calls = (blocks: number, idleMs: number): Promise<BenchReport> =>
  withGroup(async ({ devnet, genesis, start }) => {
    // The difference of two runs leaves out the publication of their register.
    const bare =
      (await callsOf(() => bareAnchors(devnet, genesis, blocks + 1))) -
      (await callsOf(() => bareAnchors(devnet, genesis, 1, 'short')));
    const chain = aptosChain({
      ...chainOf(genesis),
      url: `${devnet.url}/v1`,
      genesis: genesisDigest(genesis),
      gasKey: testKey('reader').seed,
    });
    const accounts = genesis.actors.map(({ address }) => address);
    const point = await chain.observe(accounts);
    const escrows = await callsOf(() => chain.observe(accounts));
    const economy = await callsOf(() => chain.economy(economyQueryOf(genesis, initialState(genesis)), point));
    const clock = fakeClock(Date.now());
    const register = await registerOf(devnet, genesis, 'reader');
    const group = idleGroup({ world: new World(genesis), chain, register, clock, isIdle: () => true });
    await group.pass(10_000);
    const hour = ((await callsOf(() => group.pass(IDLE_MS))) * HOUR) / IDLE_MS;
    await group.stop();
    const check = await callsOf(() => chain.observe(accounts, point));
    const { decide } = await start();
    const busy = await callsOf(async () => {
      for (let i = 0; i < blocks; i += 1) await decide(`block ${i}`);
    });
    // Masters poll more often for a while after a block.
    await sleep(3_000);
    const idle = await callsOf(() => sleep(idleMs));
    const rows = Object.entries({
      'a bare transaction, sent and awaited': bare / blocks,
      'a block, all three masters together': busy / blocks,
      'a minute of watching the register between blocks, each master': (idle / 3) * (60_000 / idleMs),
      'a reading of the escrows': escrows,
      'a reading of bonds and minting': economy,
      'an idle hour, all three masters together': hour,
      'an idle month, with a decided reading each hour': 24 * 30 * (hour + busy / blocks + 3 * check),
    }).map(([what, count]) => [what, digits(count, 2)]);
    return {
      name: 'calls',
      work: [
        `HTTP requests of the masters' client to the devnet, over ${blocks} blocks one after the other and ${idleMs / 1_000} s without any, for ${accounts.length} actors. The idle hour runs the masters' own loops on a clock that races. The month leaves out the ends of epochs.`,
      ],
      tables: [{ head: ['for', 'requests'], rows }],
    };
  });
