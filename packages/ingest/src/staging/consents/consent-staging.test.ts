/** Each row of a file of consents becomes its decisions, or is refused (rule C4). */
import { DuckDBInstance } from '@duckdb/node-api';
import { afterAll, afterEach, beforeEach, describe, expect, test } from 'vitest';
import type { z } from 'zod';
import { textsOf } from '@scs/protocol/core';
import { ConsentMapping } from '@scs/protocol/resources';
import { sqlOn } from '../database/sql.ts';
import type { TableColumn } from '../table.ts';
import { consentStaging, type ConsentReading } from './consent-staging.ts';

const instance = await DuckDBInstance.create();
const sql = sqlOn(await instance.connect(), 'memory');
afterAll(() => instance.closeSync());
beforeEach(() => sql.run('BEGIN'));
afterEach(() => sql.run('ROLLBACK'));

const NOW = '2026-06-01T12:00:00.000Z';

type Types = Readonly<Record<string, Partial<TableColumn>>>;
/** Stages a header and rows whose cells are separated by semicolons. */
const staged = async ([head, ...rows]: readonly string[], reading: ConsentReading, types: Types = {}) => {
  const columns = head!.split(';').map((name, i) => ({ name, type: 'VARCHAR', sql: `c${i}`, ...types[name] }));
  const cells = columns.map(({ type }, i) => `nullif(split_part(line, ';', ${i + 1}), '')::${type} AS c${i}`);
  const values = rows.map((row, i) => `(${i + 1}::BIGINT, '${row}')`);
  await sql.run(`CREATE TEMP TABLE given AS SELECT n, ${cells.join()} FROM (VALUES ${values.join()}) t(n, line)`);
  const table = {
    format: 'csv',
    source: 'given',
    number: 'n',
    rows: BigInt(rows.length),
    columns,
    shape: '',
    notes: [],
  } as const;
  const { losses, notes, ...file } = await consentStaging(Date.parse(NOW), reading).stage(sql, table);
  const decided = await sql.rows('SELECT number, state, epoch_ms(time) AS ms FROM staged ORDER BY usage');
  const decisionsOf = (number: number): string =>
    decided
      .filter((row) => Number(row['number']) === number)
      .map(({ state, ms }) => `${String(state)} ${new Date(Number(ms)).toISOString()}`)
      .join();
  return {
    decisions: rows.map((_, i) => decisionsOf(i + 1)),
    refusals: losses.map(({ column, reason, expected }) => `${column}: ${reason}: ${expected}`),
    notes: textsOf(notes),
    file,
  };
};
const granted = (time: string): string => `granted ${new Date(time).toISOString()}`;
const revoked = (time: string): string => `revoked ${new Date(time).toISOString()}`;
/** Stages all rows at once, and compares each one's decisions. Returns the notes. */
const expectDecisions = async (head: string, reading: ConsentReading, expected: Readonly<Record<string, string>>) => {
  const rows = Object.keys(expected);
  const { decisions, refusals, notes } = await staged([head, ...rows], reading);
  expect(Object.fromEntries(rows.map((row, i) => [row, decisions[i]]))).toEqual(expected);
  expect(refusals).toEqual([]);
  return notes;
};
const INSTANT = 'TIMESTAMP WITH TIME ZONE';

