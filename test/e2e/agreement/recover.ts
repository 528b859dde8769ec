/** The runbook "Recovery by offline keys" (docs/operate/recovery.md), step by step. */
import { join } from 'node:path';
import { chainOf } from '@scs/protocol/governance';
import { advanceTime } from '../../../contracts/devnet/testing/devnet.ts';
import type { DemoGroup } from '../../../tools/demo/group.ts';
import type { DemoScenario } from '../../../tools/demo/scenario.ts';
import { SYSTEM, waitForPod } from '../../../tools/demo/system.ts';
import { upgradeChart } from './chart.ts';
import { indexes, type MastersUnderTest } from './masters.ts';

interface RecoverySetup {
  readonly scenario: DemoScenario;
  readonly masters: MastersUnderTest;
  /** Image that the masters run. */
  readonly image: string;
}

/**
 * Resolves with the group of the next genesis file. The caller upgrades the enterprises' charts.
 */
export const recover = async ({ scenario, masters, image }: RecoverySetup): Promise<DemoGroup> => {
  const { group, chainUrl } = scenario;
  const file = (name: string): string => join(group.folder, name);
  const chain = ['--chain-url', `${chainUrl}/v1`];
  const publisher = ['--keys', group.keys('publisher')];
  const { rows } = await masters.table();
  const furthest = rows.toSorted((a, b) => b.height - a.height)[0]!;
  // A lone master decides nothing, so its log keeps the last block.
  const others = indexes.filter((i) => i !== furthest.index);
  await Promise.all(others.map((i) => masters.scale(i, 0)));
  await Promise.all(others.map((i) => masters.gone(i)));
  await masters.saveLog(furthest.index, file('log'));
  await masters.scale(furthest.index, 0);
  await group.symphony('masters', 'recover', 'claim', '--log', file('log'), '--out', file('recovery.json'), ...chain);
  for (const key of ['recovery-0', 'recovery-2'])
    await group.symphony('masters', 'recover', 'sign', '-f', file('recovery.json'), '--keys', group.keys(key), '--yes');
  await group.symphony('masters', 'recover', 'open', '-f', file('recovery.json'), ...publisher, ...chain);
  await advanceTime(chainUrl, 3 * Number(chainOf(group.genesis).escrowDelaySeconds));
  await group.symphony('masters', 'recover', 'complete', ...publisher, ...chain);
  const second = ['--second-url', `${chainUrl.replace('127.0.0.1', 'localhost')}/v1`];
  await group.symphony(
    'masters',
    'recover',
    'finish',
    '-f',
    file('recovery.json'),
    '--out',
    file('genesis-2.bin'),
    ...second,
    ...chain,
  );
  const next = group.withGenesis(file('genesis-2.bin'));
  await upgradeChart(scenario, next, image);
  for (const i of indexes) await waitForPod(scenario.kubectl, SYSTEM, masters.podOf(i));
  return next;
};
