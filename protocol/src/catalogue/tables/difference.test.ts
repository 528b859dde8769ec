import { expect, test } from 'vitest';
import { joinCatalogue } from '../../testing/sql/sql-join.ts';
import { tableDifference } from './difference.ts';

test("voters read that a new table inherits its parent's identifier", () => {
  const before = joinCatalogue();
  const domains = [...before.domains, { name: 'driver', parent: 'global', overlapBound: 3, description: '' }];
  expect(tableDifference(before, { ...before, domains }, 'driver')).toContain(
    'driver inherits the identifier person.email (email)',
  );
});
