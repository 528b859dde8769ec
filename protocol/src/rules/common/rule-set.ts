/** The functions through which a master runs the rules of one protocol version (rule X4). */
import type { Genesis } from '../../governance/genesis.ts';
import type { Proposal } from '../../governance/proposal.ts';
import type { Command } from '../../log/commands.ts';
import type { State } from '../../log/state.ts';
import type { Fault, RuleContext } from './context.ts';

/** `touched` lists the keys of the written records, such as task/<uid>, without indexes. */
export type Applied<S = State> =
  | { readonly ok: true; readonly state: S; readonly touched: readonly string[] }
  | { readonly ok: false; readonly fault: Fault };

type Context = Omit<RuleContext, 'state'>;

export interface RuleSet<S = State> {
  readonly apply: (state: S, command: Command, ctx: Context) => Applied<S>;
  /** Returns the commands that are due at the log time `now`, in the order to propose them. */
  readonly nextCommands: (state: S, now: number, genesis: Genesis) => Command[];
  /** Returns the lines that describe the proposal's change, or one text that says why it can't be made. */
  readonly simulateProposal: (state: S, proposal: Proposal, ctx: Context) => readonly string[] | string;
}
