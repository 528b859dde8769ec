/** `tables` and `describe`: what can be asked in SQL. */
import { tablesOf } from '@scs/protocol/sql';
import { ScsError, UsageError } from '@scs/client/core';
import { describeLines, tableJson, tablesLines } from '@scs/client/sql';
import { findTable } from '@scs/client/planner';
import { CATALOGUE_OPTION } from '../../genesis/catalogue-file.ts';
import { defineCommand, outputOption, type Options } from '../../shell/command.ts';
import { formatOf, GENESIS_OPTIONS, KUBE_OPTIONS } from '../../shell/options.ts';
import { catalogueInUse, withVaults } from '../../sql/catalogue-in-use.ts';

const OPTIONS = {
  ...CATALOGUE_OPTION,
  keys: { value: 'FOLDER', help: "your key folder (or $SCS_KEYS), to see what the Vaults' rules let you ask" },
  output: outputOption('text or json'),
  ...GENESIS_OPTIONS,
  ...KUBE_OPTIONS,
} satisfies Options;

export const tables = defineCommand({
  usage: 'kubectl symphony tables',
  about: 'Lists each table with the Vaults that serve it, their size bands, and the periods that they say they cover.',
  options: OPTIONS,
  run: async (invocation) => {
    const format = formatOf(invocation, ['text', 'json']);
    const inUse = await catalogueInUse(invocation);
    const { catalogue } = inUse;
    const served = await Promise.all(tablesOf(catalogue).map((table) => withVaults(invocation, table, inUse)));
    invocation.out(
      format === 'json' ? JSON.stringify({ tables: served.map(tableJson) }, null, 2) : tablesLines(served).join('\n'),
    );
  },
});

export const describe = defineCommand({
  usage: 'kubectl symphony describe TABLE',
  about: `Shows each column that some Vault has, with its type, range, unit, granularity and values. Also shows which tables go
together with it, and each Vault with its size band and the period that it covers.`,
  options: OPTIONS,
  arguments: 1,
  run: async (invocation) => {
    const format = formatOf(invocation, ['text', 'json']);
    const name = invocation.positionals[0];
    if (name === undefined) throw new UsageError('Which table? kubectl symphony tables lists them.');
    if (/^tasks?(\/|$)/.test(name))
      throw new UsageError('describe shows a table. For a task, use kubectl symphony status task/NAME.');
    const inUse = await catalogueInUse(invocation);
    const { catalogue } = inUse;
    const table = findTable(name, tablesOf(catalogue));
    if (typeof table === 'string') throw new ScsError('SqlUnknownName', table);
    const served = await withVaults(invocation, table, inUse);
    invocation.out(format === 'json' ? JSON.stringify(tableJson(served), null, 2) : describeLines(served).join('\n'));
  },
});
