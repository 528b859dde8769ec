/**
 * Parses the values of `--allow` and `--retire`, which say what an enclave may attest. Their length
 * tells the two kinds apart: host data has 32 bytes, and a measurement has 48.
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

const HOST_DATA_HEX_DIGITS = 64;
const isHostData = (value: string): boolean => value.length === HOST_DATA_HEX_DIGITS;

/** Parses HEX[=COMMIT]. A policy calls the commit `source`. */
const parseBuild = (text: string): { value: string; source?: string } => {
  const [value = '', ...afterEquals] = text.toLowerCase().split('=');
  if (afterEquals.length === 0) return { value };
  return { value, source: parseFullCommit(afterEquals.join('=')) };
};

/** Splits the values into measurements and host data. Throws UsageError. */
export const parseAllowOption = (texts: readonly string[]): AllowedBuilds => {
  const allow: { measurement: string; source?: string }[] = [];
  const allowHostData: { hostData: string; source?: string }[] = [];
  for (const { value, ...sourceIfGiven } of texts.map(parseBuild)) {
    if (isHostData(value)) allowHostData.push({ hostData: value, ...sourceIfGiven });
    else allow.push({ measurement: value, ...sourceIfGiven });
  }
  return { ...(allow.length > 0 && { allow }), ...(allowHostData.length > 0 && { allowHostData }) };
};

export const parseRetireOption = (texts: readonly string[]): Pick<ChangeOf<'policy'>, 'retire' | 'retireHostData'> =>
  Object.groupBy(
    texts.map((text) => text.toLowerCase()),
    (value) => (isHostData(value) ? 'retireHostData' : 'retire'),
  );
