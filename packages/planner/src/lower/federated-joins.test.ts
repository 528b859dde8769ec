import { test } from 'vitest';
import { expectRefusal } from '../testing/few-rows.ts';

// The answers of these joins are tested in split-join.test.ts.
test.each([
  ['LEFT JOIN contact c ON c.email = s.email AND wave + size IN (SELECT 1)', 'SqlUnsupported', 'Compute this in WITH'],
  [', LATERAL (SELECT ^rank() OVER () # LIMIT 1) c', 'SqlUnsupported', 'Compute this in WITH'],
  [', LATERAL (SELECT # LIMIT 1 OFFSET 1) c', 'SqlUnsupported', 'picks one row'],
  [', LATERAL (SELECT # ORDER BY wave FETCH FIRST 1 ROW WITH TIES) c', 'SqlUnsupported', 'picks one row'],
  [', LATERAL (SELECT max(wave) # LIMIT 1) c', 'SqlUnsupported', 'picks one row'],
  [', LATERAL (SELECT DISTINCT wave # LIMIT 1) c', 'SqlUnsupported', 'picks one row'],
  [', LATERAL (SELECT email LIMIT 1) c', 'SqlUnsupported', 'picks one row'],
  ['JOIN LATERAL (SELECT wave size # LIMIT 1) c USING (size)', 'SqlUnsupported', 'picks one row'],
  ['JOIN LATERAL (SELECT # LIMIT 1) c ON false', 'SqlUnsupported', 'picks one row'],
  ['FULL JOIN LATERAL (SELECT # LIMIT 1) c ON true', 'SqlUnsupported', 'picks one row'],
  [', LATERAL (SELECT # ORDER BY ^wave USING < LIMIT 1) c', 'SqlUnsupported', 'own columns'],
  [', LATERAL (SELECT # ORDER BY ^email LIMIT 1) c', 'SqlNamesPerson', ''],
  [
    ', LATERAL (SELECT FROM ^contact WHERE s.email = s.email AND wave = size LIMIT 1) c',
    'SqlMixesPeople',
    'b.email = a.email',
  ],
  [', LATERAL (SELECT FROM ^contact WHERE email <> s.email LIMIT 1) c', 'SqlMixesPeople', ''],
])('sale %s gives %s', (rest, code, reason) =>
  expectRefusal(`SELECT count(*) FROM sale s ${rest.replace('#', 'FROM contact WHERE email = s.email')}`, code, reason),
);
