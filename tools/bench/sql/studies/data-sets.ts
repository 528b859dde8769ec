/** The tables and the questions of the benchmark. Each table is called t, and its person id. */
import { publicDataSet } from '../../public-data.ts';

export interface DataSet {
  readonly name: string;
  /** Returns the DuckDB query that selects the table's rows. */
  readonly rows: () => Promise<string>;
  /** The SQL of each question, by its name. The noised number is in the last column. */
  readonly questions: Readonly<Record<string, string>>;
}

export interface PublicDataSet extends DataSet {
  readonly credit: string;
}

/** g is a group, a a skewed amount, b another amount, c a compact number, and yes a condition. */
const NINE_QUESTIONS = {
  counts: 'SELECT g, count(*) FROM t GROUP BY 1',
  'skewed mean': 'SELECT avg(a) FROM t',
  'means by group': 'SELECT g, avg(b) FROM t GROUP BY 1',
  'compact mean': 'SELECT avg(c) FROM t',
  sums: 'SELECT g, sum(a) FROM t GROUP BY 1',
  share: 'SELECT avg(CASE WHEN yes THEN 1 ELSE 0 END) FROM t',
  median: 'SELECT percentile_cont(0.5) WITHIN GROUP (ORDER BY b) FROM t',
  deviation: 'SELECT stddev(a) FROM t',
  correlation: 'SELECT corr(a, b) FROM t',
};

/** `columns` selects id, g, a, b, c and yes from the public data set, in that order. */
const published = (name: `${string}/${string}`, credit: string, columns: string): PublicDataSet => ({
  name: name.split('/')[1]!,
  credit,
  rows: async () =>
    `FROM (SELECT ${columns} FROM read_csv('${await publicDataSet(name)}', sample_size = -1)) own (id, g, a, b, c, yes)`,
  questions: NINE_QUESTIONS,
});

/** The product's constants may be tuned on these data sets. */
export const TUNING = [
  published('AER/PSID1976', 'Mroz 1987', "id, 'city_' || city, fincome, hhours, age, hours > 0"),
  published(
    'sampleSelection/RandHIE',
    'the RAND Health Insurance Experiment',
    "zper, 'female_' || female, round(meddol, 2), mdvis, round(xage)::INT, idp = 1",
  ),
  published(
    'survival/flchain',
    'Dispenzieri and others 2012',
    'id, sex, round(kappa, 2), round("lambda", 2), age, death = 1',
  ),
  published('AER/CPS1988', 'Bierens and Ginther 2001', "id, region, wage, experience, education, smsa = 'yes'"),
];

/** No constant may be tuned on these data sets. */
export const HELD_OUT = [
  published(
    'AER/CreditCard',
    'Greene 2003',
    "id, 'owner_' || owner, round(expenditure, 2), round(income, 2), round(age)::INT, card = 'yes'",
  ),
  published('AER/NMES1988', 'Deb and Trivedi 1997', "id, region, visits, round(income, 2), school, insurance = 'yes'"),
  published(
    'COUNT/rwm5yr',
    'the German Health Registry, by Hilbe',
    "id, 'female_' || female, docvis, round(hhninc, 2), age, outwork = 1",
  ),
  published(
    'openintro/loans_full_schema',
    'Lending Club, by OpenIntro',
    'id, grade, round(annual_income)::INT, loan_amount, interest_rate, term = 60',
  ),
];

/**
 * Builds the SQL of a repeatable draw between 0 and 1 for row `i`. Each salt gives another draw.
 */
const uniform = (salt: number): string => `((md5_number_lower(i || ' ${salt}') % 1000000 + 0.5) / 1e6)`;
/** Builds the SQL of exp(mu + sigma * z), where z is a normal draw by the Box-Muller transform. */
const lognormal = (mu: number, sigma: number): string =>
  `exp(${mu} + ${sigma} * sqrt(-2 * ln(${uniform(1)})) * cos(2 * pi() * ${uniform(2)}))`;

const madeUp = (name: string, count: number, columns: string, questions: DataSet['questions']): DataSet => ({
  name,
  rows: () => Promise.resolve(`SELECT ${columns} FROM range(${count}) numbers (i)`),
  questions,
});

/** Cases that release 5 got wrong. They were known when the constants were set. */
export const MADE_UP = [
  madeUp(
    'large sales',
    10_000,
    `i // 2 AS id, CASE WHEN i < 600 THEN 'Oslo' ELSE 'Rome' END AS g, round(1e4 + 5e4 * ${uniform(1)}, 2) AS a`,
    {
      'sum of 300 people': "SELECT sum(a) FROM t WHERE g = 'Oslo'",
      'sum of about 30 people': "SELECT sum(a) FROM t WHERE g = 'Oslo' AND a < 12500",
    },
  ),
  madeUp(
    'pay',
    10_000,
    `i AS id, 'team_' || (i // 2 % 4) AS g, CASE WHEN i < 2 THEN 2e6 ELSE ${lognormal(11, 0.55)} END::INT AS a`,
    {
      sums: NINE_QUESTIONS.sums,
      mean: NINE_QUESTIONS['skewed mean'],
    },
  ),
  madeUp(
    '1 % of 5,000 lab values are high',
    5000,
    `i AS id, round(CASE WHEN i < 50 THEN 3 + 15 * ${uniform(3)} ELSE ${lognormal(0, 0.2)} END, 2) AS a`,
    { mean: NINE_QUESTIONS['skewed mean'], deviation: NINE_QUESTIONS.deviation },
  ),
  madeUp(
    'claims',
    6900,
    `floor(12000 * ${uniform(3)})::INT AS id, 'cover_' || (id % 3) AS g, round(${lognormal(6.8, 0.9)}, 2) AS b`,
    {
      means: NINE_QUESTIONS['means by group'],
    },
  ),
  madeUp(
    '5 % of 1,000 add 30 times more',
    1000,
    `i AS id, (${lognormal(4.6, 0.2)} * CASE WHEN i < 50 THEN 30 ELSE 1 END)::INT AS a`,
    {
      sum: 'SELECT sum(a) FROM t',
      mean: NINE_QUESTIONS['skewed mean'],
      deviation: NINE_QUESTIONS.deviation,
    },
  ),
];
