/** The options that `sql`, `try`, `fit` and `audience` share, with their lines of help. */
import type { CommandOptions } from '../shell/command.ts';
import { genesisOptions, keysOptions, kubeOptions } from '../shell/options.ts';

export const statementOptions = {
  ...kubeOptions,
  ...genesisOptions,
  file: { type: 'string', short: 'f' },
  lookup: { type: 'string', multiple: true },
  today: { type: 'string' },
  budget: { type: 'string' },
  epsilon: { type: 'string' },
  vaults: { type: 'string' },
  output: { type: 'string', short: 'o', default: 'text' },
} as const satisfies CommandOptions;
export const TODAY_HELP =
  '  --today DAY           current_date, as a date or a weekday such as monday for the latest (default: today in UTC)';

/** A command that pays for a Task takes these. */
export const taskOptions = {
  ...statementOptions,
  ...keysOptions,
  explain: { type: 'boolean' },
  quorum: { type: 'string' },
  'max-fee': { type: 'string' },
  name: { type: 'string' },
} as const satisfies CommandOptions;
export const TASK_HELP = `  --keys FOLDER         the submitter's key folder (or $SCS_KEYS)
  --vaults CHOICE       ask only these Vaults: names, labels or the largest, such as "region=north, largest 10"
  --quorum N            the fewest Vaults that must answer (default all)
  --max-fee SYM         refuse to pay more in all
  --name NAME           the name of the Task`;

/** A command that reads local files as Vaults takes these. */
export const dataOptions = {
  data: { type: 'string', multiple: true },
  policy: { type: 'string' },
  runs: { type: 'string' },
  subject: { type: 'string' },
  identifier: { type: 'string' },
  table: { type: 'string' },
  encoding: { type: 'string' },
  sheet: { type: 'string' },
  mapping: { type: 'string', multiple: true },
} as const satisfies CommandOptions;
export const MAPPING_HELP = `  --mapping MAPPING     settings that replace a guess: a file, or YAML such as 'timeZone: UTC';
                        FILE=MAPPING is for one file; repeatable
  --encoding NAME       of a CSV file that is neither UTF-8 nor UTF-16, such as windows-1252
  --sheet NAME          the sheet of a workbook`;
