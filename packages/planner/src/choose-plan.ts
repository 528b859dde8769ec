/** Chooses among the planners' plans of one question, so that an upgrade costs no second payment or approval. */

/** The caller's knowledge of a plan. By default, a plan is unpaid, fits, and needs no approval. */
interface Evidence<Plan> {
  readonly isPaid?: ((plan: Plan) => boolean | Promise<boolean>) | undefined;
  /** Whether the plan can be asked now. */
  readonly fits?: (plan: Plan) => boolean | Promise<boolean>;
  /** Zero if all owners have approved the plan, and higher the more they have left to decide. */
  readonly approvalsLacking?: (plan: Plan) => number | Promise<number>;
}

/**
 * Takes a plan that is paid for. Otherwise it takes, of those that fit, the one that lacks the fewest approvals. The
 * newest wins a tie, and the oldest is taken if none fits. `plans` begin with the newest, and are read only as needed.
 */
export const choosePlan = async <Plan>(
  plans: Iterable<Plan>,
  { isPaid, fits = () => true, approvalsLacking = () => 0 }: Evidence<Plan>,
): Promise<Plan> => {
  if (isPaid) for (const plan of plans) if (await isPaid(plan)) return plan;
  let best: { readonly plan: Plan; readonly lacking: number } | undefined;
  for (const plan of plans) {
    if (!(await fits(plan))) continue;
    const lacking = await approvalsLacking(plan);
    if (lacking === 0) return plan;
    if (!best || lacking < best.lacking) best = { plan, lacking };
  }
  return best?.plan ?? [...plans].at(-1)!;
};

/** Lists the planners' plans on demand. `planOf` returns undefined if a planner refuses the question. */
export const plansBy = <Plan>(planners: number[], planOf: (planner: number) => Plan | undefined): Iterable<Plan> => ({
  [Symbol.iterator]: () => planners.values().flatMap((planner) => [planOf(planner)].filter((one) => one !== undefined)),
});

/** Lists a report, and then its older forms. */
export const formsOf = <Plan extends { readonly older: Iterable<Plan> }>(plan: Plan): Iterable<Plan> => ({
  *[Symbol.iterator]() {
    yield plan;
    yield* plan.older;
  },
});
