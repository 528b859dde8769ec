/**
 * The rules of protocol versions 1 to 10, as release 10 ran them (rule X4). They replay old logs, and run a group until
 * it votes for version 11. `protocol/scripts/freeze-rules.ts` generates the module. It shares only the Merkle map with
 * today's code, so that no later change of a rule or an encoding can alter an old block.
 */
// The plugin unpacks a package only at its first use, and knows packages by name.
import { load, type Release10 } from '@scs/protocol/release-10-rules';
import { State } from '../../log/state.ts';
import type { RuleSet } from '../common/rule-set.ts';

let loaded: Release10 | undefined;
const release10 = (): Release10 => (loaded ??= load());
const frozen = ({ map }: State) => new (release10().State)(map);

export const frozenRules: RuleSet = {
  apply: (state, command, ctx) => {
    const applied = release10().apply(frozen(state), command, ctx);
    return applied.ok ? { ...applied, state: new State(applied.state.map) } : applied;
  },
  nextCommands: (state, now, genesis) => release10().nextCommands(frozen(state), now, genesis),
  simulateProposal: (state, proposal, ctx) => release10().simulateProposal(frozen(state), proposal, ctx),
};
