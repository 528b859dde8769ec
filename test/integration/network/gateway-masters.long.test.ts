/** K2, P4: three masters behind the gateway admit every funded Task, and charge it once. */
import { expect, onTestFinished, test } from 'vitest';
import { Ledger } from '@scs/client/cluster';
import { readConfig } from '@scs/operator/internal/master/startup/config.ts';
import { orderingOnAptos } from '@scs/operator/internal/master/startup/ordering.ts';
import type { TaskObject } from '@scs/operator/internal/master/task-objects.ts';
import { formatSym, parseSym } from '@scs/protocol/core';
import { API_VERSION } from '@scs/protocol/resources';
import { isTerminal } from '@scs/protocol/rules';
import type { TaskRecord } from '@scs/protocol/task';
import { enterprises } from '@scs/protocol/testing/genesis.ts';
import { actorKey, testKey } from '@scs/protocol/testing/keys.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { startDevnet } from '../../../contracts/devnet/testing/devnet.ts';
import { CALM, Gateway, ROUGH } from '../../../contracts/devnet/testing/gateway.ts';
import { setUp } from '../../../contracts/set-up.ts';
import { FakeEnterprise } from '../masters/enterprise.ts';
import { InProcessGroup, until } from '../masters/group.ts';

const ROASTERY = actorKey('roastery');
const DEPOSIT = parseSym('20');

test(
  'a Task right after its deposit is admitted and charged once, at a bounded price',
  { timeout: 600_000 },
  async () => {
    const gasKeys = [0, 1, 2].map((i) => testKey(`gas ${i}`));
    const devnet = await startDevnet({ gas: new Map(gasKeys.map(({ address }) => [address, 10n ** 12n])) });
    onTestFinished(devnet.stop);
    const gateway = await new Gateway(devnet, Number(process.env['SCS_SEED'] ?? 1)).listen();
    onTestFinished(() => gateway[Symbol.dispose]());
    const group = await InProcessGroup.start('gateway');
    onTestFinished(() => group.stop());
    const { genesis } = group;
    await setUp({ chainUrl: gateway.url, genesis, publisherKey: testKey('publisher').seed, devnet: true });
    gateway.conditions = { ...CALM, spikes: 1 };
    for (const [i, { seed }] of gasKeys.entries())
      await group.startMaster(i, orderingOnAptos(genesis, readConfig(group.environmentOf(i, gateway.url)), seed));
    const state = () => group.masters[0]!.log.state();
    const agents = enterprises.map((name) => new FakeEnterprise(group, name));
    onTestFinished(async () => void (await Promise.all(agents.map((agent) => agent.stop()))));
    await Promise.all(agents.map((agent) => until('a registration', () => agent.register().then(() => true))));
    for (const agent of agents) agent.follow();

    // The submitter has a node of its own, which is ahead of the masters'.
    const ledger = new Ledger(`${devnet.url}/v1`, genesis);
    const escrow = async (): Promise<bigint> =>
      BigInt(String((await ledger.view('escrow::account', [ROASTERY.address]))[0]));
    const kubectl = group.clusterAs(group.plane.user('roastery', ['system:masters']), 'kubectl');
    const run = async (name: string, maxFee: bigint): Promise<TaskRecord> => {
      const expiry = new Date(Date.now() + 3_600_000).toISOString();
      const { spec } = aTask()
        .asking()
        .named(name)
        .epsilon('0.01')
        .maxFee(formatSym(maxFee))
        .expiring(expiry)
        .signed(genesis);
      const object: TaskObject & { apiVersion: string; kind: string } = {
        apiVersion: API_VERSION,
        kind: 'Task',
        metadata: { name, namespace: 'roastery' },
        spec,
      };
      const { metadata } = await kubectl.create(object);
      const ended = (): TaskRecord | undefined => {
        const task = state().get('task', metadata.uid!);
        return task && isTerminal(task.state) ? task : undefined;
      };
      return until(`the end of ${name}`, ended, 240_000);
    };

    for (const [i, conditions] of [{ ...CALM, lagsMs: [1_500] }, ROUGH, ROUGH].entries()) {
      gateway.conditions = conditions;
      await ledger.call(ROASTERY.seed, { name: 'escrow::deposit', args: [DEPOSIT] });
      const funds = await escrow();
      const task = await run(`funded-${i}`, funds);
      expect.soft(task.rejection?.code ?? task.state, task.name).toBe('completed');
      expect.soft(funds - (await escrow())).toBe(task.charge ?? 0n);
    }
    expect((await run('unfunded', (await escrow()) + 1n)).rejection?.code).toBe('EscrowInsufficient');

    const prices = devnet.chain.store
      .transactions(1, 10_000)
      .map(({ record }) => Number(JSON.parse(record).gas_unit_price));
    expect(Math.max(...prices), 'the highest gas price').toBe(1_000);
    expect(gateway.played.size).toBeGreaterThan(3);
  },
);
