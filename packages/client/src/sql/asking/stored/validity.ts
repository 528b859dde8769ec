/** Whether a stored answer still means what it meant, and whether the Vaults have newer data. */
import { isDeepStrictEqual } from 'node:util';
import { ifSettable, mention, msg, someOf, type Message } from '@scs/protocol/core';
import { GROUP, type Task } from '@scs/protocol/resources';
import { isJoin, type ResolvedJoin, type ResolvedSql, type Table } from '@scs/protocol/sql';
import type { ImportCount, TaskFacts } from '../../../result/facts.ts';
import type { AskedVault } from '../../../task/vault-availability.ts';

/**
 * Whether each column that the plan read is still derived in the same way. The catalogue's other
 * tables and columns don't matter.
 */
export const readsSameColumns = (resolved: ResolvedSql | ResolvedJoin, tables: readonly Table[]): boolean =>
  (isJoin(resolved) ? resolved.sides : [resolved]).every(({ domain, sources }) =>
    sources.every(({ name, table = domain, derivation }) => {
      const { columns = [], further = [] } = tables.find((one) => one.name === table) ?? {};
      return isDeepStrictEqual(
        [...columns, ...further].find((column) => column.name === name)?.attribute.derivation,
        derivation,
      );
    }),
  );

const MAX_NAMED_VAULTS = 3;

export interface LaterImports {
  /** The Vaults that have imported records since the answer. */
  readonly imported: readonly string[];
  /** The Vaults of which that can't be told. */
  readonly unknown: readonly string[];
}

/**
 * Compares a result's import counts with later ones (docs/design/side-channels.md, "The import count"). A count below
 * the result's own is of an offer that lags behind, and proves nothing.
 */
export const laterImports = (
  { importCounts = [] }: Pick<TaskFacts, 'importCounts'>,
  later: readonly ImportCount[],
): LaterImports => {
  const laterCounts = new Map(later.map(({ vault, imports }) => [vault, imports]));
  const imported: string[] = [];
  const unknown: string[] = [];
  for (const { vault, imports } of importCounts) {
    const count = laterCounts.get(vault);
    if (imports === undefined || count === undefined || count < imports) unknown.push(vault);
    else if (count > imports) imported.push(vault);
  }
  return { imported, unknown };
};

/**
 * Whether it is known that no Vault of a result has imported records since. `later` are the Vaults of a quote, or the
 * `importCounts` of a later result. Only the latter is exact, because an offer follows an import within a minute.
 */
export const isDataUnchanged = (result: Pick<TaskFacts, 'importCounts'>, later: readonly ImportCount[]): boolean => {
  const { imported, unknown } = laterImports(result, later);
  return Boolean(result.importCounts?.length) && imported.length === 0 && unknown.length === 0;
};

/** Only a command that has reused the answer has a setting to ask again. One that opens a Task by its name has none. */
export const importedWarning = (task: string, imported: readonly string[], isReused: boolean): Message => {
  const advice = isReused ? ifSettable(msg`, and ${mention('fresh')} asks again`) : '';
  return msg`Vaults have imported records since task/${task} was answered: ${someOf(imported, MAX_NAMED_VAULTS)}. Its answer may be outdated${advice}.`;
};

/** A Task notes the last day that each Vault said it covered, as in `alder/main=2017-06-30,...`. */
const LAST_DAYS = `${GROUP}/last-days`;
const MAX_NOTED_VAULTS = 64;

export const lastDaysAnnotation = (vaults: readonly AskedVault[]): Record<string, string> => {
  const noted = vaults.flatMap(({ vault, period }) => (period ? [`${vault}=${period.last}`] : []));
  return noted.length > 0 ? { [LAST_DAYS]: noted.slice(0, MAX_NOTED_VAULTS).join() } : {};
};

/**
 * Warns if Vaults now cover later days than when the Task was asked. Without an import count, that is the only sign of
 * newer data. A Vault that the Task has no note of can have had no data beyond the day of asking.
 */
export const laterPeriodWarning = (
  { metadata }: Pick<Task, 'metadata'>,
  askedAt: Date,
  vaults: readonly AskedVault[],
): Message | undefined => {
  const notes = metadata.annotations?.[LAST_DAYS]?.split(',') ?? [];
  const noted = new Map(notes.map((note) => note.split('=', 2) as [string, string]));
  const later = vaults.flatMap(({ vault, period }) =>
    period && period.last > (noted.get(vault) ?? askedAt.toISOString().slice(0, 10))
      ? [`${vault} until ${period.last}`]
      : [],
  );
  if (later.length === 0) return undefined;
  const others = later.length > MAX_NAMED_VAULTS ? `, and ${later.length - MAX_NAMED_VAULTS} more` : '';
  return msg`Vaults have announced later data since task/${metadata.name} was answered: ${later.slice(0, MAX_NAMED_VAULTS).join(', ')}${others}. The stored answer lacks it${ifSettable(msg`, and ${mention('fresh')} asks again`)}.`;
};
