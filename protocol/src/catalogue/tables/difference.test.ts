import { expect, test } from 'vitest';
import { joinCatalogue } from '../../testing/sql/sql-join.ts';
import { tableDifference } from './difference.ts';

test.each([
  ['inherits', true],
  ['has', false],
])("voters read that a new table %s its parent's identifier, with version 6: %s", (verb, saysInherited) => {
  const before = joinCatalogue();
  const domains = [...before.domains, { name: 'driver', parent: 'global', overlapBound: 3, description: '' }];
  expect(tableDifference(before, { ...before, domains }, 'driver', saysInherited)).toContain(
    `driver ${verb} the identifier person.email (email)`,
  );
});
