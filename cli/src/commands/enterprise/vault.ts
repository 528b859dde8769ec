/**
 * The `vault` commands that apply to a whole Vault.
 *
 * `vault.call` runs the verb in the Vault's pod, and prints the answer. It forwards the command's
 * options by itself, except --file, --mapping, --subject and --output (vault/verb.ts).
 */
import { UsageError } from '@scs/client/core';
import { readMapping } from '../../import/mapping.ts';
import { outputOption, type CliCommand } from '../../shell/command.ts';
import { formatOf } from '../../shell/options.ts';
import { forwardedArguments } from '../../shell/programs.ts';
import { importLines, missingAdvice } from '../../vault/import-lines.ts';
import { awaitRegistration } from '../../vault/starting.ts';
import { sendImport } from '../../vault/upload.ts';
import { eachLine, vaultCommand } from '../../vault/verb.ts';

const BACKUP_ID = /^\d{8}T\d{6}Z$/;

/** Defines a command that prints the lines with which the Vault answers `verb`. */
const listing = (verb: string, about: string): CliCommand =>
  vaultCommand({
    verb,
    about,
    run: async ({ out, err }, vault) => {
      const lines = await vault.lines();
      for (const line of lines) out(line);
      if (lines.length === 0) err(`Vault ${vault.name} has no ${verb}.`);
    },
  });

export const vaultImport = vaultCommand({
  verb: 'import',
  usage: [
    '-f FILE [--table TABLE] [--subject COLUMN] [--mapping FILE] [--check]',
    '-f FILE --grant USAGES --basis TEXT',
    '--consents -f FILE [--check]',
    '--undo NUMBER',
    '--waive ID|TABLE',
  ],
  about: 'Sends a file of this machine to the Vault, once that runs. The same file a second time adds nothing.',
  options: {
    file: { short: 'f', value: 'FILE', help: 'the file (default: standard input)' },
    table: {
      value: 'TABLE',
      help: "the table of the records (default: the Vault's only one, or the file's name)",
    },
    subject: { value: 'COLUMN', help: 'the column that names the person (default: subject)' },
    grant: {
      value: 'USAGES',
      help: 'let these usages, such as analytics, use all in the file who have not decided otherwise',
    },
    basis: { value: 'TEXT', help: 'the ground for --grant, which is journaled and shown to each subject' },
    consents: { help: 'the file holds consents; without a mapping, in the columns subject, usage, state and time' },
    check: { help: 'store nothing: propose a mapping, and show what would be stored and lost' },
    mapping: {
      value: 'FILE',
      help: 'which column is what, as a check prints it: YAML or JSON, in a file or given here',
    },
    changed: {
      value: 'RULE',
      help: 'a row with a known key and other values: refuse (default), replace, add or ignore',
    },
    replace: { value: 'PERIOD', help: 'the file replaces the records of 2026-03, 2026-03-02..2026-03-08, or all' },
    'as-source': { value: 'NAME', help: 'the source whose records it replaces, if the period has those of several' },
    undo: { value: 'NUMBER', help: 'take back the import that "vault imports" lists under this number' },
    waive: {
      value: 'ID|TABLE',
      help: "answer without a refused file of consents, an import that a restore lost, or all of a table's",
    },
    format: { value: 'FORMAT', help: 'csv, parquet, jsonl or xlsx (default: what the first bytes say)' },
    encoding: { value: 'NAME', help: 'of a CSV file without a byte order mark, such as windows-1252 (default: UTF-8)' },
    'time-zone': {
      value: 'ZONE',
      help: "zone of the records' days and times, or of consent times without an offset, such as America/New_York",
    },
    name: { value: 'NAME', help: "the file's name in reports (default: its own)" },
  },
  run: async (invocation, vault) => {
    if (invocation.text('waive') !== undefined) {
      if ((invocation.text('file') ?? invocation.text('undo')) !== undefined)
        throw new UsageError('--waive takes neither a file nor --undo. Run one command for each.');
      return vault.call();
    }
    if (invocation.text('undo') !== undefined) {
      if (invocation.text('file') !== undefined)
        throw new UsageError('--undo takes no file. Take the import back, then load the file.');
      return vault.call();
    }
    const given = invocation.text('mapping');
    const mapping = given === undefined ? undefined : await readMapping(given);
    const domain = invocation.text('table') ?? mapping?.domain;
    if ((invocation.flag('consents') || mapping?.isOfConsents) && domain !== undefined)
      throw new UsageError('What is in the file? Give either --table TABLE or --consents.');
    await sendImport(invocation, vault, [
      ...forwardedArguments(invocation, ['subject']),
      ...(mapping ? [`--mapping=${mapping.json}`] : []),
      ...(mapping?.isOfConsents ? ['--consents'] : []),
      ...(mapping?.domain === undefined ? [] : [`--table=${domain}`]),
    ]);
    if (!invocation.flag('check')) await awaitRegistration(invocation, vault.name);
  },
});

