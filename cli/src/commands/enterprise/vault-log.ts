/** `vault log` lists the uses of a Vault (docs/design/governance.md, "A Vault's audit log"). */
import { useOutcomes } from '@scs/protocol/rules';
import { ScsError, UsageError } from '@scs/client/core';
import type { ShownUse } from '@scs/console/api';
import { defineCommand, outputOption, type Invocation } from '../../shell/command.ts';
import { formatOf, GENESIS_OPTIONS, VAULT_OPTIONS } from '../../shell/options.ts';
import { filterOf } from '../../vault/log/log-filter.ts';
import { CSV_HEADER, useCsv, useLines } from '../../vault/log/log-formats.ts';
import { addressOf, ownersView, readLog } from '../../vault/log/read-log.ts';
import { vaultName } from '../../vault/verb.ts';

const TEXT_LIMIT = 20;

const limitOption = (invocation: Invocation<'limit'>): number | undefined => {
  const text = invocation.text('limit');
  if (text !== undefined && !/^[1-9]\d{0,8}$/.test(text)) throw new UsageError('--limit takes a number from 1 on.');
  return text === undefined ? undefined : Number(text);
};

/** Prints each use as it comes, because a log can be longer than the memory. */
interface UsePrinter {
  readonly print: (use: ShownUse) => void;
  readonly end?: () => void;
}

const textPrinter = ({ out }: Invocation, linesOf: (use: ShownUse) => string[]): UsePrinter => {
  let isFirst = true;
  return {
    print: (use) => {
      const gap = isFirst ? [] : [''];
      out([...gap, ...linesOf(use)].join('\n'));
      isFirst = false;
    },
  };
};

const csvPrinter = ({ out }: Invocation): UsePrinter => {
  let hasHeader = false;
  return {
    print: (use) => {
      out(hasHeader ? useCsv(use) : `${CSV_HEADER}\n${useCsv(use)}`);
      hasHeader = true;
    },
    end: () => {
      if (!hasHeader) out(CSV_HEADER);
    },
  };
};

/** Prints an array. It lags one use behind, because the final use takes no comma. */
const jsonPrinter = ({ out }: Invocation): UsePrinter => {
  let pending: ShownUse | undefined;
  return {
    print: (use) => {
      out(pending ? `${JSON.stringify(pending)},` : '[');
      pending = use;
    },
    end: () => out(pending ? `${JSON.stringify(pending)}\n]` : '[]'),
  };
};

const PRINTERS = { text: textPrinter, csv: csvPrinter, json: jsonPrinter };

export const vaultLog = defineCommand({
  usage: 'kubectl symphony vault log NAME -n NAMESPACE [--since DAY] [--submitter NAME] [--verify] [-o csv]',
  about: `Lists the uses of a Vault, newest first: who asked what, the columns, the budget, the earnings and the outcome.
A text is shown only if this machine's planner finds that it is what ran. Otherwise the plan is described.`,
  options: {
    since: { value: 'DAY', help: 'from this day on, in UTC' },
    until: { value: 'DAY', help: 'up to and including this day' },
    submitter: { value: 'NAME', help: 'the uses of this actor, by name or address' },
    table: { value: 'TABLE', help: 'the uses that read this table, by its full name' },
    column: { value: 'COLUMN', help: 'the uses that read a column of this name' },
    outcome: { value: 'OUTCOME', help: `${useOutcomes.join(', ')}` },
    task: { value: 'TASK', help: 'one Task, by name or uid, with its whole plan' },
    limit: { value: 'N', help: `only the newest N (default: ${TEXT_LIMIT} as text, and all as csv or json)` },
    verify: {
      help: "check each line against the masters' certificate and the Vault's journal; exit code 1 if one fails",
    },
    output: outputOption('text, csv or json'),
    ...GENESIS_OPTIONS,
    ...VAULT_OPTIONS,
  },
  arguments: 1,
  run: async (invocation) => {
    const format = formatOf(invocation, ['text', 'csv', 'json']);
    const vault = vaultName(invocation.positionals[0]);
    const filter = filterOf(invocation);
    const limit = limitOption(invocation) ?? (format === 'text' ? TEXT_LIMIT : undefined);
    const view = await ownersView(invocation, vault);
    const submitter = addressOf(invocation.text('submitter'), view.members);
    const former = view.members.find(({ successor }) => submitter !== undefined && successor === submitter);
    if (former)
      invocation.err(`This includes the earlier key ${former.address} only if the Vault has accepted the new one.`);

    const verify = invocation.flag('verify') ? 'journal' : undefined;
    const showsPlan = filter.task !== undefined;
    const printer = PRINTERS[format](invocation, (use: ShownUse) => useLines(use, view.policy, showsPlan));
    const counts = { all: 0, ok: 0, open: 0, failed: 0 };
    await readLog(invocation, vault, view, { ...filter, submitter, limit, verify }, (use) => {
      counts.all++;
      if (use.verified) counts[use.verified]++;
      printer.print(use);
    });
    printer.end?.();

    if (counts.all === 0) invocation.err(`The log of Vault ${vault} has no such use.`);
    if (counts.all === limit && invocation.text('limit') === undefined)
      invocation.err(`These are the newest ${limit}. For more, give --limit N or -o csv.`);
    if (counts.failed > 0)
      throw new ScsError('VerificationFailed', `${counts.failed} of ${counts.all} lines failed their check.`);
    if (verify) invocation.err(`Verified: ${counts.ok}. Not final yet: ${counts.open}.`);
  },
});
