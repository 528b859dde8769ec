/**
 * A join from the slices to the submitter's opened result, over real gRPC, sealing and rules. The Vaults are stand-ins,
 * and the executors hand in the given rows (docs/design/noise.md, "Auditing the privacy loss").
 */
import type { Plan } from '@scs/protocol/plan';
import type { JoinPlan } from '@scs/protocol/sql';
import { joinCatalogue } from '@scs/protocol/testing/sql/sql-join.ts';
import { TestGroup } from '@scs/enclave-sidecar/testing/group.ts';
import { joinedVaults, joining, openJoin, startSide } from '@scs/enclave-sidecar/testing/join-group.ts';
import type { TestSubject } from '@scs/enclave-sidecar/testing/join-rows.ts';
import { statedOutput } from '../stated-noise.ts';

export interface RealJoin {
  readonly plan: Plan;
  /** The numbers that the submitter reads. */
  readonly numbers: readonly (bigint | null)[];
  /** The noise that each Vault's seed gives at the stated variance. */
  readonly noises: readonly (readonly bigint[])[];
}

/** `sides` has the subjects of the brand and of two retailers. Equal seeds give equal noise. */
export const realJoin = async (
  asked: JoinPlan,
  sides: readonly (readonly TestSubject[])[],
  seed = 0,
): Promise<RealJoin> => {
  await using group = await TestGroup.start(
    (task, world) => joining(asked, task.epsilon('1').minimum(1), world),
    (genesis) => ({ ...genesis, catalogue: joinCatalogue() }),
  );
  for (const vault of group.vaults.values()) vault.snapshot = `snapshot ${seed}`;
  await Promise.all(sides.map((subjects, member) => startSide(group, asked, member, subjects)));
  const joiner = await group.aggregator();
  await joiner.ended;
  const plan = group.world.task(group.uid).plan!;
  const numbers = (await openJoin(group)).result.numbers!;
  const zeros = numbers.map(() => 0n);
  const noises = joinedVaults.map(({ vault }) =>
    statedOutput({ plan, vault, noiseSeed: group.vaults.get(vault)!.noiseSeed }, zeros),
  );
  return { plan, numbers, noises };
};
