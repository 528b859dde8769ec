/**
 * The context that a rule sees besides state and command (rule X2), and the faults it can return.
 */
import type { ErrorCode } from '../../core/gen/error-code.ts';
import type { Genesis } from '../../governance/genesis.ts';
import type { Policy } from '../../governance/policy.ts';
import type { CommandOf, CommandType } from '../../log/commands.ts';
import type { Draft, ReadableState } from './draft.ts';

export interface RuleContext {
  readonly genesis: Genesis;
  readonly genesisDigest: string;
  /** The state as the command has written it so far. Policies are read from it. */
  readonly state: ReadableState;
  /** Log time in milliseconds: the time of the block (T5). */
  readonly time: number;
  readonly height: bigint;
  /** Overrides the newest protocol version that this build supports. */
  readonly newest?: number;
}

/**
 * A command with a fault may not be in a block. The proposer drops it, and voters reject the block.
 */
export interface Fault {
  readonly code: ErrorCode;
  readonly message: string;
}
export const fault = (code: ErrorCode, message: string): Fault => ({ code, message });

/** Applies a command to the draft, or returns why no block may hold it. */
export type Rule<T extends CommandType> = (draft: Draft, command: CommandOf<T>, ctx: RuleContext) => Fault | undefined;

export type GroupState = Pick<RuleContext, 'genesis' | 'state'>;
/** Returns the policy with this version number (rule G1). Throws if there is none. */
export const policyOf = ({ genesis, state }: GroupState, version: number): Policy =>
  genesis.policy.version === version ? genesis.policy : state.must('policy', String(version)).policy;
export const policyInForce = (group: GroupState): Policy => policyOf(group, group.state.must('meta').policyVersion);
