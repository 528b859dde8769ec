/**
 * `serve` answers clients of PostgreSQL on this machine.
 *
 * `lacking` names options that shared code reads but `serve` does not offer. They count as not
 * given.
 */
import { parseSym } from '@scs/protocol/core';
import { UsageError } from '@scs/client/core';
import { DEFAULT_BUDGET_PERCENT, DEFAULT_ERROR } from '@scs/client/sql';
import { defineCommand, lacking, type InvocationOf, type Options } from '../../shell/command.ts';
import { GENESIS_OPTIONS, KUBE_OPTIONS, portOf } from '../../shell/options.ts';
import { askOptions, option, percentOption, QUESTIONS_OPTION } from '../../sql/options.ts';

const DEFAULT_CAP_PERCENT = 50;

const OPTIONS = {
  keys: { value: 'FOLDER', help: "the submitter's key folder (or $SCS_KEYS)" },
  cap: { value: 'SYM', help: 'the most to pay for all questions together (default 0: only what is free)' },
  'cap-budget': {
    value: 'PERCENT',
    help: `the most of your budget to spend, likewise (default ${DEFAULT_CAP_PERCENT}%)`,
  },
  'hide-noise': { help: 'deprecated: a number that is mostly noise is always NULL' },
  port: { value: 'PORT', help: 'port on 127.0.0.1 (default: any free one)' },
  'password-file': {
    value: 'FILE',
    help: 'keep the password in this file, which is made if it is missing (default: a new password)',
  },
  within: {
    value: 'ERROR',
    help: `the error that a question pays for, such as 2% (default: ${DEFAULT_ERROR}, for at most ${DEFAULT_BUDGET_PERCENT}% of the budget)`,
  },
  ...QUESTIONS_OPTION,
  budget: { value: 'PERCENT', help: 'the share that each question spends, unless a client sets scs.budget' },
  usage: { value: 'USAGE', default: 'analytics', help: 'what people must have consented to (default analytics)' },
  vaults: {
    value: 'CHOICE',
    help: 'ask only these Vaults: names, labels or the largest, such as "region=north, largest 10"',
  },
  quorum: { value: 'N', help: 'the fewest Vaults that must answer (default all)' },
  minimum: { value: 'N', help: "suppress cells of fewer people (default: the policy's minimum)" },
  ...GENESIS_OPTIONS,
  ...KUBE_OPTIONS,
} satisfies Options;
type ServeInvocation = InvocationOf<typeof OPTIONS>;

const run = async (invocation: ServeInvocation): Promise<void> => {
  const port = portOf(invocation);
  const caps = {
    fee: option(invocation, 'cap', 'an amount of SYM, such as 50', parseSym) ?? 0n,
    budget: percentOption(invocation, 'cap-budget', Infinity) ?? DEFAULT_CAP_PERCENT,
  };
  const { budget, questions } = askOptions(
    lacking(invocation, 'epsilon', 'bound', 'today', 'max-fee', 'name', 'fresh'),
  );
  const percentPerQuestion = budget ?? (questions === undefined ? DEFAULT_BUDGET_PERCENT : 0);
  if (percentPerQuestion > caps.budget)
    throw new UsageError(
      `One question may take ${percentPerQuestion}%, which is above the cap of ${caps.budget}%. Give a smaller --budget, give --questions, or raise --cap-budget.`,
    );
  const { runServer } = await import('@scs/pg-server');
  await runServer(invocation, {
    port,
    caps,
    passwordFile: invocation.text('password-file'),
    defaultOf: lacking(invocation, 'bound').text,
    onListening: invocation.out,
  });
};

export const serve = defineCommand({
  usage: 'kubectl symphony serve --keys FOLDER [--cap SYM] [--port PORT] [--password-file FILE]',
  about: `Listens on 127.0.0.1 and prints a connection string. Your keys stay in this process. Looking at tables, EXPLAIN and
questions that were answered before are free. No statement can raise the caps, which count from the start.`,
  options: OPTIONS,
  run,
});
