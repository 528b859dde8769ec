/**
 * Measures the reader's accuracy and cost per receipt, beside Tesseract's text under the same
 * rules.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { foldText } from '../../../executor/src/reader/entries.ts';
import { sumOf } from '../../../executor/src/reader/picture.ts';
import { readingOf } from '../../../executor/src/reader/receipt.ts';
import { Catalogue } from '@scs/protocol/catalogue';
import { RELIABLE_CONFIDENCE, type ReadReceipt } from '@scs/protocol/task';
import { fieldsOf, isConfident, recordsOf } from '@scs/vault/internal/receipts/fields.ts';
import { step } from '../../scripts/host/progress.ts';
import { run } from '../../scripts/host/run.ts';
import { repository } from '../../demo/folders.ts';
import { digits, mebibytes } from '../figures.ts';
import type { BenchReport } from '../report.ts';
import type { OcrOutput } from './engine.ts';
import { syntheticReceipts, sroie, wildReceipt, type LabelledReceipt } from './sets.ts';

/** Runs the engine in its own process, so that its memory is separate. */
const seenBy = async (engine: string, set: readonly LabelledReceipt[]): Promise<readonly OcrOutput[]> =>
  (
    await run(process.execPath, [join(import.meta.dirname, 'engine.ts'), engine, ...set.map(({ file }) => file)], {
      timeoutMs: 3_600_000,
    })
  )
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as OcrOutput);

const percent = (part: number, whole: number): string => (whole === 0 ? '' : `${Math.round((100 * part) / whole)} %`);
const letters = (text: string): string => foldText(text).replaceAll(/[^\p{L}\d]/gu, '');
/** Counts the prices that both lists have, with repeats. */
const inBoth = (found: readonly number[], truth: readonly number[]): number =>
  sumOf([...new Set(found)], (price) =>
    Math.min(...[found, truth].map((all) => all.filter((other) => other === price).length)),
  );

/** Scores the records of the receipts that a folder would keep unseen. */
const storedFigures = (
  set: readonly LabelledReceipt[],
  readings: readonly (ReadReceipt | undefined)[],
): readonly string[] => {
  const catalogue = Catalogue.parse(parse(readFileSync(join(repository, 'examples/retail/catalogue.yaml'), 'utf8')));
  const kept = set.flatMap(({ totals }, i) => {
    const fields = readings[i] && fieldsOf(readings[i], catalogue);
    return fields && isConfident(fields) && totals.length > 0
      ? [{ totals, records: recordsOf(fields, catalogue) }]
      : [];
  });
  const withCorrectTotal = kept.filter(({ totals, records }) =>
    totals.includes(sumOf(records, (record) => Number(record['receipt.cents']))),
  );
  const withLines = kept.filter(({ records }) => records[0]!['receipt.item'] !== undefined);
  return [`${withCorrectTotal.length} of ${kept.length}`, percent(withLines.length, kept.length)];
};

const figuresOf = (set: readonly LabelledReceipt[], outputs: readonly OcrOutput[]): readonly string[] => {
  const before = process.cpuUsage();
  const readings = outputs
    .map(({ pages }) => readingOf('jpeg', pages))
    .map((reading) => (reading.kind === 'receipt' ? reading : undefined));
  const ms = process.cpuUsage(before).user / 1000 + sumOf(outputs, ({ processorMs }) => processorMs);
  const scoresOf = (
    name: 'merchant' | 'date' | 'total' | 'tax',
    truths: (of: LabelledReceipt) => readonly (string | number)[],
  ) =>
    set.flatMap((labelled, i) => {
      const found = readings[i]?.[name];
      const labels = truths(labelled).map(String).map(letters).filter(Boolean);
      return labels.length === 0
        ? []
        : [
            {
              right: labels.includes(letters(String(found?.value))),
              sure: (found?.confidence ?? 0) >= RELIABLE_CONFIDENCE,
            },
          ];
    });
  const dates = scoresOf('date', (of) => of.dates);
  const totals = scoresOf('total', (of) => of.totals);
  const share = (some: typeof dates): string => percent(some.filter(({ right }) => right).length, some.length);
  const sure = [...dates, ...totals].filter((mark) => mark.sure);
  const priced = set.flatMap(({ prices }, i) =>
    prices.length > 0 ? [[readings[i]?.items.map(({ cents }) => cents) ?? [], prices] as const] : [],
  );
  return [
    ...[dates, totals, scoresOf('merchant', (of) => [of.merchant]), scoresOf('tax', (of) => of.taxes)].map(share),
    percent(2 * sumOf(priced, (pair) => inBoth(...pair)), priced.flat(2).length),
    `${sure.filter(({ right }) => right).length} of ${sure.length}`,
    ...storedFigures(set, readings),
    digits((1000 * set.length) / ms, 2),
    mebibytes(Math.max(...outputs.map(({ peakBytes }) => peakBytes))),
  ];
};

export const receipts = async (most: number): Promise<BenchReport> => {
  const [tesseract] = (await run('tesseract', ['--version']).catch(() => '')).match(/\d[\d.]+/) ?? [];
  const { SROIE, WILDRECEIPT, MADE_UP = 30 } = process.env;
  const sets = {
    'made-up scans': await syntheticReceipts(Math.min(most, Number(MADE_UP)), false),
    'made-up photos': await syntheticReceipts(Math.min(most, Number(MADE_UP)), true),
    ...(SROIE && { 'SROIE scans': sroie(SROIE) }),
    ...(WILDRECEIPT && { 'WildReceipt photos': wildReceipt(WILDRECEIPT) }),
  };
  const rows: string[][] = [];
  for (const [name, wholeSet] of Object.entries(sets))
    for (const engine of tesseract ? ['reader', 'tesseract'] : ['reader']) {
      const set = wholeSet.slice(0, most);
      const seen = await step(`${engine}: ${set.length} ${name}`, () => seenBy(engine, set));
      rows.push([engine === 'reader' ? `${set.length} ${name}` : 'the same by Tesseract', ...figuresOf(set, seen)]);
    }
  return {
    name: 'receipts',
    work: [
      'Each picture is read with one thread, and speed is by CPU time. A field is right if it equals its label, a merchant in all letters and digits. ' +
        `Prices of items are scored by F1. "Sure" counts the right ones among dates and totals with a confidence of ${RELIABLE_CONFIDENCE} or more. ` +
        '"Right spend" counts, among the receipts that a folder keeps unseen, those whose records add up to the labelled total. Those that are not stored "with lines" are stored as their total. ' +
        (tesseract
          ? `The text of Tesseract ${tesseract} goes through the same rules.`
          : 'Tesseract is not installed; its Debian package is tesseract-ocr.'),
    ],
    tables: [
      {
        head: [
          'receipts',
          'date',
          'total',
          'merchant',
          'tax',
          'prices',
          'sure',
          'right spend',
          'with lines',
          'a second and core',
          'peak memory',
        ],
        rows,
      },
    ],
  };
};
