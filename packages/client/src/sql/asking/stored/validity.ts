/** Whether a stored answer still means what it meant, and whether the Vaults have newer data. */
import { isDeepStrictEqual } from 'node:util';
import { ifSettable, mention, msg, type Message } from '@scs/protocol/core';
import { GROUP, type Task } from '@scs/protocol/resources';
import { isJoin, type ResolvedJoin, type ResolvedSql, type Table } from '@scs/protocol/sql';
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

/** A Task notes the last day that each Vault said it covered, as in `alder/main=2017-06-30,...`. */
const LAST_DAYS = `${GROUP}/last-days`;
const MAX_NOTED_VAULTS = 64;
const MAX_NAMED_VAULTS = 3;

export const lastDaysAnnotation = (vaults: readonly AskedVault[]): Record<string, string> => {
  const noted = vaults.flatMap(({ vault, period }) => (period ? [`${vault}=${period.last}`] : []));
  return noted.length > 0 ? { [LAST_DAYS]: noted.slice(0, MAX_NOTED_VAULTS).join() } : {};
};

/**
 * Warns if Vaults now cover later days than when the Task was asked. A Vault that the Task has no
 * note of can have had no data beyond the day of asking.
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
