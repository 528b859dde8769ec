/** Turns docs/error-codes.yaml into a page and a type, and checks it against the source. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import * as z from 'zod';

const root = join(import.meta.dirname, '../../..');
const read = (file: string): string => readFileSync(join(root, file), 'utf8');

const text = z.string().min(1);
const code = z.string().regex(/^[A-Z][A-Za-z]+$/);
/** Each code of such a topic has its own cause and fix. */
const DetailedTopic = z.strictObject({
  topic: text,
  about: text.optional(),
  codes: z.record(code, z.strictObject({ cause: text, fix: text })),
});
/** The codes of such a topic have a cause each, and share one fix. */
const BriefTopic = z.strictObject({ topic: text, fix: text, codes: z.record(code, text) });
const ErrorTable = z.strictObject({
  topics: z.array(z.union([DetailedTopic, BriefTopic])),
  /** Words in the source that only look like error codes. */
  notCodes: z.array(code),
});
export type ErrorTable = z.infer<typeof ErrorTable>;

export const readErrorTable = (): ErrorTable => ErrorTable.parse(parse(read('docs/error-codes.yaml')));
const codesOf = ({ topics }: ErrorTable): string[] => topics.flatMap(({ codes }) => Object.keys(codes));

const briefSection = ({ topic, fix, codes }: z.infer<typeof BriefTopic>): string => {
  const rows = Object.entries(codes).map(([name, cause]) => `| \`${name}\` | ${cause.replaceAll('\n', ' ')} |`);
  return [`## ${topic}`, fix, '', '| code | cause |', '|---|---|', ...rows].join('\n');
};

const detailedSection = ({ topic, about = '', codes }: z.infer<typeof DetailedTopic>): string => {
  const introduction = `## ${topic}\n${about}`.trim();
  const entries = Object.entries(codes).map(([name, { cause, fix }]) => `### ${name}\n${cause}\n\n**To do:**\n${fix}`);
  return [introduction, ...entries].join('\n\n');
};

/** The line breaks after the marker `<!-- Generated ... -->` and before `<!-- end -->`. */
const EDGE_OF_GENERATED_PART = /(?<=<!-- Generated .* -->)\n|\n(?=<!-- end -->)/;

/** Keeps the hand-written text around the two markers. */
export const troubleshootingPage = ({ topics }: ErrorTable): string => {
  const [before, _oldSections, after] = read('docs/troubleshooting.md').split(EDGE_OF_GENERATED_PART);
  const sections = topics.map((topic) => ('fix' in topic ? briefSection(topic) : detailedSection(topic)));
  return [before, ...sections, after].join('\n\n');
};

export const errorCodeType = (table: ErrorTable): string => {
  const members = codesOf(table).map((name) => `\n  | '${name}'`);
  return `// Generated from docs/error-codes.yaml by make generate.\nexport type ErrorCode =${members.toSorted().join('')};\n`;
};

/** Kubernetes' kinds, SQL's nodes, class names and comparisons look like codes, but raise none. */
const LOOKALIKES = [
  // kind: 'ConfigMap', name = 'RangeError', case 'NotFound', === 'NotFound'
  /(?:\b(?:kind:|type:|name =|case)|==) '\w+'/,
  // findAll('ColumnRef', and other calls whose first argument is a name
  /\b(?:as|findAll|findOwn|struct|unary|streaming)\(\s*'\w+'/,
  // 'SelectStmt' in node
  /'\w+' in /,
];
const ANY_LOOKALIKE = new RegExp(LOOKALIKES.map(({ source }) => source).join('|'), 'g');

/** The first group of each pattern captures an error code. */
const CODE_PATTERNS = [
  // Any text of two or more capitalised words, wherever it stands: 'FeeAboveMaximum'
  /'(?:\w+::)?((?:[A-Z][a-z]+){2,})'/g,
  // A single word, where a code is expected: reason: 'Expired', fault('Expired'
  /(?:\b(?:code|reason|CODE)(?::| =) |(?:Error|Fault|\bfault|[rR]efusal|Refused)\(\s*)['"]([A-Z]\w+)['"]/g,
  // The name of a Prometheus alert in a chart
  /- alert: (\w+)/g,
];
const CAPITALISED_WORD = /\b[A-Z]\w+/g;

const codesRaisedIn = (source: string): Set<string> => {
  const withoutLookalikes = source.replaceAll(ANY_LOOKALIKE, '');
  const matches = CODE_PATTERNS.flatMap((pattern) => [...withoutLookalikes.matchAll(pattern)]);
  return new Set(matches.map((match) => match[1]!));
};

export const readSources = (): Map<string, string> => {
  const patterns = [
    '{*,packages/*}/src/**/*.ts',
    'packages/python/symphony_scs/*.py',
    'charts/*/templates/alerts.yaml',
  ];
  const files = globSync(patterns, { cwd: root, exclude: ['**/{testing,gen}/**', '**/*.test.ts'] });
  return new Map(files.map((file) => [file, read(file)]));
};

/**
 * Lists the codes that are missing, repeated or unused. The compiler can't check codes that pass
 * through a string, such as the reasons of conditions.
 */
export const tableProblems = (table: ErrorTable, sources: ReadonlyMap<string, string>): string[] => {
  const listed = [...codesOf(table), ...table.notCodes];
  const problems: string[] = [];
  for (const [file, source] of sources) {
    const unlisted = [...codesRaisedIn(source)].filter((name) => !listed.includes(name));
    for (const name of unlisted) problems.push(`${name} of ${file} is not listed`);
  }

  const repeated = listed.filter((name, i) => listed.indexOf(name) < i);
  for (const name of repeated) problems.push(`${name} is listed twice`);

  const wordsInSources = new Set(sources.values().flatMap((source) => source.match(CAPITALISED_WORD) ?? []));
  const unused = listed.filter((name) => !wordsInSources.has(name));
  for (const name of unused) problems.push(`${name} is not in the source`);
  return problems;
};
