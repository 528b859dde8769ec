/**
 * Narrows a table to what the Vaults' rules let this submitter ask
 * (docs/design/governance.md, "Rules and approved statements").
 */
import type { Policy } from '@scs/protocol/governance';
import { allowsColumn, hasEnded } from '@scs/protocol/rules';
import type { PublishedSlot } from '../kube/objects.ts';
import { readPublicFile } from '../keys/key-folder.ts';
import type { ShownTable } from '../sql/output/tables.ts';
import { ownRulesIn, ruleLines } from './own-rules.ts';
import { readOf } from './ruled-quote.ts';

/** Leaves out the columns that no Vault allows. Throws ScsError. */
export const withOwnColumns = async (
  shown: ShownTable,
  places: readonly PublishedSlot[] | undefined,
  keys: string | undefined,
  now: Date,
  policy: Policy | undefined,
): Promise<ShownTable> => {
  const rules = await ownRulesIn(places ?? [], keys);
  if (!places || keys === undefined || rules.length === 0) return shown;
  const { table } = shown;
  const { address } = await readPublicFile(keys);
  const hasVaultWithoutRule = places.some(
    ({ vault, state, actors }) =>
      state !== 'Gone' && (actors?.includes(address) ?? true) && rules.every((own) => own.vault !== vault),
  );
  const isAllowed = ({ name }: { readonly name: string }): boolean =>
    hasVaultWithoutRule ||
    rules.some(({ rule }) => !hasEnded(rule, now.getTime()) && allowsColumn(rule, readOf(table, name)));
  const { columns, identifiers } = table;
  const forbidden = [...(identifiers ?? []), ...columns].filter((one) => !isAllowed(one)).map(({ name }) => name);
  return {
    ...shown,
    table: {
      ...table,
      columns: columns.filter(isAllowed),
      ...(identifiers && { identifiers: identifiers.filter(isAllowed) }),
    },
    rules: rules.map((own) => ({ vault: own.vault, lines: ruleLines(own, table.name, now, policy) })),
    ...(forbidden.length > 0 && { forbidden }),
  };
};
