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
const runOcr = async (engine: string, set: readonly LabelledReceipt[]): Promise<readonly OcrOutput[]> => {
  const args = [join(import.meta.dirname, 'engine.ts'), engine, ...set.map(({ file }) => file)];
  const printed = await run(process.execPath, args, { timeoutMs: 3_600_000 });
  return printed
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as OcrOutput);
};

interface Sample {
  readonly label: LabelledReceipt;
  /** Undefined if the picture was not recognized as a receipt. */
  readonly reading: ReadReceipt | undefined;
}

interface FieldScore {
  readonly isRight: boolean;
  readonly isSure: boolean;
}

const percent = (part: number, whole: number): string => (whole === 0 ? '' : `${Math.round((100 * part) / whole)} %`);
const lettersAndDigits = (text: string): string => foldText(text).replaceAll(/[^\p{L}\d]/gu, '');
const countRight = (scores: readonly FieldScore[]): number => scores.filter(({ isRight }) => isRight).length;

/** Scores one field on each receipt that has a label for it. */
const scoreField = (
  samples: readonly Sample[],
  field: 'merchant' | 'date' | 'total' | 'tax',
  truthsOf: (label: LabelledReceipt) => readonly (string | number)[],
): FieldScore[] => {
  const scores: FieldScore[] = [];
  for (const { label, reading } of samples) {
    const truths = truthsOf(label).map(String).map(lettersAndDigits).filter(Boolean);
    if (truths.length === 0) continue;
    const found = reading?.[field];
    scores.push({
      isRight: truths.includes(lettersAndDigits(String(found?.value))),
      isSure: (found?.confidence ?? 0) >= RELIABLE_CONFIDENCE,
    });
  }
  return scores;
};

const occurrences = (prices: readonly number[], price: number): number =>
  prices.filter((other) => other === price).length;

/** The F1 score of the items' prices: twice the matches, over all read and labelled prices. */
const priceScore = (samples: readonly Sample[]): string => {
  let matches = 0;
  let allPrices = 0;
  for (const { label, reading } of samples) {
    if (label.prices.length === 0) continue;
    const found = reading?.items.map(({ cents }) => cents) ?? [];
    for (const price of new Set(found))
      matches += Math.min(occurrences(found, price), occurrences(label.prices, price));
    allPrices += found.length + label.prices.length;
  }
  return percent(2 * matches, allPrices);
};

/** Scores the records of the receipts that a folder's import would keep without a review. */
const storedFigures = (samples: readonly Sample[]): readonly string[] => {
  const catalogue = Catalogue.parse(parse(readFileSync(join(repository, 'examples/retail/catalogue.yaml'), 'utf8')));
  const kept = samples.flatMap(({ label, reading }) => {
    if (!reading) return [];
    const fields = fieldsOf(reading, catalogue);
    if (!isConfident(fields) || label.totals.length === 0) return [];
    return [{ totals: label.totals, records: recordsOf(fields, catalogue) }];
  });
  const withCorrectTotal = kept.filter(({ totals, records }) =>
    totals.includes(sumOf(records, (record) => Number(record['receipt.cents']))),
  );
  const withLines = kept.filter(({ records }) => records[0]!['receipt.item'] !== undefined);
  return [`${withCorrectTotal.length} of ${kept.length}`, percent(withLines.length, kept.length)];
};

const accuracyFigures = (samples: readonly Sample[]): readonly string[] => {
  const dates = scoreField(samples, 'date', (label) => label.dates);
  const totals = scoreField(samples, 'total', (label) => label.totals);
  const merchants = scoreField(samples, 'merchant', (label) => [label.merchant]);
  const taxes = scoreField(samples, 'tax', (label) => label.taxes);
  const sure = [...dates, ...totals].filter(({ isSure }) => isSure);
  return [
    ...[dates, totals, merchants, taxes].map((scores) => percent(countRight(scores), scores.length)),
    priceScore(samples),
    `${countRight(sure)} of ${sure.length}`,
  ];
};

const figuresOf = (set: readonly LabelledReceipt[], outputs: readonly OcrOutput[]): readonly string[] => {
  const before = process.cpuUsage();
  const readings = outputs
    .map(({ pages }) => readingOf('jpeg', pages))
    .map((reading) => (reading.kind === 'receipt' ? reading : undefined));
  const ms = process.cpuUsage(before).user / 1000 + sumOf(outputs, ({ processorMs }) => processorMs);
  const samples = set.map((label, i) => ({ label, reading: readings[i] }));
  return [
    ...accuracyFigures(samples),
    ...storedFigures(samples),
    digits((1000 * set.length) / ms, 2),
    mebibytes(Math.max(...outputs.map(({ peakBytes }) => peakBytes))),
  ];
};

/** The environment may name the folders of public sets, and the number of made-up receipts. */
const labelledSets = async (most: number): Promise<Record<string, readonly LabelledReceipt[]>> => {
  const { SROIE, WILDRECEIPT, MADE_UP = 30 } = process.env;
  const sets: Record<string, readonly LabelledReceipt[]> = {
    'made-up scans': await syntheticReceipts(Math.min(most, Number(MADE_UP)), false),
    'made-up photos': await syntheticReceipts(Math.min(most, Number(MADE_UP)), true),
  };
  if (SROIE) sets['SROIE scans'] = sroie(SROIE);
  if (WILDRECEIPT) sets['WildReceipt photos'] = wildReceipt(WILDRECEIPT);
  return sets;
};

/** Undefined if Tesseract is not installed. */
const tesseractVersion = async (): Promise<string | undefined> => {
  const printed = await run('tesseract', ['--version']).catch(() => '');
  return printed.match(/\d[\d.]+/)?.[0];
};

export const receipts = async (most: number): Promise<BenchReport> => {
  const tesseract = await tesseractVersion();
  const sets = await labelledSets(most);
  const rows: string[][] = [];
  for (const [name, wholeSet] of Object.entries(sets))
    for (const engine of tesseract ? ['reader', 'tesseract'] : ['reader']) {
      const set = wholeSet.slice(0, most);
      const seen = await step(`${engine}: ${set.length} ${name}`, () => runOcr(engine, set));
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
