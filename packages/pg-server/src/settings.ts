/** The settings that the server checks itself. PostgreSQL checks all others. */
import { isWithheld, type Settings } from './engine/calls.ts';
import { sqlError } from './wire/errors.ts';

/** Each stands for the option of the same name of `kubectl symphony sql`. */
export const QUESTION_OPTIONS = [
  'budget',
  'within',
  'questions',
  'bound',
  'vaults',
  'quorum',
  'minimum',
  'usage',
] as const;
const SWITCHES = ['scs.fresh', 'scs.adapt'];
const ON = /^(on|true|yes|1)$/i;
const OWN_NAMES = [...QUESTION_OPTIONS.map((name) => `scs.${name}`), ...SWITCHES];

export const DEFAULT_SETTINGS: Settings = {
  ...Object.fromEntries(QUESTION_OPTIONS.map((name) => [`scs.${name}`, ''])),
  'scs.fresh': 'off',
  'scs.adapt': 'on',
  client_encoding: 'UTF8',
};

/** Clients hear of these whenever they change. */
export const REPORTED = [
  'application_name',
  'DateStyle',
  'default_transaction_read_only',
  'in_hot_standby',
  'integer_datetimes',
  'IntervalStyle',
  'is_superuser',
  'server_encoding',
  'server_version',
  'session_authorization',
  'standard_conforming_strings',
  'TimeZone',
];

const UNITS_MS: Readonly<Record<string, number>> = { ms: 1, s: 1000, min: 60_000, h: 3_600_000, d: 86_400_000 };
const MAX_TIMEOUT_MS = 2 ** 31 - 1;

/** NaN if the text is no duration. */
export const durationMs = (text = '0'): number => {
  const [, number, unit = 'ms'] = /^\s*(\d+(?:\.\d+)?)\s*(ms|s|min|h|d)?\s*$/.exec(text) ?? [];
  return Math.round(Number(number) * UNITS_MS[unit]!);
};

/** Whether the server handles a SET of this name without asking PostgreSQL. */
export const isOwnSetting = (name: string): boolean =>
  isWithheld(name) || name.startsWith('scs.') || name === 'role' || name === 'session_authorization';

/** Validates a setting, and returns its value in canonical form. Throws SqlStateError. */
export const checkedSetting = (name: string, value: string): string => {
  const invalid = (takes: string): Error => sqlError('invalidParameterValue', `${name} takes ${takes}.`);
  if (name === 'client_encoding') {
    if (/^(utf-?8|unicode)$/i.test(value.replaceAll("'", ''))) return 'UTF8';
    if (/^sql_?ascii$/i.test(value)) return 'SQL_ASCII';
    throw invalid('UTF8 here');
  }
  if (name.endsWith('_timeout') && !(durationMs(value) <= MAX_TIMEOUT_MS)) throw invalid("a duration, such as '30s'");
  if (name === 'role' || name === 'session_authorization')
    throw sqlError('insufficientPrivilege', 'This server has one role.');
  if (name === 'scs.hide_noise') {
    if (ON.test(value)) return 'on';
    throw invalid('only on. Select low(x) and high(x) for the interval of a number that is mostly noise');
  }
  if (name.startsWith('scs.') && !OWN_NAMES.includes(name))
    throw sqlError(
      'undefinedObject',
      `There is no setting ${name}. There are ${OWN_NAMES.join(', ')}.`,
      'The caps are options of kubectl symphony serve, and no statement can change them.',
    );
  if (!SWITCHES.includes(name)) return value;
  if (!/^(on|true|yes|1|off|false|no|0)$/i.test(value)) throw invalid('on or off');
  return ON.test(value) ? 'on' : 'off';
};
