/**
 * Measures intervals where noise hides a few heavy people, and what the allowance for them costs on ordinary data. Each
 * table is described by `table new`, and is asked in two Vaults at the default budget.
 *
 *   node tools/bench/sql/hidden-people.ts [RUNS] [PATTERN] [undeclared]
 *
 * PATTERN selects cases by name. With `undeclared`, the tables lack `heaviest`, as those of release 10 do.
 */
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { tableFileText, withTableFile } from '@scs/client/tables';
import { leadsWithClipped, quantilesOf } from '@scs/statistics/answer';
import { seededNormal, seededUniform } from '@scs/statistics/internal/numbers/gaussian.ts';
import { fileRecords, inferFromFiles, productionPolicy, studyPolicy } from '@scs/trial';
import { compared, coverageOf } from '../../../test/sql/coverage.ts';
import { redraws, type Redraw } from './redraws.ts';

interface Random {
  readonly uniform: () => number;
  readonly normal: () => number;
}

interface Case {
  readonly name: string;
  readonly people: number;
  /** The amounts of a person's rows. */
  readonly amounts: (person: number, random: Random) => number[];
  readonly statements: readonly string[];
  readonly isStudy?: boolean;
}

const COUNT = 'SELECT count(*) FROM sale';
const SUM = 'SELECT sum(amount) FROM sale';
const MEAN = 'SELECT avg(amount) FROM sale';
const BY_STORE = 'SELECT store, sum(amount) FROM sale GROUP BY 1';
const ONE_STORE = "SELECT sum(amount) FROM sale WHERE store = 'east'";
const STORES = ['north', 'east', 'south', 'west'];

const repeated = (rows: number, amount: () => number): number[] => Array.from({ length: rows }, amount);

const minority = (percent: number, rows: number, times: number): Pick<Case, 'name' | 'amounts'> => ({
  name: `heavy: ${percent} % have ${rows} rows of ${times} times the value`,
  amounts: (person, { uniform }) => {
    const usual = (): number => 10 + 40 * uniform();
    return person % 100 < percent ? repeated(rows, () => times * usual()) : [usual()];
  },
});

const pareto = (index: number): Case[] =>
  [1, 2, 3].map((sample) => ({
    name: `heavy: Pareto index ${index}, sample ${sample}`,
    people: 3000,
    amounts: (_, { uniform }) => [10 * uniform() ** (-1 / index)],
    statements: [SUM],
    isStudy: true,
  }));

const SHOPPERS: Pick<Case, 'name' | 'amounts'> = {
  name: 'ordinary: lognormal rows and values',
  amounts: (_, { normal }) => repeated(Math.ceil(2 * Math.exp(0.8 * normal())), () => 20 * Math.exp(0.6 * normal())),
};

const CASES: readonly Case[] = [
  { ...minority(1, 30, 2.3), people: 3000, statements: [SUM, MEAN, BY_STORE], isStudy: true },
  { ...minority(1, 30, 2.3), people: 3000, statements: [SUM] },
  { ...minority(1, 30, 2.3), people: 30_000, statements: [SUM, ONE_STORE] },
  { ...minority(5, 1, 30), people: 1000, statements: [SUM], isStudy: true },
  { ...minority(5, 30, 1), people: 500, statements: [COUNT], isStudy: true },
  { ...minority(4, 25, 4), people: 500, statements: [SUM, MEAN], isStudy: true },
  ...pareto(1.5),
  ...pareto(1.2),
  {
    name: 'ordinary: 1 to 5 rows',
    people: 400,
    amounts: (person, { uniform }) => repeated(1 + (person % 5), () => 10 + 40 * uniform()),
    statements: [SUM],
    isStudy: true,
  },
  { ...SHOPPERS, people: 3000, statements: [SUM, MEAN], isStudy: true },
  { ...SHOPPERS, people: 5000, statements: [SUM, MEAN] },
  { ...SHOPPERS, people: 30_000, statements: [COUNT, SUM, MEAN, BY_STORE, ONE_STORE] },
];

/** Writes the sales of two Vaults, and returns the files. */
const writeSales = (folder: string, { people, amounts }: Case, seed: number): string[] => {
  const random = { uniform: seededUniform(seed), normal: seededNormal(-seed) };
  const lines = [['customer_id,store,amount'], ['customer_id,store,amount']];
  for (let person = 0; person < people; person++)
    for (const amount of amounts(person, random)) {
      const store = STORES[Math.floor(STORES.length * random.uniform())];
      lines[Math.floor(person / 100) % 2]!.push(`${person + 1},${store},${amount.toFixed(2)}`);
    }
  return lines.map((ofVault, vault) => {
    const path = join(folder, `site-${vault}.csv`);
    writeFileSync(path, ofVault.join('\n'));
    return path;
  });
};

const percent = (share: number): string => `${Number((100 * share).toFixed(1))} %`;

const figuresOf = (draws: readonly Redraw[]): string[] => {
  const numbers = draws.flatMap(({ result, truth }) => compared(result, truth));
  const median = (read: (number: (typeof numbers)[number]) => number): number => quantilesOf(numbers, read)(0.5);
  const shareOf = (test: (draw: Redraw) => boolean): number => draws.filter(test).length / draws.length;
  return [
    coverageOf(numbers),
    median(({ low, high, truth }) => (high - low) / 2 / truth),
    median(({ value, truth }) => Math.abs(value / truth - 1)),
    shareOf(({ result }) => leadsWithClipped(result, result.columns.length - 1)),
    shareOf(({ result }) => result.scaling?.unchecked !== undefined),
  ].map(percent);
};

const [runs = '40', pattern = '', kind] = process.argv.slice(2);
console.log(
  'data | people | policy | statement | heaviest | coverage | half width | median error | clipped leads | warned',
);
for (const [seed, one] of CASES.entries()) {
  const { name, people, statements, isStudy } = one;
  if (!new RegExp(pattern).test(name)) continue;
  using folder = mkdtempDisposableSync(join(tmpdir(), 'hidden-people-'));
  const data = writeSales(folder.path, one, seed + 1);
  const [table] = await inferFromFiles('sale', data, { subject: 'customer_id', isProposal: true });
  const proposal = tableFileText([table!.definition]);
  const text = kind === 'undeclared' ? proposal.replaceAll(/, heaviest: \d+%|^heaviest.*/gm, '') : proposal;
  const declared = text.match(/(?<=heaviest: )\d+/g)?.join(', ') ?? 'none';
  using records = await fileRecords({ data, catalogue: withTableFile(text, 'sale.yaml', 'CatalogueInvalid') });
  for (const statement of statements) {
    const draws = await redraws(records, isStudy ? studyPolicy() : productionPolicy(), statement, {}, Number(runs));
    const policy = isStudy ? 'study' : 'production';
    console.log([name, people, policy, statement, declared, ...figuresOf(draws)].join(' | '));
  }
}
