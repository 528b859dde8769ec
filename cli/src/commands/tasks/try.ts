/** `try` answers statements over local files or dummy data, beside the truth. */
import { DEFAULT_BUDGET_PERCENT, DEFAULT_ERROR_PERCENT } from '@scs/client/sql';
import { MAPPING_HELP } from '../../import/mapping.ts';
import type { CliCommand } from '../../shell/command.ts';
import { GENESIS_HELP, KUBE_HELP } from '../../shell/options.ts';
import { LOOKUP_HELP } from '../../sql/lookups.ts';
import { BOUND_HELP, QUESTIONS_HELP } from '../../sql/options.ts';

const tryCommand: CliCommand = {
  help: `kubectl symphony try --data north.csv --data south.csv "SELECT ..." [--runs 200]
kubectl symphony try --data FOLDER [--console]
kubectl symphony try [--table FILE] "SELECT ..."

Answers on this machine as a group would, and shows the truth beside each number. It needs no cluster and no keys,
changes no file, keeps no copy, and protects nothing. Without a statement it opens a prompt.
Without --data it makes up dummy rows, for the tables of --table or else of your group.
A question spends what an error of ${DEFAULT_ERROR_PERCENT}% takes, and at most ${DEFAULT_BUDGET_PERCENT}% of your budget.

  --data PATH           one Vault: a file of CSV, Parquet, JSON Lines or Excel, or a folder with one for each table; repeatable
  --subject COLUMN      the column that names the person, also as TABLE.COLUMN (default: guessed)
  --identifier COLUMN   the column by which a join finds a person in several Vaults, such as email
  --table FILE          a description of the tables, in place of the inferred one
${MAPPING_HELP}
  -f, --file FILE       statements, separated by semicolons; - reads standard input
${LOOKUP_HELP}
  --policy POLICY       production (default), study, or the file of a policy's proposal or of genesis build
  --runs N              answer N times, and show each number's typical error and how often its interval held the truth
  --within ERROR        spend what this takes: 2% of a typical cell, or ±100 for counts and sums; --budget is then the limit
${QUESTIONS_HELP}
  --budget PERCENT      spend this share of your budget
  --epsilon E           in place of --budget: epsilon of the whole report in each Vault
${BOUND_HELP}
  --usage USAGE         whose budget is spent (default analytics)
  --vaults CHOICE       ask only these Vaults, such as north/main
  --minimum N           suppress cells of fewer people (default: the policy's minimum)
  -o, --output FORMAT   text, csv or json
  --console             ask in your browser
  --no-open             with --console: print the link and start no browser
${GENESIS_HELP}
${KUBE_HELP}`,
  arguments: 1,
  // Help and completion must work where DuckDB is not installed.
  run: async (invocation) => (await import('../../try/run.ts')).runTry(invocation),
};
export { tryCommand as try };
