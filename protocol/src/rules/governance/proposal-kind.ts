/** The interface that each kind of proposal implements (rule G5). */
import type { ProposalRecord } from '../../governance/proposal.ts';
import type { RuleContext } from '../common/context.ts';
import type { Draft, ReadableState } from '../common/draft.ts';

export interface ProposalKindRules<C> {
  /** Names the things that it decides. Two proposals in one epoch may not decide the same thing. */
  about(change: C): readonly string[];
  /** Whether the second yes makes the change. By default it is made just before the epoch closes. */
  appliesAtOnce?(change: C): boolean;
  /**
   * Makes the change, or says why it can't be made. It is tried on a copy of the state first, so it
   * need not undo what it wrote.
   */
  enact(draft: Draft, change: C, ctx: RuleContext, record: ProposalRecord): string | undefined;
  /** Describes its changes to this state, one per line. It is called only if `enact` succeeds. */
  difference(state: ReadableState, change: C, ctx: RuleContext): readonly string[];
}
