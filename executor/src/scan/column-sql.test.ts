import { DuckDBInstance } from '@duckdb/node-api';
import * as fc from 'fast-check';
import { expect, onTestFinished, test } from 'vitest';
import { canSeek, MAX_TEXT_CHARACTERS } from '@scs/protocol/sql';
import { BILLIONTHS_OFFSET, type TextStep, type TextView } from '../kernel/columns.ts';
import { ColumnSql, RANKED_BYTES } from './column-sql.ts';

/** Some change their length with their case, and some join their neighbours. */
const aCharacter = fc.constantFrom('a', ' ', '\0', '\\', 'ß', 'İ', 'Ⱥ', '\u0301', '\u200d', '\ufeff', '\u{10ffff}');
const aText = fc.string({ unit: aCharacter, maxLength: 3 });
const aCount = fc.constantFrom(0, 1, 2, MAX_TEXT_CHARACTERS);
const aStep: fc.Arbitrary<TextStep> = fc.oneof(
  fc.tuple(fc.constantFrom('lower', 'upper', 'trim')),
  fc.tuple(fc.constant('substring'), aCount.filter(Boolean), aCount),
  fc.tuple(fc.constant('right'), aCount),
  fc.tuple(fc.constant('split_part'), aCharacter, aCount.filter(Boolean)),
  fc.tuple(fc.constant('replace'), aText, aText).filter(([, sought, replacement]) => canSeek(sought, replacement)),
);
const VIEWS: readonly TextView[] = [
  ...(['identity', 'digest', 'length', 'fingerprint', 'hash', 'units', 'billionths'] as const).map((kind) => ({
    kind,
  })),
  { kind: 'like', pattern: '%a_ß%' },
  { kind: 'bytes', word: 0 },
  { kind: 'bytes', word: 36 },
];

test('B4: no stored text fails a chain of functions, or outgrows its room', async () => {
  const instance = await DuckDBInstance.create(':memory:', { threads: '1' });
  const database = await instance.connect();
  onTestFinished(() => {
    database.closeSync();
    instance.closeSync();
  });
  const texts = (await fc.sample(aText, { numRuns: 100, seed: 1 })).map(
    (text) => `('${Buffer.from(text).toString('hex')}')`,
  );
  await database.run(`CREATE TABLE r AS SELECT repeat(decode(unhex(bytes)), times) AS code
    FROM (VALUES ${texts.join()}) t(bytes), (VALUES (1), (200)) n(times)`);

  await fc.assert(
    fc.property(fc.array(aStep, { maxLength: 3 }), async (steps) => {
      const sql = new ColumnSql('salt');
      const text = sql.textOf('code', steps);
      const views = VIEWS.map((view) => `max(${sql.view(text, view)})`);
      const found = await database.runAndReadAll(`SELECT max(strlen(${text})), ${views.join()} FROM r`);
      expect(Number(found.getRows()[0]![0])).toBeLessThanOrEqual(RANKED_BYTES.text);
    }),
  );
});

test('B4: a text gives the number that it spells, and none fails', async () => {
  const instance = await DuckDBInstance.create(':memory:', { threads: '1' });
  const database = await instance.connect();
  onTestFinished(() => {
    database.closeSync();
    instance.closeSync();
  });
  const unit = fc.constantFrom('0', '7', '999999999', '000000000', '.', '-', '+', 'e', ' ', ',');
  const texts = await fc.sample(fc.string({ unit, maxLength: 6 }), { numRuns: 20_000, seed: 1 });
  const views = (['units', 'billionths'] as const).map((kind) => new ColumnSql('').view('text', { kind }));
  const found = await database.runAndReadAll(`SELECT ${views.join()} FROM unnest(string_split($1, '|')) t(text)`, [
    texts.join('|'),
  ]);
  const rows = found.getRows();
  const wrong = texts.filter((text, i) => {
    const [units = 0, billionths = 0] = rows[i]!.map(Number);
    const spelled = text.trim() === '' ? Number.NaN : Number(text);
    if (billionths === 0) return Math.abs(spelled) < 1e17 && !/\d{19}|e[+-]?\d{3}/.test(text);
    return !(
      Math.abs(units + (billionths - Number(BILLIONTHS_OFFSET)) / 1e9 - spelled) <=
      0.6e-9 + 1e-15 * Math.abs(spelled)
    );
  });
  expect(wrong).toEqual([]);
});
