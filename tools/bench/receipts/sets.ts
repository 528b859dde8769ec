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
  /** More than one where the label leaves it open. */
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

/** Reads the first amount with two decimals in a label, if it has one. */
const centsIn = (label = ''): readonly number[] => {
  const digits = /[\d,.]*[.,]\d\d(?!\d)/.exec(label)?.[0];
  return digits === undefined ? [] : [Number(digits.replaceAll(/\D/g, ''))];
};
/**
 * Returns the ISO dates that a printed date can mean, without using the reader's rules. A date such
 * as 03/04/18 has two readings, unless `dayFirst` is set.
 */
const daysIn = (label = '', dayFirst = false): readonly string[] => {
  const month =
    'jan feb mar apr may jun jul aug sep oct nov dec'
      .split(' ')
      .findIndex((name) => label.toLowerCase().includes(name)) + 1;
  const [a = 0, b = 0, c = NaN] = (label.match(/\d+/g) ?? []).map(Number);
  const numeric =
    a > 999
      ? [[a, b, c]]
      : [
          [c, b, a],
          [c, a, b],
        ];
  return (month > 0 ? [a > 999 ? [a, month, b] : [b, month, a]] : numeric)
    .map(([y = 0, ...rest]) => [y < 100 ? y + 2000 : y, ...rest].map((part) => String(part).padStart(2, '0')).join('-'))
    .filter((day) => z.iso.date().safeParse(day).success)
    .slice(0, dayFirst ? 1 : 2);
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
/** WildReceipt: those photos of its `test.txt` that are there. */
export const wildReceipt = (folder: string): readonly LabelledReceipt[] =>
  readFileSync(join(folder, 'test.txt'), 'utf8')
    .trim()
    .split('\n')
    .map((line): LabelledReceipt => {
      const { file_name, annotations } = Annotated.parse(JSON.parse(line));
      const texts = (of: keyof typeof CLASSES) =>
        annotations.filter(({ label }) => label === CLASSES[of]).map(({ text }) => text);
      const taxes = texts('tax').flatMap(centsIn);
      return {
        file: join(folder, file_name),
        merchant: texts('merchant').join(''),
        dates: texts('date').flatMap((text) => daysIn(text)),
        totals: texts('total').flatMap(centsIn),
        taxes: taxes.length > 1 ? [...taxes, taxes.reduce((a, b) => a + b)] : taxes,
        prices: texts('price').flatMap(centsIn).filter(Boolean),
      };
    })
    .filter(({ file }) => existsSync(file));
