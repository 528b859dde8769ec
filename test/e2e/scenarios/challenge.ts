import { beforeAll, expect, test } from 'vitest';
import { followToEnd } from '../../../tools/demo/scenario.ts';
import { until } from '../../../tools/demo/system.ts';
import { scenario } from '../installation/scenario.ts';
import { configure, onChain, PATIENCE_MS, system } from '../installation/system.ts';
import { ask, coffees } from '../installation/tasks.ts';

const TASK = 'doubted';

const escrowOfStranger = async (): Promise<number> =>
  Number((JSON.parse(await onChain('submitter-stranger', 'account', '-o', 'json')) as { escrow: string }).escrow);

/** lying-enclaves.ts has the challenges that are confirmed. */
export const challenge = scenario('an honest slice is challenged', () => {
  beforeAll(() => configure({}));

  test('H3, H5: a new pod replays it byte for byte, and the chain takes the bond', async () => {
    const { group, kubectl, as } = system;
    const before = await escrowOfStranger();
    await ask(TASK, coffees('analytics', '0.1'));
    const terms = [
      '--vault',
      'birch/shoppers',
      '--reason',
      'It looks wrong.',
      '--keys',
      group.keys('submitter-stranger'),
    ];
    const { stdout, stderr } = await group.symphonyAs(
      as.stranger,
      'challenge',
      `task/${TASK}`,
      '-n',
      'roastery',
      ...terms,
    );
    expect(stdout, stderr).toMatch(/^not_confirmed .* byte for byte/m);

    const list = () => kubectl('get', 'challenges', '-n', 'roastery');
    const taken = async () => /ReplayMatches +([\d.]+) +taken/.exec(await list())?.[1];
    const bond = await until('the bond to be taken', PATIENCE_MS, taken, list);
    expect(before - (await escrowOfStranger())).toBeCloseTo(Number(bond));
    expect((await followToEnd(system, TASK, PATIENCE_MS)).status?.state).toBe('completed');
  });
});
