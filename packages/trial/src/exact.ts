/**
 * Computes a Task's numbers on this machine, with each person's contribution bounded and no noise
 * yet. An executor runs the plan on each Vault's records. In a join across Vaults, the joiner then
 * matches their people.
 */
import { hash } from 'node:crypto';
import { outputLength, planOfVault, sqlOf, type Plan } from '@scs/protocol/plan';
import { ScsError } from '@scs/client/core';
import { addNumbers, joinInProcess, joinPlanOf } from '@scs/enclave-sidecar';
import type { ExecutorOutcome } from '@scs/executor';
import type { LocalTask } from './resolve.ts';

export const zerosOf = (plan: Plan): bigint[] => Array.from({ length: outputLength(plan) }, () => 0n);

/** Throws the executor's fault as an ScsError. */
export const valueOf = <T>(outcome: ExecutorOutcome<T>, vault: string): T => {
  if (outcome.ok) return outcome.value;
  throw new ScsError(outcome.fault.code, `${vault}: ${outcome.fault.message}`);
};

export interface VaultResult {
  readonly vault: string;
  readonly domain: string;
  readonly cells: readonly bigint[];
  /** The rows that the Vault sends to a joiner. No contribution bound changes them. */
  readonly rows: readonly Uint8Array[];
}

/** Reads each Vault's records. Throws ScsError. */
export const vaultResults = async (
  { plan, vaults }: LocalTask,
  parameters?: readonly number[],
): Promise<VaultResult[]> => {
  const results: VaultResult[] = [];
  for (const { vault, domain, snapshot } of vaults) {
    const result = snapshot && valueOf(await snapshot.run(planOfVault(plan, vault), parameters), vault);
    results.push({
      vault,
      domain,
      cells: result?.cells ?? zerosOf(plan),
      rows: [result?.features ?? new Uint8Array()],
    });
  }
  return results;
};

/** Returns the sum over all Vaults, or the joiner's totals. */
export const addedUp = async (plan: Plan, results: readonly VaultResult[]): Promise<readonly bigint[]> => {
  const sums = addNumbers(results.map(({ cells }) => cells));
  const joined = plan.kind === 'join' ? await joinInProcess(joinPlanOf(plan), results) : [];
  // The joiner's totals replace the start of the output. The rest stays the sum over the Vaults.
  return [...joined, ...sums.slice(joined.length)];
};

/** Throws ScsError. */
export const exactNumbers = async (task: LocalTask, parameters?: readonly number[]): Promise<readonly bigint[]> =>
  addedUp(task.plan, await vaultResults(task, parameters));

/** Equal for two Tasks with the same exact numbers. The weights of sums only divide the budget. */
export const exactKey = ({ plan, vaults }: LocalTask): string =>
  hash(
    'sha256',
    JSON.stringify([sqlOf(plan), vaults.map(({ vault }) => vault)], (key, value: unknown) =>
      key === 'weight' ? undefined : value,
    ),
  );
