/** Predicts a question's price and noise, and how often the budget allows it. */
import { textsOf } from '@scs/protocol/core';
import { domainsRead } from '@scs/protocol/plan';
import type { TaskSpec } from '@scs/protocol/resources';
import { availabilityOf, quorumOfAll, vaultsByGenesis, withQuorum } from '@scs/client/tasks';
import { vaultRequirementsOf, budgetFrom, resolveTask, withAvailability, type ResolvedTask } from '@scs/client/submit';
import type { BudgetView, QuestionEstimate } from '../api.ts';
import { returnOf } from '../budget-view.ts';
import { lossView, priceText } from '../cost-view.ts';
import type { ConsoleGroupView } from '../in-force.ts';

const noiseOf = ({ expected, forecast }: ResolvedTask): QuestionEstimate['noise'] => {
  if (!forecast) return expected.errors;
  const figure = `${forecast.subjectsNeeded.toLocaleString('en-US')} subjects`;
  return [{ figure, meaning: 'are needed for a model close to one without noise' }];
};

/** Says which Vaults accept a task and which would be asked. Undefined if no Vault is known. */
type Availability = ReturnType<typeof availabilityOf>;

/** Prices the task by the sizes of the Vaults that it would ask, if enough of them are known. */
const resolveForVaults = (
  spec: TaskSpec,
  { genesis }: ConsoleGroupView,
  vaults: Availability,
  quorum: number,
): ResolvedTask => {
  if (!vaults) return resolveTask(spec, genesis, undefined);
  const sizeBands = vaults.asked.length >= quorum ? vaults.asked.map(({ sizeBand }) => sizeBand) : undefined;
  return withAvailability(resolveTask(spec, genesis, sizeBands), vaults, quorum);
};

const budgetViewOf = (
  { tasks, vaults, actorShare }: ReturnType<typeof budgetFrom>,
  group: ConsoleGroupView,
): BudgetView => ({
  tasks: Number(tasks),
  vaults: vaults.map(({ vault, left }) => ({ vault, left: Number(left), limit: Number(actorShare) })),
  returnsAt: returnOf(group),
});

/**
 * Estimates a question. With `asksAll`, the quorum is the number of Vaults that accept the task.
 * Throws ScsError with the masters' message.
 */
export const estimateQuestion = (written: TaskSpec, asksAll: boolean, group: ConsoleGroupView): QuestionEstimate => {
  const { genesis, domains } = group;
  // The task is resolved twice: its plan says which Vaults can answer, and they decide its price.
  const planned = resolveTask(written, genesis, undefined);
  const domainStatuses = domainsRead(planned.plan).map(
    (name) => domains.find((domain) => domain.spec.name === name)?.status ?? {},
  );
  // Each table that the task reads publishes its Vaults (`places`) and the budget that each of them
  // has spent (`odometers`).
  const odometers = domainStatuses.map((status) => status.odometers ?? []);
  const places = domainStatuses.map((status) => status.places ?? []);
  const vaults = availabilityOf(
    vaultRequirementsOf(written, planned.plan),
    places,
    budgetFrom(odometers, written, planned),
  );

  // The quorum is the number of Vaults that must answer. If no Vault is known, their number is
  // guessed from the enterprises in the genesis, the group's founding file.
  const fullQuorum = vaults ? quorumOfAll(vaults) : vaultsByGenesis(genesis, written);
  const quorum = asksAll ? fullQuorum : written.coordination.quorum;
  const spec = withQuorum(written, quorum);
  const budgetLeft = budgetFrom(odometers, spec, planned, vaults);
  const resolved = resolveForVaults(spec, group, vaults, quorum);
  const budget = budgetViewOf(budgetLeft, group);
  return {
    quotes: resolved.quotes.map(({ amount, over }) => ({ amount: priceText(amount), over })),
    noise: noiseOf(resolved),
    privacyLoss: lossView(resolved.expected.privacyLoss, resolved.expected.vaults),
    quorum,
    suppressedBelow: resolved.suppression.below,
    warnings: textsOf(resolved.warnings),
    budget: group.problem ? { problem: group.problem } : { value: budget },
  };
};
