/** Finds the tables and the policy by which a manifest is written, without asking its Vault. */
import { besideVault, connect, findGenesis, rulesInForce, type RulesInForce } from '@scs/client/cluster';
import { votedCatalogue } from '../../genesis/catalogue-file.ts';
import type { Invocation, Options } from '../../shell/command.ts';
import type { GroupRules } from './plan-entry.ts';

export const VOTED_TABLES_OPTION = {
  catalogue: {
    value: 'FILE',
    help: 'go by the genesis and the table files of these votes, in their order; repeatable',
  },
} satisfies Options;

/** Returns the rules in force. Throws ScsError. */
export const groupRules = async (given: Invocation): Promise<GroupRules & RulesInForce> => {
  const invocation = besideVault(given);
  const { genesis } = await findGenesis(invocation, () => connect(invocation));
  return { genesis, ...(await rulesInForce(invocation, genesis)) };
};

/** The same, with the tables of --catalogue if that is given. */
export const votedRules = async (invocation: Invocation<'catalogue'>): Promise<GroupRules & RulesInForce> => {
  const rules = await groupRules(invocation);
  if (invocation.texts('catalogue').length === 0) return rules;
  const catalogue = await votedCatalogue(besideVault(invocation), rules.genesis);
  return { ...rules, catalogue, isCurrent: true };
};
