/**
 * The runbook "Replacing a master" (docs/operate/recovery.md), step by step, in the cluster where
 * the old one ran.
 */
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { publicFile, type DemoGroup } from '../../../tools/demo/group.ts';
import type { DemoScenario } from '../../../tools/demo/scenario.ts';
import { enterprises } from '../../../tools/demo/data.ts';
import { faucet, installEnterprise, SYSTEM } from '../../../tools/demo/system.ts';
import { approve, publicPorts } from '../governance.ts';
import { upgradeChart } from './chart.ts';
import { indexes, type MastersUnderTest } from './masters.ts';

const MINUTES = 60_000;
interface ReplacementSetup {
  readonly scenario: DemoScenario;
  readonly masters: MastersUnderTest;
  /** The seat whose key is replaced. */
  readonly seat: number;
  /** Image that the masters run. */
  readonly image: string;
}

/**
 * Steps 1 to 5: the other two approve, the epoch ends, and the masters hand over. Resolves with the
 * group of the next genesis file.
 */
export const handOver = async ({ scenario, masters, seat }: ReplacementSetup): Promise<DemoGroup> => {
  const { group, chainUrl } = scenario;
  const [approver, other] = indexes.filter((i) => i !== seat) as [number, number];
  const file = (name: string) => join(group.folder, name);
  const way = new AbortController();
  try {
    const reached = ['--keys', group.keys(`master-${approver}`), '--masters', await publicPorts(scenario, way.signal)];
    await rm(file('new'), { recursive: true, force: true });
    await mkdir(file('new'), { mode: 0o700 });
    await group.symphony(
      'keygen',
      'master',
      `${seat}`,
      '--out',
      file('new'),
      '--simulated-root',
      group.keys('simulated-root'),
    );
    const statement = await group.symphony(
      'masters',
      'replace',
      'propose',
      '--master',
      `${seat}`,
      '--keys',
      newKeys(group, seat),
    );
    await writeFile(file('replace.json'), statement);
    await approve(scenario, file('replace.json'), [approver, other]);
    await group.symphony('masters', 'decide', '-f', file('replace.json'), ...reached);
    await faucet(chainUrl, publicFile(newKeys(group, seat)).gasAddress!);
    await masters.untilShown(
      'the generation to be over',
      ({ rows }) =>
        rows.every(({ index, condition }) => condition === (index === seat ? 'MasterReplaced' : 'GenerationOver')) ||
        undefined,
      10 * MINUTES,
    );
    await group.symphony('masters', 'replace', 'finish', ...reached, '--out', file('genesis-1.bin'));
    return group.withGenesis(file('genesis-1.bin'));
  } finally {
    way.abort();
  }
};
const newKeys = (group: DemoGroup, seat: number): string => join(group.folder, 'new', `master-${seat}`);

/**
 * Steps 6 and 7: an empty volume and the new Secrets for the seat, then the chart with the next
 * genesis file.
 */
export const upgradeMasters = async (
  { scenario, masters, seat, image }: ReplacementSetup,
  next: DemoGroup,
): Promise<void> => {
  await scenario.kubectl('delete', 'pvc', '-n', SYSTEM, `data-scs-master-${seat}-0`, '--wait=false');
  await scenario.kubectl.applyText(await next.symphony('keygen', 'secrets', newKeys(next, seat), '-n', SYSTEM));
  await upgradeChart(scenario, next, image);
  await masters.restart(indexes);
};
/** The end of step 7. */
export const upgradeEnterprises = async ({ kubeconfig, images }: DemoScenario, next: DemoGroup): Promise<void> => {
  for (const enterprise of enterprises) await installEnterprise(kubeconfig, next, images, enterprise);
};
