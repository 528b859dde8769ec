/**
 * Tells SQL clients what the Vaults' rules let this submitter ask
 * (docs/design/governance.md, "Rules and approved statements").
 */
import type { Catalogue } from '@scs/protocol/catalogue';
import type { ShownTable } from '@scs/client/sql';

/** A table's description becomes its comment. No plan depends on it. */
export const withRulesInComments = (
  catalogue: Catalogue,
  tables: readonly Pick<ShownTable, 'table' | 'rules'>[],
): Catalogue => ({
  ...catalogue,
  domains: catalogue.domains.map((domain) => {
    const rules = tables.find(({ table }) => table.name === domain.name)?.rules ?? [];
    const sentences = rules.map(({ vault, lines }) => `Your rule in ${vault}: ${lines.join(' ')}`);
    return sentences.length > 0 ? { ...domain, description: [domain.description, ...sentences].join(' ') } : domain;
  }),
});
