/** Gives a record of release 8 or 9 today's form, as it is read. A newer record stays as it is. */
import * as z from 'zod';
import { parseEpsilon, rhoOfEpsilon } from '@scs/protocol/core';

/** Release 9 gave up after so many retries. */
const MAX_RETRIES = 10;

const OldSpending = z.looseObject({ epsilon: z.string(), microRho: z.number().optional() });
type OldSpending = z.infer<typeof OldSpending>;

const OldStep = OldSpending.extend({
  budget: z.unknown().optional(),
  failure: z.looseObject({ isPassing: z.boolean(), mayPass: z.boolean().optional(), atMs: z.number() }).optional(),
});
type OldStep = z.infer<typeof OldStep>;

/** It has the fields that need an upgrade, and passes the others through. */
const OldRecord = z.looseObject({
  generation: z.int().optional(),
  retries: z.int().optional(),
  steps: z.array(OldStep),
  retried: z.array(OldStep).optional(),
  superseded: z.array(OldStep).optional(),
  ledger: z.array(OldSpending).optional(),
});

/** Release 8 recorded only the epsilon. */
const withCharge = <T extends OldSpending>(spending: T): T => ({
  ...spending,
  microRho: spending.microRho ?? Number(rhoOfEpsilon(parseEpsilon(spending.epsilon))),
});

/** A Task that stalled under its release must not start to spend because of the upgrade. */
const withRetryRule = (step: OldStep, retries: number): OldStep => {
  const { failure, budget } = step;
  if (!failure) return step;
  if (budget)
    return {
      ...step,
      failure: { ...failure, mayPass: failure.mayPass ?? (failure.isPassing && retries < MAX_RETRIES) },
    };
  // Release 8 recorded no budget, and told its users that a rejection is final unless they edit.
  const isRenewed = failure.mayPass === true && failure.atMs === 0;
  return { ...step, failure: { ...failure, mayPass: isRenewed, needsEdit: true } };
};

/** Throws ZodError if `stored` is no record of any release. */
export const upgradeRecord = (stored: unknown): unknown => {
  const { generation = 1, retries = 0, steps, retried, superseded, ledger, ...record } = OldRecord.parse(stored);
  const upgradeStep = (step: OldStep): OldStep => withRetryRule(withCharge(step), retries);
  return {
    ...record,
    generation,
    steps: steps.map(upgradeStep),
    ...(retried && { retried: retried.map(upgradeStep) }),
    ...(superseded && { superseded: superseded.map(upgradeStep) }),
    ...(ledger && { ledger: ledger.map(withCharge) }),
  };
};
