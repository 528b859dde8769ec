/**
 * GROUP BY vault takes a step for each Vault. The run's last step names the earlier ones that hold parts of its answer,
 * and the answer stands only while all of them do.
 */
import { chargesOf, holdsPart, microRhoOf, sitesIn, type Quote } from '@scs/client/sql';
import type { TaskProof } from '@scs/client/tasks';
import type { Task } from '@scs/protocol/resources';
import type { Coverage } from '@scs/protocol/task';
import type { QuestionRecord, Step } from '../records.ts';
import { epsilonAt, microRhoAt } from '../spending/ledger.ts';

/** The Vaults that a step asks in place of those of its question. */
export const onlyOf = ({ spec }: Task, { quoteContext: { vaults } }: Quote): string[] | undefined => {
  const names = spec.coordination.vaults?.names;
  return names && vaults.some(({ vault }) => !names.includes(vault)) ? names : undefined;
};

type Charged = Pick<Step, 'only' | 'epsilon'>;

const mostInOneVault = (steps: readonly Charged[], least = 0): number =>
  microRhoOf(steps.flatMap(({ only, epsilon }) => chargesOf(only, Math.max(least, microRhoAt(epsilon)))));

/** The epsilon of all steps together, in the Vault that pays most. */
export const epsilonOf = (steps: readonly Charged[]): string => epsilonAt(mostInOneVault(steps));

/** The charge that a step adds in the Vault that pays most. The charges of a run then add up to that Vault's. */
export const addedMicroRho = (earlier: readonly Charged[], step: Charged, leastCharge: number): number =>
  mostInOneVault([...earlier, step], leastCharge) - mostInOneVault(earlier, leastCharge);

/** The Vaults whose own step has failed in this run. */
export const lostIn = ({ retried = [] }: QuestionRecord): Coverage['missing'] =>
  retried.flatMap(({ only = [], failure }) => only.map((vault) => ({ vault, reason: failure?.reason ?? 'NoAnswer' })));

/** Undefined unless the last Task holds only a part. `proofs` are those of the question's steps. */
export const partsBefore = (
  last: Task,
  { steps }: QuestionRecord,
  proofs: readonly TaskProof[],
  { quoteContext }: Quote,
): Step['parts'] => {
  if (!holdsPart(last)) return undefined;
  const { asked, missing } = sitesIn(quoteContext);
  const earlier = steps.filter((_, i) => holdsPart(proofs[i]!.task));
  return {
    earlier: earlier.map(({ name, signature }) => ({ name, signature })),
    answered: asked.length,
    missing: [...missing],
  };
};

/** All Tasks that hold the step's answer, with its own last. */
export const holdersOf = (step: Step): Step[] => [
  ...(step.parts?.earlier ?? step.addsTo ?? []).map((part) => ({
    ...step,
    ...part,
    parts: undefined,
    addsTo: undefined,
  })),
  step,
];
