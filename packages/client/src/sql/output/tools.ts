/** How each front end spells the settings that notes and errors name. */
import {
  asFlag,
  quoteLiteral,
  reworded,
  SETTINGS,
  spellOut,
  wordingOf,
  type Mention,
  type Message,
  type Note,
  type Setting,
  type Spelling,
  type Tool,
} from '@scs/protocol/core';
import { ScsError } from '../../errors.ts';
import type { PrintableAnswer } from './printable-answer.ts';

export type { Tool };

/** A tool lacks each setting that its vocabulary leaves out. */
type Vocabulary = Readonly<Partial<Record<Setting, Spelling>>>;

const each = (settings: readonly Setting[], spelling: Spelling): Vocabulary =>
  Object.fromEntries(settings.map((setting) => [setting, spelling]));

/** A field of a file or a form. `beforeValue` replaces its name where a value follows. */
const field =
  (name: string, beforeValue = `${name}:`): Spelling =>
  ({ value }) =>
    value === undefined ? name : `${beforeValue} ${valueText(value)}`;

const valueText = (value: NonNullable<Mention['value']>): string => {
  if (typeof value !== 'object') return String(value);
  const pairs = Object.entries(value).map(([name, number]) => `${name}=${number}`);
  return pairs.join('; ');
};

const asSqlSetting: Spelling = ({ setting, value }) =>
  value === undefined ? `scs.${setting}` : `scs.${setting} = ${quoteLiteral(valueText(value))}`;

/** The options of a library. `assign` stands between a name and its value. */
const libraryOptions = (assign: string, yes: string, names: Partial<Record<Setting, string>>): Vocabulary => {
  const { task, accuracy, model, connection } = SETTINGS;
  const settings = [...task, ...accuracy, ...model, ...connection, ...(Object.keys(names) as Setting[])];
  return each([...settings, 'clip', 'expect'], ({ setting, value }) => {
    const name = names[setting] ?? setting;
    if (setting === 'fresh' || setting === 'clip') return `\`${name}${assign}${yes}\``;
    if (value === undefined) return `\`${name}\``;
    const literal = setting === 'budget' ? Number.parseFloat(valueText(value)) : JSON.stringify(value);
    return `\`${name}${assign}${literal}\``;
  });
};

const CONNECTION_FLAGS = each(SETTINGS.connection, asFlag);

const MANIFEST_FIELDS: Vocabulary = {
  ...each(SETTINGS.model, (one) => field(`spec.fit.${one.setting}`)(one)),
  budget: field('spec.privacy.budget'),
  epsilon: field('spec.privacy.epsilon'),
  usage: field('spec.usage'),
  vaults: field('spec.coordination.vaults'),
  quorum: field('spec.coordination.quorum'),
  'max-fee': field('spec.maxFee'),
  name: field('metadata.name'),
};

export const VOCABULARIES: Readonly<Record<Tool, Vocabulary>> = {
  command: each(Object.values(SETTINGS).flat(), asFlag),
  // `result` only opens a result, so each remedy needs another command that runs a new Task.
  result: {
    ...CONNECTION_FLAGS,
    ...each([...SETTINGS.task, ...SETTINGS.accuracy], (one) => `sql ${asFlag(one)}`),
    ...each([...SETTINGS.model, 'clip', 'expect'], (one) => `fit ${asFlag(one)}`),
  },
  study: {
    ...CONNECTION_FLAGS,
    ...each([...SETTINGS.trial, 'max-fee', 'explain', 'chain-url'], asFlag),
    ...each(['formula', 'time', 'event', 'by', 'until', 'rounds', 'risks', 'expect', 'vaults', 'usage'], (one) =>
      field(`the field ${one.setting}`)(one),
    ),
    budget: field('budget', 'the field budget'),
  },
  submit: { ...MANIFEST_FIELDS, ...CONNECTION_FLAGS, ...each([...SETTINGS.accuracy, 'name', 'find-bounds'], asFlag) },
  signer: MANIFEST_FIELDS,
  console: {
    ...CONNECTION_FLAGS,
    budget: field('budget', 'a budget of'),
    within: field('"Accuracy"', 'an accuracy of'),
    questions: field('"Questions to come"'),
    expect: field('"Expected of a lift"'),
    vaults: field('"Vaults"'),
    quorum: field('"Fewest Vaults"'),
    by: field('"A curve for each"'),
    until: field('"Until"'),
    usage: field('"Purpose"'),
    fresh: field('"Ask again"'),
  },
  serve: {
    ...CONNECTION_FLAGS,
    ...each([...SETTINGS.accuracy, 'budget', 'vaults', 'quorum', 'minimum', 'usage', 'fresh'], asSqlSetting),
  },
  library: libraryOptions(': ', 'true', {
    bound: 'bounds',
    'max-fee': 'maxFee',
    'system-namespace': 'systemNamespace',
    'chain-url': 'chainUrl',
  }),
  python: libraryOptions('=', 'True', {
    bound: 'bounds',
    'max-fee': 'max_fee',
    'system-namespace': 'system_namespace',
    'chain-url': 'chain_url',
    catalogue: 'table',
    subject: 'subject',
    identifier: 'identifier',
    runs: 'runs',
  }),
};

export const messageIn = (tool: Tool, message: Message): string =>
  spellOut(message, tool, (one) => VOCABULARIES[tool][one.setting]?.(one));

export const textsIn = (tool: Tool, notes: readonly Note[]): string[] =>
  notes.map((note) => messageIn(tool, wordingOf(note)));

/** The texts of the returned notes are final, whichever tool prints them later. */
export const notesIn = (tool: Tool, notes: readonly Note[]): Note[] =>
  notes.map((note) => reworded(note, messageIn(tool, wordingOf(note))));

export const answerIn = (tool: Tool, answer: PrintableAnswer): PrintableAnswer => ({
  ...answer,
  tool,
  warnings: notesIn(tool, answer.warnings),
  ...(answer.fileNotes && { fileNotes: notesIn(tool, answer.fileNotes) }),
  tables: answer.tables.map((table) => ({ ...table, notes: notesIn(tool, table.notes) })),
});

/** Returns a `catch` handler that throws the error again, in the tool's words. */
export const rethrowIn =
  (tool: Tool) =>
  (cause: unknown): never => {
    throw cause instanceof ScsError ? cause.reword(messageIn(tool, cause.wording)) : cause;
  };
