/**
 * Labelled pictures of receipts: generated ones, and public sets that the user has put into a
 * folder.
 */
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, parse } from 'node:path';
import * as z from 'zod';
import { aReceiptPicture } from '../../../executor/src/testing/receipt-pictures.ts';
import { dataFolder } from '../../demo/folders.ts';

/** A field without a label is not scored. */
export interface LabelledReceipt {
  readonly file: string;
  readonly merchant: string;
  /** This has several dates if the label is ambiguous, as 03/04/18 is. */
  readonly dates: readonly string[];
  readonly totals: readonly number[];
  readonly taxes: readonly number[];
  readonly prices: readonly number[];
}

export const syntheticReceipts = async (count: number, photo: boolean): Promise<readonly LabelledReceipt[]> => {
  const folder = join(dataFolder(), 'receipts');
  mkdirSync(folder, { recursive: true });
  const receipts: LabelledReceipt[] = [];
  for (let i = 0; i < count; i++) {
    const seed = 1000 + (photo ? count : 0) + i;
    const { bytes, truth } = await aReceiptPicture(seed, photo);
    const file = join(folder, `${seed}.jpg`);
    writeFileSync(file, bytes);
    receipts.push({
      file,
      merchant: truth.merchant,
      dates: [truth.date],
      totals: [truth.total],
      taxes: [truth.tax],
      prices: truth.items.map(({ cents }) => cents),
    });
  }
  return receipts;
};

/** Matches 1,234.50 and 12,50, but not 12.500. */
const AMOUNT_WITH_TWO_DECIMALS = /[\d,.]*[.,]\d\d(?!\d)/;

/** Reads the first amount with two decimals in a label, if it has one. */
const centsIn = (label = ''): readonly number[] => {
  const digits = AMOUNT_WITH_TWO_DECIMALS.exec(label)?.[0];
  return digits === undefined ? [] : [Number(digits.replaceAll(/\D/g, ''))];
};

const MONTH_NAMES = ['jan', 'feb', 'mar', 'apr', 'may', 'jun', 'jul', 'aug', 'sep', 'oct', 'nov', 'dec'];

interface DateParts {
  readonly year: number;
  readonly month: number;
  readonly day: number;
}

/** The ways to read a printed date, valid or not. Day before month comes first. */
const dateReadings = (label: string): DateParts[] => {
  const [first = 0, second = 0, third = NaN] = (label.match(/\d+/g) ?? []).map(Number);
  const beginsWithYear = first > 999;
  const monthIndex = MONTH_NAMES.findIndex((name) => label.toLowerCase().includes(name));
  if (monthIndex >= 0) {
    const month = monthIndex + 1;
    return beginsWithYear ? [{ year: first, month, day: second }] : [{ day: first, month, year: second }];
  }
  if (beginsWithYear) return [{ year: first, month: second, day: third }];
  return [
    { day: first, month: second, year: third },
    { month: first, day: second, year: third },
  ];
};

const isoDate = ({ year, month, day }: DateParts): string => {
  const fullYear = year < 100 ? year + 2000 : year;
  return [fullYear, month, day].map((part) => String(part).padStart(2, '0')).join('-');
};

/**
 * Returns the ISO dates that a printed date can mean, without using the reader's rules. A date such
 * as 03/04/18 has two readings, unless `dayFirst` is set.
 */
const daysIn = (label = '', dayFirst = false): readonly string[] => {
  const valid = dateReadings(label)
    .map(isoDate)
    .filter((day) => z.iso.date().safeParse(day).success);
  return dayFirst ? valid.slice(0, 1) : valid;
};

/**
 * ICDAR 2019 SROIE, or any pictures in its layout: `img/NAME.jpg`, and `key/NAME.json` with
 * company, date and total.
 */
export const sroie = (folder: string): readonly LabelledReceipt[] =>
  readdirSync(join(folder, 'img'))
    .toSorted()
    .map((name) => {
      const key = z
        .record(z.string(), z.string())
        .parse(JSON.parse(readFileSync(join(folder, 'key', `${parse(name).name}.json`), 'utf8')));
      return {
        file: join(folder, 'img', name),
        merchant: key['company'] ?? '',
        dates: daysIn(key['date'], true),
        totals: centsIn(key['total']),
        taxes: [],
        prices: [],
      };
    });

const Annotated = z.object({
  file_name: z.string(),
  annotations: z.array(z.object({ text: z.string(), label: z.number() })),
});
/** The class numbers from WildReceipt's class_list.txt. */
const CLASSES = { merchant: 1, date: 7, price: 15, tax: 19, total: 23 };
/** Reads the set WildReceipt. It skips the photos that `test.txt` lists and the folder lacks. */
export const wildReceipt = (folder: string): readonly LabelledReceipt[] =>
  readFileSync(join(folder, 'test.txt'), 'utf8')
    .trim()
    .split('\n')
    .map((line): LabelledReceipt => {
      const { file_name, annotations } = Annotated.parse(JSON.parse(line));
      const texts = (field: keyof typeof CLASSES): string[] =>
        annotations.filter(({ label }) => label === CLASSES[field]).map(({ text }) => text);
      const taxes = texts('tax').flatMap(centsIn);
      return {
        file: join(folder, file_name),
        merchant: texts('merchant').join(''),
        dates: texts('date').flatMap((text) => daysIn(text)),
        totals: texts('total').flatMap(centsIn),
        // With several taxes, their sum is right too.
        taxes: taxes.length > 1 ? [...taxes, taxes.reduce((a, b) => a + b)] : taxes,
        prices: texts('price').flatMap(centsIn).filter(Boolean),
      };
    })
    .filter(({ file }) => existsSync(file));
