/**
 * Budgets, consents and erasures belong to a person's name (rules B5, C4). A mapping can compute
 * that name with a SQL expression, and another expression would turn known people into new ones. So
 * later imports must keep the expressions of a table's first import, both for the subject and for
 * the keys that lead to the subject.
 */
import { ImportError } from '@scs/ingest';
import { storedTables, type Catalogue } from '@scs/protocol/catalogue';
import { normalForm, parseExpression, type StagedFile } from '@scs/ingest/staging';
import type { Sql } from '../../store/database/database.ts';
import { bindingExpressions, type NameExpressions } from '../../store/imports/name-expressions.ts';

/**
 * Returns the fields whose expressions are `saved`, and those of them that must stay `fixed`. The
 * subject, or the `owner` link that leads to it, is always fixed. The table's key is fixed only if
 * another table finds its people through that key.
 */
const namingFields = (catalogue: Catalogue, domain: string) => {
  const tables = storedTables(catalogue);
  const table = tables.find(({ name }) => name === domain);
  const personFields = table?.owner?.fields ?? ['subject'];
  const withKey = [...personFields, ...(table?.key?.fields ?? [])];
  // The key is saved in any case, because a later vote may add such a table.
  return { saved: withKey, fixed: tables.some(({ owner }) => owner?.table === domain) ? withKey : personFields };
};

export const nameExpressionsOf = (catalogue: Catalogue, domain: string, staged: StagedFile): NameExpressions => {
  const { saved } = namingFields(catalogue, domain);
  return staged.computed.filter(({ field }) => saved.includes(field));
};

/**
 * Checks that the file computes people's names as earlier imports did. Returns the staged file.
 * Throws ImportError SubjectExpressionChanged.
 */
export const withSamePeople = async (
  sql: Sql,
  catalogue: Catalogue,
  domain: string,
  staged: StagedFile,
): Promise<StagedFile> => {
  const earlier = await bindingExpressions(sql, domain);
  if (!earlier) return staged;
  const { fixed } = namingFields(catalogue, domain);
  for (const { name, from } of staged.fields.filter((field) => fixed.includes(field.name))) {
    const before = earlier.find(({ field }) => field === name)?.sql;
    const now = staged.computed.find(({ field }) => field === name)?.sql;
    const formOf = async (text: string | undefined) =>
      text && normalForm(await parseExpression(sql, { column: from, sql: text }));
    if (before === now || (await formOf(before)) === (await formOf(now))) continue;
    const role = name === 'subject' ? 'names' : 'leads to';
    const advice =
      before === undefined
        ? 'read it as written, so remove it from mapping.computed; people can get other names only in a new Vault'
        : `computed it, so keep this in mapping.computed: ${before}`;
    throw new ImportError(
      'SubjectExpressionChanged',
      `column ${from} ${role} the person, and another expression could give known people a new budget or undo an erasure; earlier imports of ${domain} ${advice}`,
    );
  }
  return staged;
};
