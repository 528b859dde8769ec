/** Reads the options of `vault log` that choose its lines. */
import { DAY_MS } from '@scs/protocol/core';
import { useOutcomes, type UseFilter } from '@scs/protocol/rules';
import { UsageError } from '@scs/client/core';
import type { Invocation } from '../../shell/command.ts';

/** Returns the start of the day, in UTC. */
const dayOption = (
  invocation: Pick<Invocation<'since' | 'until'>, 'text'>,
  name: 'since' | 'until',
): number | undefined => {
  const text = invocation.text(name);
  if (text === undefined) return undefined;
  const time = Date.parse(text);
  if (!Number.isNaN(time) && new Date(time).toISOString().slice(0, 10) === text) return time;
  throw new UsageError(`--${name} takes a day, such as 2026-03-31.`);
};

export const filterOf = (
  invocation: Pick<Invocation<'outcome' | 'until' | 'since' | 'table' | 'column' | 'task'>, 'text'>,
): UseFilter => {
  const given = invocation.text('outcome');
  const outcome = useOutcomes.find((name) => name === given);
  if (given !== undefined && !outcome) throw new UsageError(`--outcome takes ${useOutcomes.join(', ')}.`);
  const until = dayOption(invocation, 'until');
  return {
    since: dayOption(invocation, 'since'),
    until: until === undefined ? undefined : until + DAY_MS,
    table: invocation.text('table'),
    column: invocation.text('column'),
    task: invocation.text('task'),
    outcome,
  };
};