export const vaultImports = vaultCommand({
  verb: 'imports',
  about: 'Shows the latest imports, oldest first, and then those that a restore lost.',
  options: { output: outputOption('text, or json with the figures of each producer') },
  run: async (invocation, vault) => {
    const format = formatOf(invocation, ['text', 'json']);
    const reports = (await vault.lines()).map((line): unknown => JSON.parse(line));
    if (format === 'json') invocation.out(JSON.stringify(reports, null, 2));
    else if (reports.length === 0) invocation.err(`Vault ${vault.name} has no imports.`);
    else invocation.out([...reports.flatMap(importLines), ...missingAdvice(reports)].join('\n'));
  },
});

export const vaultSources = vaultCommand({
  verb: 'sources',
  usage: ['[--compare] [--confirm SOURCE]'],
  about: 'Reads what is new in each entry of spec.sources, ahead of its schedule, and says what came.',
  options: {
    compare: { help: 'also compare all rows of databases and tables with the records' },
    confirm: { value: 'SOURCE', help: "let this read remove most of that source's records" },
  },
  run: (_invocation, vault) => vault.call(),
});

export const vaultReceipts = vaultCommand({
  verb: 'receipts',
  about: 'Reads the new pictures and PDFs in the folders that spec.receipts names, and says how far it is.',
  run: (_invocation, vault) => vault.call(),
});

export const vaultPayouts = vaultCommand({
  verb: 'payouts',
  usage: ['[--proofs]'],
  about: 'Shows the exact sums that the Vault owes to people and other producers.',
  options: { proofs: { help: 'print a line for each account instead, as "account claim --dividends" takes it' } },
  run: ({ out, err }, vault) => {
    let lines = 0;
    const print = eachLine((line) => {
      out(line);
      if (++lines % 256 === 0) err(`${lines} accounts so far`);
    });
    return vault.call([], print);
  },
});

export const vaultAudiences = listing(
  'audiences',
  "Each line has a task's uid, its submitter, when the audience expires, the task's name, and any offer.",
);

export const vaultActivate = vaultCommand({
  verb: 'activate',
  usage: [
    '--task TASK --message TEXT --code CODE [--until DAY]',
    '--task TASK --withdraw',
    '--task TASK --message TEXT',
  ],
  about: `With --code, the audience's members find an offer on their page, and no name leaves the Vault.
Without it, sends those who still consent to the address in spec.activation. After a failure, run it again.`,
  options: {
    task: { value: 'TASK', help: 'its name or uid, as "vault audiences" lists it' },
    message: { value: 'TEXT', help: "the offer's plain text, or what the webhook gets with each batch" },
    code: { value: 'CODE', help: "the offer's code, the same for every member" },
    until: { value: 'DAY', help: "the offer's last day in UTC (default: until the audience expires)" },
    withdraw: { help: "stop showing the audience's offer" },
  },
  run: ({ required, flag, text }, vault) => {
    required('task');
    if (flag('withdraw')) {
      if ((text('message') ?? text('code') ?? text('until')) !== undefined)
        throw new UsageError('--withdraw takes only --task. To replace an offer, leave out --withdraw.');
    } else {
      required('message');
      if (text('until') !== undefined) required('code');
    }
    return vault.call();
  },
});

export const vaultBackup = vaultCommand({
  verb: 'backup',
  about: 'Writes an encrypted backup to the place in spec.backup, and prints its id.',
  run: ({ out, err }, vault) =>
    vault.call(
      [],
      eachLine((line) => (BACKUP_ID.test(line) ? out(line) : err(line))),
    ),
});

export const vaultBackups = listing(
  'backups',
  'Prints the id of each backup at the place in spec.backup, oldest first.',
);

export const vaultRotateKey = vaultCommand({
  verb: 'rotate-key',
  about: "Reads go on meanwhile, and writes wait. The volume needs as much free room as the Vault's file takes.",
  run: async ({ out }, vault) => {
    await vault.call();
    out(`Vault ${vault.name} is encrypted under a new data key.`);
  },
});
