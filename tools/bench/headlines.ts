/** Chooses the recorded figures with which the manual's page of benchmarks begins. */

/** A cell of a benchmark's recorded tables. */
export interface Place {
  /** The row's first cell, unless the headline has `worstBy`. */
  readonly row?: string;
  readonly column: string;
}

export interface Headline {
  readonly title: string;
  /** The anchor of the section that has the method. */
  readonly section: string;
  readonly benchmark: string;
  /** The table's first heading, where each size of the benchmark has its own table. */
  readonly size?: string;
  /** Both figures are taken from the row that is highest in this column. */
  readonly worstBy?: string;
  readonly own: Place;
  /** Absent where no peer has done the same work. */
  readonly peer?: Place & { readonly name: string };
}

const ofInterface = (title: string, row: string): Headline => ({
  title,
  section: 'interfaces',
  benchmark: 'interfaces',
  size: '3,000,000 records',
  own: { row, column: 'wait' },
  peer: { name: 'DuckDB, without privacy', row, column: 'DuckDB' },
});

export const HEADLINES: readonly Headline[] = [
  {
    title: 'Error of the table, of five on data that tuned nothing, in which SCS is furthest behind',
    section: 'accuracy-of-sql',
    benchmark: 'sql-accuracy',
    size: 'planes',
    worstBy: 'SCS over PipelineDP',
    own: { column: 'SCS' },
    peer: { name: 'PipelineDP, given the best bounds', column: 'PipelineDP, vector' },
  },
  {
    title: '95 % error of a count over three Vaults, with each person in one',
    section: 'noise-over-many-vaults',
    benchmark: 'noise',
    own: { row: 'a person in one Vault, in SQL', column: '3 Vaults' },
    peer: { name: 'a trusted curator', row: 'a trusted curator, who counts a person once', column: '3 Vaults' },
  },
  {
    title: 'The same with people in all three, who count in each',
    section: 'noise-over-many-vaults',
    benchmark: 'noise',
    own: { row: 'a person in at most 3 Vaults, in SQL', column: '3 Vaults' },
    peer: { name: 'a trusted curator', row: 'a trusted curator, who counts a person 3 times', column: '3 Vaults' },
  },
  {
    title: "Useful answers from a year's budget under `production`, without options, on data that tuned nothing",
    section: 'a-years-budget',
    benchmark: 'sql-year',
    own: { row: 'viewers of films, held out', column: 'useful' },
  },
  {
    title: 'A hazard ratio, with its confidence interval',
    section: 'a-real-study',
    benchmark: 'flchain',
    own: { row: 'flchain: hazard ratio of high', column: 'medians of the runs' },
    peer: { name: 'lifelines, without privacy', row: 'flchain: hazard ratio of high', column: 'lifelines' },
  },
  {
    title: "A predictor's AUC on the Telco churn data: mean (worst run)",
    section: 'predictors',
    benchmark: 'predictor',
    own: { row: 'Telco churn, AUC', column: 'SCS' },
    peer: { name: 'LightGBM, without privacy', row: 'Telco churn, AUC', column: 'LightGBM' },
  },
  {
    title: 'Wait for a small applied Task, until its Secret',
    section: 'applied-tasks',
    benchmark: 'applied',
    own: { row: '1', column: 'apply to Secret, median' },
  },
  {
    title: 'Answers a minute, of 60 such Tasks at once',
    section: 'applied-tasks',
    benchmark: 'applied',
    own: { row: '60', column: 'answers a minute' },
  },
  ofInterface('Wait for `vault import` of a million records', 'vault import, of a third'),
  ofInterface('Wait for `sql` over three such Vaults', 'sql, another'),
  ofInterface('Wait for `try` on their files', 'try'),
  {
    title: "Wait for a join of 600,000 rows, TPC-H's Q12",
    section: 'speed-of-tpc-h',
    benchmark: 'tpch-speed',
    own: { row: 'Q12', column: 'wait' },
    peer: { name: 'DuckDB, without privacy', row: 'Q12', column: 'DuckDB' },
  },
  {
    title: 'Wait for a histogram of 100 million records',
    section: 'a-large-question',
    benchmark: 'question',
    size: '100,000,000 records',
    own: { row: 'elapsed, with the padding', column: 'question' },
    peer: { name: 'DuckDB, without privacy', row: 'elapsed, with the padding', column: 'bare DuckDB' },
  },
  {
    title: 'CPU time of a report of weekly sales, in the executor',
    section: 'speed-of-sql',
    benchmark: 'sql-speed',
    own: { row: '1. weekly sales', column: 'executor' },
    peer: { name: 'SmartNoise SQL, given its bounds', row: '1. weekly sales', column: 'SmartNoise SQL on DuckDB' },
  },
  {
    title: 'CPU time to join a million people across Vaults',
    section: 'joins',
    benchmark: 'joins',
    own: { row: '1,000,000 people', column: 'together' },
    peer: { name: 'DuckDB, without privacy', row: '1,000,000 people', column: 'DuckDB' },
  },
];
