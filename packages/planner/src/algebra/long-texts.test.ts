import { expect, test } from 'vitest';
import { withTableFile } from '@scs/client/internal/tables/table-file.ts';
import { collectingFaults, type KnownFault } from '../known-faults.ts';
import { planAudience } from '../plan-audience.ts';
import { planReport } from '../plan-report.ts';
import { expectRefusal, lines, postgres, refusal } from '../testing/few-rows.ts';

const catalogue = withTableFile(
  `table: visit
subject: patient
maxRows: 5
links: { ward: ward }
fields: { url: { type: text, directlyQueryable: true } }
columns:
  note: { type: text, long: true }
  page: { type: text, from: url, long: true, common: [home, cart] }
  code: text
  kind: [tea, milk]
  day: integer
  ward: integer
  email: { identifier: email }
---
table: ward
rows: without-people
key: ward
columns: { ward: integer, story: { type: text, long: true } }
---
table: contact
columns: { email: { identifier: email, joins: [visit] }, wave: [1, 2] }`,
  'tables.yaml',
  'CatalogueInvalid',
);

const plan = (text: string) => planReport({ text, name: 'it' }, catalogue, postgres);
const x = (count: number): string => 'x'.repeat(count);
const where = (condition: string): string => `SELECT count(*) FROM visit WHERE ${condition}`;
const PAIRS = 'visit a JOIN visit b ON a.subject = b.subject';

/** `NOTE` is the long column, or in its place the advised part of it. */
const expectAdviceToWork = (text: string): void => {
  const faults = new Set<KnownFault>();
  expect(() => collectingFaults(faults, () => plan(text.replaceAll('NOTE', 'note')))).toThrow(
    refusal('SqlUnsupported', 'Write left(note, 128) if'),
  );
  expect(faults).toContain('longTexts');
  expect(plan(text.replaceAll(/(\w\.)?NOTE/g, 'left($1note, 128)')).statements).toHaveLength(1);
};

test.each(
  lines(`
  NOTE NOT LIKE '%smoker%'
  NOTE ILIKE 'a%b'
  NOTE LIKE ANY (ARRAY['a%', '%b'])
  NOTE LIKE '${x(127)}_'
  length(NOTE) > 128
  right(NOTE, 3) = 'pdf'
  trim(NOTE) LIKE 'a%'
  split_part(NOTE, '?', 2) = ''
  replace(NOTE, 'a', '') = ''
  substring(NOTE, 128, 2) = 'ab'
  substring(NOTE, 120) LIKE '123456789_%'
  left(NOTE, 129) LIKE '%a'
  NOTE::numeric > 1
  NOTE = '${x(128)}'
  NOTE IN ('a', '${x(128)}')
  NOTE > '${x(128)}'
  NOTE = code
  NOTE IS DISTINCT FROM lower(NOTE)
  nullif(NOTE, code) IS NULL
  coalesce(code, upper(NOTE)) LIKE '%a'
  greatest(NOTE, 'a') LIKE '%a'
  NOTE IN (SELECT code FROM visit b WHERE b.subject = visit.subject)
  code IN (SELECT NOTE FROM visit b WHERE b.subject = visit.subject)
`),
)('WHERE %s could look beyond the stored part', (condition) => expectAdviceToWork(where(condition)));

test.each(
  lines(`
  NOTE, count(*) FROM visit GROUP BY 1
  sum(length(NOTE)) FROM visit
  count(*) FILTER (WHERE NOTE LIKE '%a') FROM visit
  count(DISTINCT (subject, NOTE)) FROM visit
  avg(n) FROM (SELECT count(DISTINCT NOTE) AS n FROM visit GROUP BY subject) p
  count(*) FROM (SELECT DISTINCT subject, NOTE FROM visit) p
  count(*) FROM (SELECT max(NOTE) AS last FROM visit GROUP BY subject) p WHERE last LIKE '%a'
  count(*) FROM (SELECT lag(NOTE) OVER (PARTITION BY subject ORDER BY day) AS t FROM visit) p WHERE t LIKE '%a'
  sum(n) FROM (SELECT rank() OVER (PARTITION BY subject ORDER BY NOTE) AS n FROM visit) p
  sum(n) FROM (SELECT count(*) OVER (PARTITION BY subject, NOTE) AS n FROM visit) p
  count(*) FROM ${PAIRS} AND a.NOTE = b.NOTE
  count(DISTINCT a.subject) FROM ${PAIRS} AND a.NOTE <> b.NOTE
  count(*) FROM visit a LEFT JOIN visit b ON a.subject = b.subject AND a.NOTE < b.NOTE
  count(*) FROM visit JOIN contact USING (email) WHERE NOTE LIKE '%a'
  NOTE, count(*) FROM visit JOIN contact USING (email) GROUP BY 1
`),
)('SELECT %s could look beyond the stored part', (text) => expectAdviceToWork(`SELECT ${text}`));

test.each([
  ...lines(`
  note LIKE 'a_c%' AND note NOT ILIKE 'b%%' AND starts_with(note, 'a') AND note LIKE 'abc'
  note LIKE '${x(127)}%' AND note <> '${x(127)}' AND note <> '${'😀'.repeat(64)}'
  note IS NULL OR note IN ('a', 'b') OR note BETWEEN 'a' AND 'b' OR lower(note) = kind
  length(left(note, 10)) = 3 AND substring(note, 100, 29) LIKE '%a' AND substring(note, 11) LIKE 'a%'
  note = left(code, 127) AND coalesce(note, code) LIKE 'a%' AND code LIKE '%a'
  EXISTS (SELECT FROM visit b WHERE b.subject = visit.subject AND (visit.note LIKE 'a%' OR b.day > visit.day))
`).map(where),
  ...lines(`
  SELECT count(note) FROM visit
  SELECT page, count(*) FROM visit GROUP BY 1
  SELECT note, count(*) FROM visit WHERE note IN ('a', 'b') GROUP BY 1
  SELECT count(*) FROM (SELECT *, length(note) AS unread FROM visit) v
  SELECT count(*) FROM (SELECT min(note) AS first FROM visit GROUP BY subject) p WHERE first LIKE 'a%'
  SELECT count(DISTINCT a.subject) FROM ${PAIRS} AND (a.note LIKE 'a%' OR a.day > b.day)
`),
])('%s reads only the stored part', (text) => expect(plan(text).statements).toHaveLength(1));

test('a field that is named directly is as long as its column', () =>
  expect(() => plan(where("url LIKE '%a'"))).toThrow(refusal('SqlUnsupported', 'left("visit.url", 128)')));

test('the refusal points at the operation, also on a linked column', () =>
  expectRefusal(
    "SELECT count(*) FROM visit JOIN ward USING (ward) WHERE story ^LIKE '%a'",
    'SqlUnsupported',
    'left(story, 128)',
    plan,
  ));

test.each([
  ["SELECT subject FROM visit WHERE note NOT LIKE '%smoker%'", {}],
  ['SELECT subject FROM visit ORDER BY length(note)', { best: '0.1' }],
])('the audience %s is refused too', (text, audience) =>
  expect(() => planAudience({ text, name: 'it' }, audience, catalogue, postgres)).toThrow(
    refusal('SqlUnsupported', 'left(note, 128)'),
  ),
);

test.each([`code = '${x(129)}'`, `code LIKE '${x(128)}%'`, `starts_with(code, '${'_'.repeat(100)}')`])(
  'a constant is refused, and never cut: %s',
  (condition) => expect(() => plan(where(condition))).toThrow(refusal('SqlTooLarge')),
);
