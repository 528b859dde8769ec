/**
 * The rules of protocol versions 1 to 10, as release 10 ran them (rule X4). They replay old logs, and run a group until
 * it votes for version 11. `protocol/scripts/freeze-rules.ts` generates the module. It shares only the Merkle map with
 * today's code, so that no later change of a rule or an encoding can alter an old block.
 */
// The plugin unpacks a package only at its first use, and knows packages by name.
import { load, type Release10, type Terms } from '@scs/protocol/release-10-rules';
import type { CatalogueChange } from '../../catalogue/catalogue-change.ts';
import { laterSettingInChanges } from '../../catalogue/later-settings.ts';
import { LAST_FROZEN_PROTOCOL } from '../../core/protocol-version.ts';
import type { Proposal } from '../../governance/proposal.ts';
import type { Command } from '../../log/commands.ts';
import { unflattenPlan } from '../../plan/legacy/flat-plan.ts';
import type { Plan } from '../../plan/plan.ts';
import { State } from '../../log/state.ts';
import { fault } from '../common/context.ts';
import type { RuleSet } from '../common/rule-set.ts';

let loaded: Release10 | undefined;
const release10 = (): Release10 => (loaded ??= load());
const frozen = ({ map }: State) => new (release10().State)(map);

const changesOf = ({ change }: Proposal): readonly CatalogueChange[] =>
  change.kind === 'catalogue' ? change.changes : [];

const changesIn = (command: Command): readonly CatalogueChange[] => {
  if (command.type === 'catalogue.change') return command.statement.changes;
  return command.type === 'proposal.vote' ? changesOf(command.statement.proposal) : [];
};

/** A master that still runs release 10 could not decode a block with such a change. */
const laterSettingText = (changes: readonly CatalogueChange[]): string | undefined => {
  const setting = laterSettingInChanges(changes);
  return (
    setting &&
    `${setting} comes with version ${LAST_FROZEN_PROTOCOL + 1} of the protocol: vote for that first, or leave it out`
  );
};

/** A command that came with a later version than the state's has the fault `ProtocolVersionOld`. */
export const frozenRules: RuleSet = {
  apply: (state, command, ctx) => {
    const tooEarly = laterSettingText(changesIn(command));
    if (tooEarly) return { ok: false, fault: fault('ProtocolVersionOld', tooEarly) };
    const applied = release10().apply(frozen(state), command, ctx);
    return applied.ok ? { ...applied, state: new State(applied.state.map) } : applied;
  },
  nextCommands: (state, now, genesis) => release10().nextCommands(frozen(state), now, genesis),
  simulateProposal: (state, proposal, ctx) =>
    laterSettingText(changesOf(proposal)) ?? release10().simulateProposal(frozen(state), proposal, ctx),
};

/** Version 4 took some plans that version 5 refuses. Every other version takes no more than the last. */
const VERSIONS_OF_PLANS = [LAST_FROZEN_PROTOCOL, 4];

/** Yields the plans that the frozen versions give a spec, so that a saved result verifies without today's rules. */
export function* frozenPlans(...terms: Terms): Generator<Plan> {
  for (const version of VERSIONS_OF_PLANS) {
    const resolved = release10().resolveTerms(...terms, version);
    // The frozen rules give the flat form, whatever their declaration says.
    if (resolved.ok) yield unflattenPlan(resolved.value.plan) as Plan;
  }
}

/** The step between the rounds of a removed kind of training, so that its saved result verifies. */
export const frozenTrainingStep: Release10['trainingStep'] = (...round) => release10().trainingStep(...round);
