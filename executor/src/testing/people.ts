/** Generated people and their purchases, in pairs of data sets that differ in one person. */
import * as fc from 'fast-check';

/** A record, with the fields of an import file. */
export interface Purchase {
  readonly subject: string;
  /** Identifies the record among its subject's records. Other people may use the same name. */
  readonly receipt: string;
  readonly day: string;
  readonly commodity: string;
  readonly age: string;
  readonly cents: number;
  /** Set for a record of the second table. */
  readonly isRefund?: true;
}
/** The person in whom the two data sets differ. */
export const ANN = 'ann';
/** Ann consents and has budget, unless the data sets say otherwise. */
export type AnnStanding = 'has never consented' | 'consents to another usage' | 'has budget for one task';
export interface Neighbours {
  /** Ann's position in the Vault's order of subjects. The default is first. */
  readonly place?: 'first' | 'last' | undefined;
  readonly standing?: AnnStanding | undefined;
  /** How Ann's records differ in the second data set. */
  readonly kind: 'other values' | 'no records';
  readonly sides: readonly [readonly Purchase[], readonly Purchase[]];
}

const MAX_RECORDS = 4;
const values = fc.record({
  day: fc.constantFrom('2017-03-01', '2017-06-15', '2017-11-30'),
  commodity: fc.constantFrom('COFFEE', 'TEAS', 'SOAP'),
  age: fc.constantFrom('19-24', '45-54', 'unknown'),
  cents: fc.integer({ min: 0, max: 20_000 }),
});
const named = (subject: string, records: readonly Omit<Purchase, 'subject' | 'receipt'>[]): readonly Purchase[] =>
  records.map((record, i) => ({ subject, receipt: `r${i}`, ...record }));
const recordsOf = (subject: string, least: number): fc.Arbitrary<readonly Purchase[]> =>
  fc.array(values, { minLength: least, maxLength: MAX_RECORDS }).map((records) => named(subject, records));

/** Ann's records come first in the file, so that they can displace the records of others. */
export const neighbours = (kind: Neighbours['kind'], people: number): fc.Arbitrary<Neighbours> => {
  const others = fc.tuple(...Array.from({ length: people }, (_, i) => recordsOf(`subject ${i}`, 1)));
  // Each record keeps its age, because the number of cells that a person's records fall into affects the time of every
  // query (docs/design/side-channels.md, "The same work whoever matches").
  const own = fc.array(fc.tuple(values, values), { minLength: 1, maxLength: MAX_RECORDS });
  return fc.tuple(others, own).map(([all, hers]) => {
    const rest = all.flat();
    const first = hers.map(([one]) => one);
    const second = kind === 'no records' ? [] : hers.map(([one, other]) => ({ ...other, age: one.age }));
    return {
      kind,
      sides: [
        [...named(ANN, first), ...rest],
        [...named(ANN, second), ...rest],
      ],
    };
  });
};

const COMMODITIES = ['COFFEE', 'TEAS', 'SOAP'];
const DAYS = ['2017-03-01', '2017-06-15', '2017-11-30'];
const AGES = ['19-24', '45-54', 'unknown'];

export const crowd: readonly Purchase[] = Array.from({ length: 24 }, (_, i) =>
  named(
    `subject ${i}`,
    COMMODITIES.slice(0, 1 + (i % 3)).map((commodity) => ({
      commodity,
      day: '2017-03-01',
      age: i % 2 ? '19-24' : '45-54',
      cents: 100 * i,
    })),
  ),
).flat();

const everywhere = AGES.flatMap((age) =>
  COMMODITIES.flatMap((commodity) => DAYS.map((day) => ({ age, commodity, day, cents: 90_000 }))),
);
/** Each of these exceeds the bounds in her own way. */
export const ANNS = {
  'many expensive records in every cell': named(ANN, everywhere),
  'all records in one cell, and no tea': named(
    ANN,
    everywhere.map((_, i) => ({
      age: '45-54',
      commodity: i % 2 ? 'COFFEE' : 'SOAP',
      day: '2017-06-15',
      cents: 10 ** 12,
    })),
  ),
  'refunds that cancel her purchases in other cells': named(
    ANN,
    everywhere.map((record) => ({ ...record, cents: 90_000 * (1 - AGES.indexOf(record.age)) })),
  ),
  'one record just above a bound of 5000': named(ANN, [{ ...everywhere[0]!, cents: 5001 }]),
};

/** The first of `ANNS` exceeds every bound, so her loss comes close to the charge. */
export const extremeNeighbours = (place: 'first' | 'last', standing?: AnnStanding): Neighbours => ({
  kind: 'no records',
  sides: [[...ANNS['many expensive records in every cell'], ...crowd], crowd],
  place,
  standing,
});
