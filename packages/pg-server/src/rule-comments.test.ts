/** C5: a SQL client finds the submitter's rule in the table's comment. */
import { expect, test } from 'vitest';
import { tablesOf } from '@scs/protocol/sql';
import { joinCatalogue } from '@scs/protocol/testing/sql/sql-join.ts';
import { withRulesInComments } from './rule-comments.ts';

test('only a table with a rule gets it in its comment', () => {
  const catalogue = joinCatalogue();
  const table = tablesOf(catalogue)[0]!;
  const shown = { table, rules: [{ vault: 'alder/shoppers', lines: ['All columns.', 'Until 2027-06-30.'] }] };
  const { domains } = withRulesInComments(catalogue, [shown]);
  expect(domains.filter((domain) => !catalogue.domains.includes(domain))).toMatchObject([
    {
      name: table.name,
      description: expect.stringMatching(/Your rule in alder.shoppers: All columns. Until/) as unknown,
    },
  ]);
});
