/**
 * Parses the values of `--allow` and `--retire`. Host data has 32 bytes, and a measurement has 48.
 */
import type { ChangeOf } from '@scs/protocol/governance';
import { UsageError } from '@scs/client/core';
import type { Options } from '../shell/command.ts';

export type AllowedBuilds = Pick<ChangeOf<'policy'>, 'allow' | 'allowHostData'>;
export const ALLOW_OPTION = {
  allow: {
    value: 'HEX[=COMMIT]',
    help: 'a measurement or host data with its commit, as kubectl symphony group measure prints it; repeatable',
  },
} satisfies Options;
export const COMMIT = /^(?:[0-9a-f]{40}|[0-9a-f]{64})$/;

/** Throws UsageError. */
export const parseFullCommit = (text: string): string => {
  if (!COMMIT.test(text))
    throw new UsageError(`"${text}" must be the whole name of a commit, as git rev-parse prints it.`);
  return text;
};

const isHostData = (value: string): boolean => value.length === 64;

/** Splits the values into measurements and host data, by their length. Throws UsageError. */
export const parseAllowOption = (texts: readonly string[]): AllowedBuilds => {
  const entries = texts.map((text) => {
    const [value = '', ...commit] = text.toLowerCase().split('=');
    return { value, named: commit.length > 0 && { source: parseFullCommit(commit.join('=')) } };
  });
  const allow = entries.flatMap(({ value, named: sourceField }) =>
    isHostData(value) ? [] : [{ measurement: value, ...sourceField }],
  );
  const allowHostData = entries.flatMap(({ value, named: sourceField }) =>
    isHostData(value) ? [{ hostData: value, ...sourceField }] : [],
  );
  return { ...(allow.length > 0 && { allow }), ...(allowHostData.length > 0 && { allowHostData }) };
};

export const parseRetireOption = (texts: readonly string[]): Pick<ChangeOf<'policy'>, 'retire' | 'retireHostData'> =>
  Object.groupBy(
    texts.map((text) => text.toLowerCase()),
    (value) => (isHostData(value) ? 'retireHostData' : 'retire'),
  );
