/** The options of `try`. */
import { UsageError } from '@scs/client/errors';
import { MAPPING_OPTIONS } from '../import/mapping.ts';
import { outputOption, type Invocation, type Options } from '../shell/command.ts';
import { GENESIS_OPTIONS, KUBE_OPTIONS } from '../shell/options.ts';
import { LOOKUP_OPTION, MODEL_OPTION } from '../sql/lookups.ts';
import { BOUND_OPTIONS, EXPLAIN_OPTIONS, QUESTIONS_OPTION } from '../sql/options.ts';
import { NOTES_OPTION } from '../sql/notes-option.ts';

export const TRY_OPTIONS = {
  data: {
    value: 'PATH',
    help: 'one Vault: a file of CSV, Parquet, JSON Lines or Excel, a folder with one for each table,\nor postgresql://USER@HOST/DATABASE; repeatable',
  },
  subject: { value: 'COLUMN', help: 'the column that names the person, also as TABLE.COLUMN (default: guessed)' },
  identifier: { value: 'COLUMN', help: 'the column by which a join finds a person in several Vaults, such as email' },
  catalogue: { value: 'FILE', help: 'a description of the tables, in place of the inferred one' },
  ...MAPPING_OPTIONS,
  file: { short: 'f', value: 'FILE', help: 'statements, separated by semicolons; - reads standard input' },
  ...LOOKUP_OPTION,
  ...MODEL_OPTION,
  policy: {
    value: 'POLICY',
    help: "production (default), study, consumer, or the file of a policy's proposal or of group genesis build",
  },
  runs: {
    value: 'N',
    help: "answer N times, and show each number's typical error, and its interval's coverage and typical width",
  },
  within: {
    value: 'ERROR',
    help: 'spend what this takes: 2% of a typical cell, or ±100 for counts and sums; --budget is then the limit',
  },
  ...QUESTIONS_OPTION,
  budget: { value: 'PERCENT', help: 'spend this share of your budget' },
  epsilon: { value: 'E', help: 'in place of --budget: epsilon of the whole report in each Vault' },
  ...BOUND_OPTIONS,
  ...EXPLAIN_OPTIONS,
  usage: { value: 'USAGE', help: 'whose budget is spent (default analytics)' },
  vaults: { value: 'CHOICE', help: 'ask only these Vaults, such as north/main' },
  minimum: { value: 'N', help: "suppress cells of fewer people (default: the policy's minimum)" },
  output: outputOption('text, csv or json'),
  ...NOTES_OPTION,
  console: { help: 'ask in your browser' },
  'no-open': { help: 'with --console: print the link and start no browser' },
  ...GENESIS_OPTIONS,
  ...KUBE_OPTIONS,
} satisfies Options;

/** For the commands that ask a group unless they have `--data`. */
export const FILE_OPTIONS = {
  policy: { value: 'POLICY', help: 'with --data: production (default), study, consumer, or a file, as for try' },
  subject: { value: 'COLUMN', help: 'with --data: the column that names the person (default: guessed)' },
  identifier: { value: 'COLUMN', help: 'with --data: the column by which people are matched across Vaults' },
  catalogue: {
    value: 'FILE',
    help: 'with --data: a description of the tables, in place of the inferred one',
  },
  encoding: { value: 'NAME', help: 'with --data: of a CSV file without a byte order mark (default: UTF-8)' },
  sheet: { value: 'NAME', help: 'with --data: the sheet of a workbook' },
  mapping: { value: 'MAPPING', help: 'with --data: settings that replace a guess, as for try' },
} satisfies Options;

const FILE_OPTION_NAMES = [
  'policy',
  'runs',
  'subject',
  'identifier',
  'catalogue',
  'encoding',
  'sheet',
  'mapping',
] as const;

/** Throws UsageError. */
export const refuseFileOptions = ({ text }: Invocation<(typeof FILE_OPTION_NAMES)[number]>): void => {
  const given = FILE_OPTION_NAMES.find(text);
  if (given) throw new UsageError(`--${given} is about files. Give them with --data.`);
};