describe('the plain columns', () => {
  const HEAD = 'subject;usage;state;time';

  test('take any name, any letter case, and the usual offsets', async () => {
    const notes = await expectDecisions(
      `${HEAD};remark`,
      {},
      {
        'NULL;Matching;REVOKED;2026-03-01T10:00:00Z': revoked('2026-03-01T10:00Z'),
        'NA;marketing;granted;2026-03-01T10:00-05:00': granted('2026-03-01T15:00Z'),
        'a;marketing;granted;2026-03-01 10:00:00 +02:00': granted('2026-03-01T08:00Z'),
        'a;marketing;granted;2026-03-01 10:00:00 UTC': granted('2026-03-01T10:00Z'),
        'a;marketing;granted;2026-05-01 10:00:00 Europe/London': granted('2026-05-01T09:00Z'),
        'a;marketing;granted;1970-02-01T00:00:00Z': granted('1970-02-01'),
        'a;marketing;granted;2026-06-01T12:00:00Z': granted(NOW),
      },
    );
    expect(notes).toEqual(['columns that are not read: remark']);
  });

  test.each([
    [`\\N;marketing;granted;${NOW}`, /^subject: Missing/],
    [`a;ads;granted;${NOW}`, /^usage: ValueUnknown: personal, marketing, analytics, training, matching$/],
    [`a;marketing;yes;${NOW}`, /^state: ValueUnknown: granted, revoked$/],
    [`a;marketing;;${NOW}`, /^state: ValueUnknown/],
    ['a;marketing;granted;', /^time: Missing/],
    ['a;marketing;revoked;2026-03-01', /^time: TypeInvalid: .*--time-zone/],
    ['a;marketing;revoked;2026/03/01 21:30', /^time: TypeInvalid: .*--time-zone/],
    ['a;marketing;revoked;2026-05-01 10:00:00 BST', /^time: TypeInvalid: .*abbreviations/],
    ['a;marketing;granted;soon', /^time: TypeInvalid: .*time/],
    ['a;marketing;granted;infinity', /^time: TypeInvalid/],
    ['a;marketing;granted;2026-06-01T12:00:00.001Z', /^time: OutOfRange: (?!a real time)/],
    ['a;marketing;granted;1970-01-31T23:59:59.999Z', /^time: OutOfRange: a real time/],
  ])('refuse %s', async (row, why) => {
    expect(await staged([HEAD, row], {})).toMatchObject({ decisions: [''], refusals: [expect.stringMatching(why)] });
  });

  test('date a revocation whose time is unreadable to the import', async () => {
    const rows = ['', '28 Feb', 'infinity', '2999-01-01T00:00:00Z'].map((time) => `a;marketing;Revoked;${time}`);
    const notes = await expectDecisions(HEAD, {}, Object.fromEntries(rows.map((row) => [row, revoked(NOW)])));
    expect(notes).toEqual([expect.stringMatching(/^4 revocations have no readable time/)]);
  });

  test('take the earliest meaning of a local time for a grant, and the latest for a revocation', async () => {
    // Brazil last set its clocks back at the end of 16 February 2019.
    await expectDecisions(
      HEAD,
      { timeZone: 'America/Sao_Paulo' },
      {
        'a;marketing;granted;2019-02-16 23:30': granted('2019-02-17T01:30Z'),
        'a;marketing;revoked;2019-02-16 23:30': revoked('2019-02-17T02:30Z'),
        'a;marketing;granted;2026-03-01': granted('2026-03-01T03:00Z'),
        'a;marketing;Revoked;2026-03-01': revoked('2026-03-02T02:59:59.999Z'),
        'a;marketing;revoked;2026-06-01': revoked(NOW),
        'a;marketing;revoked;2026-03-01T10:00+01:00': revoked('2026-03-01T09:00Z'),
      },
    );
  });

  test.each([
    ['DATE', '2026-03-01', '+02:00', revoked('2026-03-01T21:59:59.999Z')],
    ['DATE', '2026-06-02', '+02:00', ''],
    ['TIMESTAMP', '2026-03-01 10:00', '+02:00', revoked('2026-03-01T08:00Z')],
    ['TIMESTAMP', '2026-03-01 10:00', undefined, ''],
    [INSTANT, '2026-03-01 10:00:00Z', '+02:00', revoked('2026-03-01T10:00Z')],
    [INSTANT, '2026-03-01 10:00:00Z', undefined, revoked('2026-03-01T10:00Z')],
  ])('read the %s %s in the zone %s as %j', async (type, time, timeZone, decision) => {
    const { decisions } = await staged([HEAD, `a;marketing;revoked;${time}`], { timeZone }, { time: { type } });
    expect(decisions).toEqual([decision]);
  });
});

