/** For tests: a join of a brand and two retailers, dispatched by the real rules. */
import type { Digest } from '@scs/protocol/core';
import type { Genesis } from '@scs/protocol/governance';
import { outputLength } from '@scs/protocol/plan';
import { encodeSqlPlan, formatDay, outputSize, unitsOf, type JoinPlan } from '@scs/protocol/sql';
import { decodeTaskResult, envelopeAad, resultBlobName, type TaskResult } from '@scs/protocol/task';
import { enterprises, vaultNames } from '@scs/protocol/testing/genesis.ts';
import { BRAND, EMAIL, joinCatalogue, resolvedJoin } from '@scs/protocol/testing/sql/sql-join.ts';
import { DOMAIN } from '@scs/protocol/testing/sql/sql.ts';
import { anOffer, registerCommand } from '@scs/protocol/testing/statements.ts';
import type { TaskBuilder } from '@scs/protocol/testing/task.ts';
import type { World } from '@scs/protocol/testing/world.ts';
import { open, unpackSealed } from '@scs/proto';
import { joinPlanOf } from '../join/side.ts';
import { TestGroup } from './group.ts';
import { rowsOf, type TestSubject } from './join-rows.ts';

export const joinedVaults = vaultNames.map((vault, i) => ({ vault, domain: i === 0 ? BRAND : DOMAIN }));

/** Has the Vaults offer matching to each other, and makes the task a join of them. */
export const joining = (plan: JoinPlan, task: TaskBuilder, world: World): TaskBuilder => {
  for (const { vault, domain } of joinedVaults) {
    const partners = vaultNames.filter((other) => other !== vault);
    const further = plan.sides.find((side) => side.domain === domain)?.tables ?? [];
    const offer = anOffer(vault, {
      revision: 1,
      domains: [domain, ...further].map((name) => ({ name, usages: ['marketing'], classes: ['query'] })),
      matching: { identifiers: [EMAIL], partners, hosts: [...enterprises] },
    });
    world.block(registerCommand(world, offer));
  }
  const join = { vaults: joinedVaults };
  return task
    .with({ query: undefined, sql: 'SELECT', sqlPlan: encodeSqlPlan(plan), join })
    .quorum(3)
    .maxFee('50');
};

export const startJoin = (plan: JoinPlan, changes: Partial<Genesis> = {}): Promise<TestGroup> =>
  TestGroup.start(
    (task, world) => joining(plan, task, world),
    (genesis) => ({ ...genesis, catalogue: joinCatalogue(), ...changes }),
  );

/** Starts the enclave of a slice or its review, whose executor hands in these subjects' rows. */
export const startSide = (
  group: TestGroup,
  plan: JoinPlan,
  member: number,
  subjects: readonly TestSubject[],
  role: 'slice' | 'review' = 'slice',
): ReturnType<TestGroup['slice']> => {
  const { vault, domain } = joinedVaults[member]!;
  group.vaults.get(vault)!.files ??= { snapshot: Uint8Array.of(1), eligible: subjects.map((_, i) => i + 1) };
  const cells = Array.from({ length: outputLength(group.world.task(group.uid).plan!) }, () => 0n);
  return group.slice(vault, { role, cells: () => cells, features: rowsOf(resolvedJoin(plan), domain, subjects) });
};

/** The submitter's result, and its sums without the noise that the Vaults have stored. */
export const openJoin = async (group: TestGroup): Promise<{ result: TaskResult; exact: (bigint | null)[] }> => {
  const { sealedResult, envelope, plan } = group.world.task(group.uid);
  const sealed = unpackSealed(group.masters.blobs.get(resultBlobName(sealedResult as Digest<'blob'>))!);
  const result = decodeTaskResult(
    await open(group.resultKey.privateKey, 'task-result', sealed, envelopeAad(envelope!)),
  );
  const noises = [...group.vaults.values()].map(({ stored }) => stored!.output.cells);
  const exact = result
    .numbers!.slice(0, outputSize(joinPlanOf(plan!)))
    .map((sum, i) => sum && noises.reduce((left, noise) => left - noise[i]!, sum));
  return { result, exact };
};

const some = (from: number, below: number, groups: TestSubject['groups']): TestSubject[] =>
  Array.from({ length: below - from }, (_, i) => ({ identifier: `person ${from + i}`, groups }));
export const bought = (from: number, below: number) => some(from, below, [{ day: formatDay(17_003), spent: '10' }]);
/** A thousand were sent the campaign. Of those, 600 bought, and 100 of them at both retailers. */
export const liftSubjects = [
  some(0, 1000, [{ arm: 'sent', contact_day: formatDay(17_000) }]),
  bought(400, 800),
  bought(700, 1200),
];

/** People, buyers and spend of the arm `sent`. The other arm is empty, and so suppressed. */
export const liftTruth = (people: number, buyers: number, spent: number): (bigint | null)[] =>
  [
    [people, '1'],
    [buyers, '1'],
    [spent, '100000'],
  ].flatMap(([number, length]) => [BigInt(number!) << BigInt(unitsOf(String(length)).shift), null]);
