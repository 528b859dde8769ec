/** Lets a manifest whose budget was raised add to the Tasks that it had before the edit (docs/design/signer.md). */
import type { Catalogue } from '@scs/protocol/catalogue';
import { parseEpsilon, rhoFor } from '@scs/protocol/core';
import type { Task } from '@scs/protocol/resources';
import { tablesOf } from '@scs/protocol/sql';
import { total } from '@scs/statistics/numbers';
import { readPublicFile } from '../keys/key-folder.ts';
import { openProof } from '../result/open-proof.ts';
import type { TaskProof } from '../result/proof.ts';
import { hasSameTerms, isStillValid, openedOf, releaseOf } from '../sql/asking/cluster-runner.ts';
import type { ReportQuote } from '../sql/asking/quote.ts';
import { isOfSameData } from '../sql/asking/stored/additions.ts';
import type { Quote } from '../sql/quote/quote.ts';
import type { PlanOptions } from './plan-options.ts';

/** Epsilons are rounded, so an unchanged budget may seem a little larger than what was paid for it. */
const LEAST_RAISE = 1.02;

/**
 * Whether the quote asks the very text of the `earlier` Tasks, on the same data, and names a larger budget than they
 * took. Any other edit is the way to get a wholly new answer. The `running` Tasks count too, but their data are unknown.
 */
export const raisesBudget = async (
  { preparation, quoteContext }: Quote & Partial<ReportQuote>,
  earlier: readonly TaskProof[],
  keys: string,
  catalogue: Catalogue,
  running: readonly Task[] = [],
): Promise<boolean> => {
  if (!preparation) return false;
  const { report, budgetRequest, parts } = preparation;
  const tasks = [...earlier.map(({ task }) => task), ...running];
  const paid = total(tasks.map(({ spec }) => rhoFor(parseEpsilon(spec.privacy.epsilon))));
  if (parts || budgetRequest.target || budgetRequest.rho < LEAST_RAISE * paid) return false;
  const submitter = await readPublicFile(keys);
  if (tasks.some((task) => task.spec.sql !== report.source.text || !hasSameTerms(task, submitter, quoteContext)))
    return false;
  for (const proof of earlier) {
    const opened = openedOf(proof.task, await openProof(proof, keys));
    const isValid = isStillValid(opened, quoteContext, tablesOf(catalogue));
    if (!isValid || !isOfSameData(opened.release, quoteContext.vaults)) return false;
  }
  return true;
};

/** Goes by the import counts of the `earlier` Tasks, so that an import between two steps does not change the plan. */
export const addingTo = async (
  earlier: readonly TaskProof[],
  keys: string,
): Promise<Omit<NonNullable<PlanOptions['stepwise']>, 'hasBegun'>> => {
  const releases = await Promise.all(earlier.map(async (proof) => releaseOf(proof.task, await openProof(proof, keys))));
  const tasks = releases.toReversed().map((release) => {
    const { task: name, plan, epsilon, addsTo } = release;
    return { name, plan, epsilon, addsTo, open: () => Promise.resolve(release) };
  });
  return { stored: () => Promise.resolve(tasks), addsAt: releases[0]!.importCounts };
};
