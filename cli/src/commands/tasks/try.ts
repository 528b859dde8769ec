/** `try` answers statements over local files or dummy data, beside the truth. */
import { DEFAULT_BUDGET_PERCENT, DEFAULT_ERROR } from '@scs/client/sql';
import { defineCommand } from '../../shell/command.ts';
import { TRY_OPTIONS } from '../../try/options.ts';

const tryCommand = defineCommand({
  usage: `kubectl symphony try --data north.csv --data south.csv "SELECT ..." [--runs 200]
kubectl symphony try --data FOLDER [--console]
kubectl symphony try [--catalogue FILE] "SELECT ..."`,
  about: `Answers on this machine as a group would, and shows the truth beside each number. It needs no cluster and no keys,
changes no file, keeps no copy, and protects nothing. Without a statement it opens a prompt.
Without --data it makes up dummy rows, for the tables of --catalogue or else of your group.
A question spends what an error of ${DEFAULT_ERROR} takes, and at most ${DEFAULT_BUDGET_PERCENT}% of your budget.`,
  options: TRY_OPTIONS,
  arguments: 1,
  // Imported here, because help and completion must work where DuckDB is not installed.
  run: async (invocation) => (await import('../../try/run.ts')).runTry(invocation),
});
export { tryCommand as try };
