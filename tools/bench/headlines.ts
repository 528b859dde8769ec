/** Chooses the recorded figures with which the manual's page of benchmarks begins. */

/** A cell of a benchmark's recorded tables. */
export interface Place {
  /** The row's first cell. Without it, the figure is the range of the whole column. */
  readonly row?: string;
  readonly column: string;
  /** For cells that leave their unit to the heading. */
  readonly unit?: string;
}

export interface Headline {
  readonly title: string;
  /** The anchor of the section that has the method. */
  readonly section: string;
  readonly benchmark: string;
  /** The table's first heading, where each size of the benchmark has its own table. */
  readonly size?: string;
  readonly own: Place;
  readonly peer: Place & { readonly name: string };
}

export const HEADLINES: readonly Headline[] = [
  {
    title: 'Error of five retail reports',
    section: 'accuracy-of-sql',
    benchmark: 'sql-accuracy',
    own: { column: 'SCS' },
    peer: { name: 'PipelineDP, given the best bounds', column: 'PipelineDP, vector' },
  },
  {
    title: '95 % error of a count over three Vaults',
    section: 'noise-over-many-vaults',
    benchmark: 'noise',
    own: { row: 'the same in SQL', column: '3 Vaults' },
    peer: { name: 'a trusted curator', row: 'a trusted curator', column: '3 Vaults' },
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
    title: 'Wait for a small Task, in warm pods',
    section: 'latency',
    benchmark: 'latency',
    own: { row: 'task in 4 warm pods, to the opened result', column: 'median' },
    peer: { name: 'a bare Job, in new pods', row: 'bare Job, 3 pods', column: 'median' },
  },
  {
    title: "Wait for a join of 600,000 rows, TPC-H's Q12",
    section: 'speed-of-tpc-h',
    benchmark: 'tpch-speed',
    own: { row: 'Q12', column: 'wait' },
    peer: { name: 'DuckDB', row: 'Q12', column: 'DuckDB' },
  },
  {
    title: 'Wait for a histogram of 100 million records',
    section: 'a-large-question',
    benchmark: 'question',
    size: '100,000,000 records',
    own: { row: 'elapsed, with the padding', column: 'question' },
    peer: { name: 'DuckDB', row: 'elapsed, with the padding', column: 'bare DuckDB' },
  },
  {
    title: 'CPU time of a report of weekly sales',
    section: 'speed-of-sql',
    benchmark: 'sql-speed',
    own: { row: '1. weekly sales', column: 'executor' },
    peer: { name: 'SmartNoise SQL', row: '1. weekly sales', column: 'SmartNoise SQL on DuckDB' },
  },
  {
    title: 'CPU time to join a million people across Vaults',
    section: 'joins',
    benchmark: 'joins',
    own: { row: '1,000,000 people', column: 'together' },
    peer: { name: 'DuckDB', row: '1,000,000 people', column: 'DuckDB' },
  },
  {
    title: 'Records imported',
    section: 'vault',
    benchmark: 'vault',
    size: '10,000,000 records',
    own: { row: 'import records', column: 'Vault' },
    peer: { name: 'DuckDB', row: 'import records', column: 'bare DuckDB' },
  },
  {
    title: 'Tasks finished, with fake Vaults',
    section: 'throughput',
    benchmark: 'throughput',
    own: { row: '1000', column: 'tasks/s' },
    peer: { name: 'Kubernetes Jobs', row: '1000', column: 'Jobs/s' },
  },
];
