/** The protocol's pure rules as the log uses them (rule X2). `master/rules.ts` adds the genesis. */
import type { Block, Command, State } from '@scs/protocol/log';

export interface CommandFault {
  readonly code: string;
  readonly message: string;
}
export type ApplyResult =
  | { readonly ok: true; readonly state: State }
  | { readonly ok: false; readonly fault: CommandFault };

export interface Rules {
  /** The state at height 0. */
  initial(): State;
  /** Tries one command as if in a block of this time and height, to choose a block's contents. */
  apply(state: State, command: Command, at: { readonly time: number; readonly height: bigint }): ApplyResult;
  /** Applies a block to its parent's state. A fault in any command invalidates the block. */
  applyBlock(state: State, block: Block): ApplyResult;
  /** Returns the follow-up commands that the state requires at this log time. */
  next(state: State, nowMs: number): readonly Command[];
  /** Returns whether these commands lead to nothing until others arrive, so the block can wait. */
  awaitsMore(state: State, commands: readonly Command[]): boolean;
}
