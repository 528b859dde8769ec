/**
 * Injects seeded faults: crashes, lost disks, partitions, lagging or unreachable chain nodes, false
 * commands and, in every third run, a lying master. Then it heals everything and throws unless the
 * group makes progress.
 */
import { aChainlessGenesis } from '@scs/protocol/testing/pilot.ts';
import { newGroup, SimulatedMasters } from './simulated-masters.ts';
import { appliedIn, toyCommand } from './toy-rules.ts';

const STEPS = 1_500;
const STEPS_TO_HEAL = 60_000;

/** `frail` may lose its disk. That counts as the one tolerated fault, so the run has no liar. */
const faultsOf = (group: SimulatedMasters, seed: number, frail: number | undefined): readonly (() => void)[] => {
  const { random, nodes, chain, network } = group;
  const any = (): number => Math.floor(random() * 3);
  return [
    () => group.crash(any()),
    () => group.crashAtWrite(any(), 1 + Math.floor(random() * 4)),
    () => group.start(any()),
    () => group.start(any()),
    () => group.start(any()),
    () => void (frail !== undefined && group.loseDisk(frail)),
    () => network.cut(any(), any()),
    () => network.heal(),
    () => void (nodes[any()]!.lag = Math.floor(random() * 3)),
    () => void (nodes[any()]!.away = random() < 0.5),
    () => void (chain.away = random() < 0.3),
    () => void (chain.slowMs = 60 + random() * 3_000),
    () => {
      const silent = any();
      const waits = any();
      group.isSilent = (master, caller) => master === silent && caller === waits;
    },
    () => void group.log(any())?.propose(toyCommand(`lie ${seed} ${random()}`)),
  ];
};

export interface FaultSimulationResult {
  readonly height: bigint;
  /** The number of decided commands among those submitted during the faults. */
  readonly decided: number;
}
export const runFaultSimulation = async (
  seed: number,
  register: 'chain' | 'cluster' = 'chain',
): Promise<FaultSimulationResult> => {
  const liar = seed % 3 === 0 ? Math.floor(seed / 3) % 3 : undefined;
  const group = new SimulatedMasters(seed, liar, register === 'cluster' ? newGroup(aChainlessGenesis()) : undefined);
  try {
    const honest = [0, 1, 2].filter((i) => i !== liar);
    for (const master of [0, 1, 2]) group.start(master);
    const faults = faultsOf(group, seed, liar === undefined ? seed % 3 : undefined);
    let asked = 0;
    for (let i = 0; i < STEPS; i += 1) {
      if (group.random() < 0.02) faults[Math.floor(group.random() * faults.length)]!();
      if (group.random() < 0.01)
        void group.log(honest[i % honest.length]!)?.propose(toyCommand(`wish ${(asked += 1)}`));
      await group.step(0.05);
    }
    group.heal();
    for (const master of [0, 1, 2]) group.start(master);
    const [first = 0] = honest;
    let done = false;
    const last = async (): Promise<void> => {
      for (let i = 0; !done; i += 1) done = (await group.log(first)!.propose(toyCommand(`last ${i}`))).ok;
    };
    void last();
    const isWhole = (): boolean => done && honest.every((master) => group.heights[master] === group.heights[first]);
    for (let i = 0; i < STEPS_TO_HEAL && !isWhole(); i += 1) await group.step(0);
    const names = appliedIn(group.log(first)!.state()).map(({ name }) => name);
    const lies = names.filter((name) => name.startsWith('lie'));
    if (group.conflicts.length > 0)
      throw new Error(`seed ${seed}: two blocks at one height: ${group.conflicts.join('; ')}`);
    if (lies.length > 0) throw new Error(`seed ${seed}: decided what is not so: ${lies.join(', ')}`);
    if (!isWhole())
      throw new Error(
        `seed ${seed}: it does not go on: heights ${group.heights.join(', ')}, ${group.log(first)!.condition()?.message ?? 'no condition'}`,
      );
    return { height: group.heights[first]!, decided: names.filter((name) => name.startsWith('wish')).length };
  } finally {
    group.close();
  }
};
