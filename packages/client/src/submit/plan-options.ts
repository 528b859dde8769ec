/** The choices in planning and resolving a manifest that the manifest itself does not hold. */
import type { Note, Rho } from '@scs/protocol/core';
import type { Genesis } from '@scs/protocol/governance';
import type { TaskSpec } from '@scs/protocol/resources';
import type { AskOptions } from '../api/options.ts';
import { rulesInForce, withCatalogueHint, type RulesInForce } from '../governance/in-force.ts';
import type { Settings } from '../settings.ts';
import type { QuoteRequest } from '../sql/asking/budget-request.ts';
import type { QuoteContext } from '../sql/asking/quote-context.ts';
import type { TaskRunner } from '../sql/asking/runner.ts';
import type { PostProcessor } from '../sql/asking/post-processor.ts';
import type { Quote } from '../sql/quote/quote.ts';
import type { dryRun } from './dry-run.ts';
import { resolveTask, type ResolvedTask } from './resolve-task.ts';

export interface PlanOptions extends Pick<AskOptions, 'today' | 'within' | 'questions' | 'onProgress'> {
  /** The most that one person adds to each of these sums. */
  readonly bounds?: ReadonlyMap<string, number>;
  /** Gets the quote's notes before anything is paid, and any that the earlier Tasks add. */
  readonly onNotes?: ((notes: readonly Note[]) => void) | undefined;
  /** Gets the quote of a manifest with SQL, which covers the earlier Tasks too. */
  readonly onQuote?: ((quote: Quote) => void) | undefined;
  /** The most that a manifest takes if it names no budget. */
  readonly maxDefaultRho?: Rho | undefined;
  /** Set by a caller that runs each Task itself, and plans again after it. */
  readonly stepwise?: Pick<TaskRunner, 'stored'> & Pick<QuoteRequest, 'addsAt'> & { readonly hasBegun: boolean };
  /** These Vaults have failed an earlier try. */
  readonly lost?: QuoteContext['lost'];
  /** Set to leave out the planners after this one for a report. */
  readonly planner?: number | undefined;
  /** Set to keep that planner's plans, though approvals call for older ones. */
  readonly keepsPlanner?: boolean;
  /** A server does a statement's own computing in other threads. */
  readonly threads?: { readonly dryRun: typeof dryRun; readonly postProcess: PostProcessor } | undefined;
  /** Replaces the rules in force. */
  readonly rules?: (genesis: Genesis) => Promise<RulesInForce>;
  /** The public size band of each Vault that would be asked. */
  readonly sizeBands?: readonly number[] | undefined;
}

export const rulesFor = (settings: Settings, genesis: Genesis, { rules }: PlanOptions): Promise<RulesInForce> =>
  rules ? rules(genesis) : rulesInForce(settings, genesis);

/** If the masters would reject the task, this throws ScsError with their message. */
export const resolveSpec = (
  spec: TaskSpec,
  genesis: Genesis,
  rules: RulesInForce,
  { sizeBands }: PlanOptions,
): ResolvedTask =>
  withCatalogueHint(rules, () =>
    resolveTask(spec, { ...genesis, policy: rules.policy, catalogue: rules.catalogue }, sizeBands),
  );