describe('a mapping', () => {
  const mapped = (more: Partial<z.input<typeof ConsentMapping>> = {}): ConsentReading => ({
    mapping: ConsentMapping.parse({
      subject: 'who',
      usages: [{ usage: 'marketing' }],
      state: 'said',
      granted: ['yes', 'ja'],
      revoked: ['no'],
      time: ['when'],
      ...more,
    }),
  });
  const HEAD = 'who;said;when;from;until';
  const BOUNDS = { validFrom: ['from'], revokedAt: ['until'] };
  const MARCH = '2026-03-01T00:00Z';
  const APRIL = '2026-04-01T00:00Z';
  const SOON = '2026-06-01T12:00:00.001Z';
  const undated = () => sql.texts('SELECT subject FROM decisions WHERE is_undated ORDER BY 1');

  test('judges a row by its state and its bounds, and counts those that decide nothing yet', async () => {
    const notes = await expectDecisions(HEAD, mapped({ ...BOUNDS, ignored: ['pending'] }), {
      [`a; JA ;${MARCH};;NULL`]: granted(MARCH),
      [`a;yes;${MARCH};${NOW};`]: granted(MARCH),
      [`a;yes;;${APRIL};`]: granted(APRIL),
      [`early;yes;${MARCH};${SOON};`]: '',
      [`a;yes;${MARCH};${SOON};${APRIL}`]: revoked(APRIL),
      [`a;no;${MARCH};${SOON};${SOON}`]: revoked(MARCH),
      [`a;yes;${MARCH};;${NOW}`]: revoked(NOW),
      [`ending;yes;${MARCH};;${SOON}`]: granted(MARCH),
      [`a;yes;${APRIL};garbled;${MARCH}`]: revoked(APRIL),
      [`a;yes;${APRIL};;1970-02-01T00:00Z`]: revoked(APRIL),
      [`a;;;;${APRIL}`]: revoked(APRIL),
      [`a;no;;;${APRIL}`]: revoked(APRIL),
      'undated;no;;;': revoked(NOW),
      [`silent;;${MARCH};;`]: '',
      [`silent;Pending;${MARCH};;`]: '',
    });
    expect(notes).toEqual([
      expect.stringMatching(/^2 rows are of another purpose/),
      expect.stringMatching(/^1 rows grant from a time to come/),
      expect.stringMatching(/^1 rows end a consent at a time to come/),
    ]);
    expect(await undated()).toEqual(['undated']);
    expect(await sql.texts('SELECT table_name FROM duckdb_tables() WHERE temporary')).not.toContain('exported');
  });

  test('takes a revocation with an unreadable time as undated, and one without a zone as late as possible', async () => {
    const notes = await expectDecisions(HEAD, mapped(BOUNDS), {
      'a;no;28 Feb;;': revoked(NOW),
      'b;no;1970-01-21T12:13:20Z;;': revoked(NOW),
      [`c;no;${SOON};;`]: revoked(NOW),
      'd;no;2026-02-30;;': revoked(NOW),
      'e;no;infinity;;': revoked(NOW),
      'f;no;2026-06-01;;': revoked(NOW),
      'g;no;2026-03-01;;': revoked('2026-03-02T11:59:59.999Z'),
      'h;no;2026-05-01 10:00:00 BST;;': revoked('2026-05-01T22:00Z'),
    });
    expect(notes).toEqual([expect.stringMatching(/^8 revocations have no readable time/)]);
    expect((await undated()).join('')).toBe('abcdef');
  });

  test("reads local bounds in the command's zone before its own", async () => {
    await expectDecisions(
      HEAD,
      { ...mapped({ ...BOUNDS, timeZone: 'UTC' }), timeZone: '+02:00' },
      {
        [`a;yes;${MARCH};;2026-06-01 14:00`]: revoked(NOW),
        [`a;yes;${MARCH};;2026-06-01 14:01`]: granted(MARCH),
        [`a;yes;${MARCH};;2026-06-01 13:00:00Z`]: granted(MARCH),
        [`a;yes;${MARCH};2026-06-01 14:00;`]: granted(MARCH),
      },
    );
  });

  test.each([
    [`a;maybe;${MARCH};;`, /^said: ValueUnknown: a state that the mapping lists/],
    ['a;yes;;;', /^when: Missing: a time for this grant/],
    [`;no;${MARCH};;`, /^who: Missing: a value/],
    ['a;yes;1970-01-21T12:13:20Z;;', /^when or from or until: OutOfRange: .*before February 1970/],
    [`a;yes;${MARCH};;1970-01-01T00:00:00Z`, /^when or from or until: OutOfRange: .*before February 1970/],
    [`a;yes;${SOON};;`, /^when or from or until: OutOfRange: a time between 1970 and now.*timeFormat/],
    ['a;yes;5.1.2026;;', /^when or from or until: TypeInvalid: .*give the mapping a timeFormat/],
    ['a;yes;2026-01-05 10:00;;', /^when or from or until: TypeInvalid: .*give the mapping a timeZone/],
    [`a;yes;${MARCH};;soon`, /^when or from or until: TypeInvalid: .*give the mapping a timeFormat/],
  ])('refuses %s', async (row, why) => {
    expect(await staged([HEAD, row], mapped(BOUNDS))).toMatchObject({
      decisions: [''],
      refusals: [expect.stringMatching(why)],
    });
  });

  test('takes the first time that a row has, or else that of the export', async () => {
    const reading = mapped({ time: ['when', 'lacking', 'else'], exportedAt: '2024-05-01T00:00Z' });
    const notes = await expectDecisions('who;said;when;else;remark', reading, {
      [`a;yes;${APRIL};${MARCH}`]: granted(APRIL),
      [`a;yes;;${MARCH}`]: granted(MARCH),
      'a;yes;;': granted('2024-05-01'),
      'a;no;;': revoked('2024-05-01'),
    });
    expect(notes).toEqual(['the file has no column lacking']);
    expect(await undated()).toEqual([]);
  });

  test.each([
    ['granted', granted(MARCH)],
    ['revoked', revoked(MARCH)],
    [undefined, ''],
  ] as const)('gives the rows of its purposes the default state %s', async (defaultState, decision) => {
    const usages = [{ usage: 'marketing' as const, purposes: ['ads'] }];
    const reading = mapped({ state: undefined, defaultState, purpose: 'for', usages, revokedAt: ['until'] });
    await expectDecisions('who;for;when', reading, { [`a;Ads;${MARCH}`]: decision, [`a;terms;${MARCH}`]: '' });
  });

  test.each<[string | undefined, string, Partial<TableColumn>, string]>([
    ['%d.%m.%Y', '01.03.2026', {}, '2026-03-01T21:59:59.999Z'],
    ['%d.%m.%Y', '2026-03-01 10:00', {}, '2026-03-01T08:00Z'],
    ['%d.%m.%Y %H:%M', '01.03.2026 10:00', {}, '2026-03-01T08:00Z'],
    ['%d.%m.%Y %-I %p', '01.03.2026 3 PM', {}, '2026-03-01T13:00Z'],
    ['%d.%m.%Y%z', '01.03.2026-05:00', {}, '2026-03-01T05:00Z'],
    ['unix-seconds', '1000000000.5', {}, '2001-09-09T01:46:40.500Z'],
    ['unix-millis', '1000000000001', { type: 'BIGINT' }, '2001-09-09T01:46:40.001Z'],
    ['%Y-%d-%m', '2026-03-01', { type: 'DATE' }, '2026-03-01T21:59:59.999Z'],
    [undefined, '2026-03-01 10:00', { type: 'TIMESTAMP' }, '2026-03-01T08:00Z'],
    [undefined, '2026-03-01 10:00', { type: 'TIMESTAMP', isInt96: true }, '2026-03-01T10:00Z'],
    [undefined, '2026-03-01 10:00:00.123Z', { type: INSTANT }, '2026-03-01T10:00:00.123Z'],
  ])('with the format %s reads %s %j as %s', async (timeFormat, cell, when, time) => {
    const { decisions } = await staged(['who;said;when', `a;no;${cell}`], mapped({ timeFormat, timeZone: '+02:00' }), {
      when,
    });
    expect(decisions).toEqual([revoked(time)]);
  });

  test('lets an objection revoke without a time, whatever else the row says', async () => {
    const objections = [
      { column: 'stop', isNot: ['False'] },
      { column: 'tag', is: ['DNC', 'spam'], isNot: ['spam'] },
      { column: 'left' },
    ];
    await expectDecisions('who;said;when;stop;tag;left', mapped({ objections }), {
      [`a;yes;${MARCH};FALSE;vip;NULL`]: granted(MARCH),
      [`a;yes;${MARCH};;spam;`]: granted(MARCH),
      [`b;yes;${MARCH};by phone;;`]: revoked(NOW),
      [`c;yes;${MARCH};;dnc;`]: revoked(NOW),
      [`d;maybe;${MARCH};;;false`]: revoked(NOW),
      [`a;no;${MARCH};true;;`]: revoked(MARCH),
      [`a;;${MARCH};true;;`]: revoked(MARCH),
    });
    expect((await undated()).join('')).toBe('bcd');
  });

  test('takes a time under grantedAt as a grant, and a placeholder as none', async () => {
    const reading = mapped({ state: undefined, time: undefined, grantedAt: ['confirmed', 'joined'] });
    await expectDecisions('who;confirmed;joined', reading, {
      [`a;${APRIL};${MARCH}`]: granted(APRIL),
      [`a;never;${MARCH}`]: granted(MARCH),
      'a;0000-00-00;': '',
      'a;;': '',
    });
  });

  test.each([
    ['2026-12-01T10:00:00Z', undefined, '2026-12-01T10:00Z'],
    ['2026-12-01 10:00', undefined, '2026-11-30T20:00Z'],
    ['2026-12-01 10:00', 'Europe/Rome', '2026-12-01T09:00Z'],
    ['2035-12-01 10:00', 'Europe/Rome', '2035-12-01T09:00Z'],
  ])('keeps the end %s, in the zone %s, as %s at the earliest', async (until, timeZone, instant) => {
    const rows = [`a;yes;${MARCH};;${until}`, `b;;;;${until}`, `c;yes;${MARCH};;${APRIL}`, `d;yes;${MARCH};;`];
    const { file, notes } = await staged([HEAD, ...rows], mapped({ ...BOUNDS, timeZone }));
    const ends = BigInt(Date.parse(instant));
    expect(await sql.rows(`SELECT ends, is_only_end, ended_since FROM ${file.ends} ORDER BY number`)).toEqual([
      { ends, is_only_end: false, ended_since: null },
      { ends, is_only_end: true, ended_since: null },
      { ends: null, is_only_end: false, ended_since: BigInt(Date.parse(MARCH)) },
      { ends: null, is_only_end: false, ended_since: null },
    ]);
    expect(notes).toEqual(['2 rows end a consent at a time to come']);
  });

  test.each([
    [undefined, false],
    [['lacking'], false],
    [['lacking', 'until'], true],
  ])('with revokedAt %j, a file states ends: %s', async (revokedAt, statesEnds) => {
    const { file } = await staged([HEAD, `a;yes;${MARCH};;`], mapped({ revokedAt }));
    expect(file.ends !== undefined).toBe(statesEnds);
  });

  test.each([undefined, false, true])('with timeIsOwnAct %s, says whose times the file has', async (timeIsOwnAct) => {
    const reading = mapped({ timeIsOwnAct, exportedAt: APRIL });
    const { file } = await staged([HEAD, `own;yes;${MARCH};;`, 'exported;yes;;;'], reading);
    expect(file.hasTimesOfActs).toBe(timeIsOwnAct ?? false);
    expect(await sql.texts(`SELECT subject FROM ${file.datedByFile}`)).toEqual(['exported']);
  });

  test('notes ids that a spreadsheet has cut, which its mapping may accept', async () => {
    const { notes } = await staged([HEAD, `123456789012345000000;no;${MARCH};;`], mapped({ revokedAt: ['end'] }));
    expect(notes).toEqual(['the file has no column end', expect.stringMatching(/^the long ids in column who /)]);
    expect(consentStaging(0, mapped({ accept: ['ids-cut'] })).rules.accept).toEqual(['ids-cut']);
  });

  test('alone can let an import skip rows', () => {
    expect(consentStaging(0, {}).rules).toMatchObject({ unmatched: 'refuse', others: 'note' });
    expect(consentStaging(0, mapped({ unmatched: 'skip' })).rules).toMatchObject({
      unmatched: 'skip',
      others: 'ignore',
    });
  });
});
