/** Turns docs/error-codes.yaml into a page and a type, and checks it against the source. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import * as z from 'zod';

const root = join(import.meta.dirname, '../../..');
const read = (file: string): string => readFileSync(join(root, file), 'utf8');

const text = z.string().min(1);
const code = z.string().regex(/^[A-Z][A-Za-z]+$/);
const Topic = z.union([
  z.strictObject({
    topic: text,
    about: text.optional(),
    codes: z.record(code, z.strictObject({ cause: text, fix: text })),
  }),
  z.strictObject({ topic: text, fix: text, codes: z.record(code, text) }),
]);
const ErrorTable = z.strictObject({ topics: z.array(Topic), notCodes: z.array(code) });
export type ErrorTable = z.infer<typeof ErrorTable>;

export const readErrorTable = (): ErrorTable => ErrorTable.parse(parse(read('docs/error-codes.yaml')));
const codesOf = ({ topics }: ErrorTable): string[] => topics.flatMap(({ codes }) => Object.keys(codes));

const section = (topic: z.infer<typeof Topic>): string => {
  if ('fix' in topic) {
    const rows = Object.entries(topic.codes).map(([name, cause]) => `| \`${name}\` | ${cause.replaceAll('\n', ' ')} |`);
    return [`## ${topic.topic}`, topic.fix, '', '| code | cause |', '|---|---|', ...rows].join('\n');
  }
  const entries = Object.entries(topic.codes).map(
    ([name, { cause, fix }]) => `### ${name}\n${cause}\n\n**To do:**\n${fix}`,
  );
  return [`## ${topic.topic}\n${topic.about ?? ''}`.trim(), ...entries].join('\n\n');
};

/** Keeps the hand-written text around the two markers. */
export const troubleshootingPage = ({ topics }: ErrorTable): string => {
  const [before, , after] = read('docs/troubleshooting.md').split(/(?<=<!-- Generated .* -->)\n|\n(?=<!-- end -->)/);
  return [before, ...topics.map(section), after].join('\n\n');
};

export const errorCodeType = (table: ErrorTable): string => {
  const members = codesOf(table).map((name) => `\n  | '${name}'`);
  return `// Generated from docs/error-codes.yaml by make generate.\nexport type ErrorCode =${members.toSorted().join('')};\n`;
};

/** Kubernetes' kinds, SQL's nodes, class names and comparisons look like codes, but raise none. */
const NO_CODE =
  /(?:\b(?:kind:|type:|name =|case)|==) '\w+'|\b(?:as|findAll|findOwn|struct|unary|streaming)\(\s*'\w+'|'\w+' in /g;
const CODE_PATTERNS = [
  // Any text of two or more capitalised words, wherever it stands.
  /'(?:\w+::)?((?:[A-Z][a-z]+){2,})'/g,
  // A single word, where a code is expected.
  /(?:\b(?:code|reason|CODE)(?::| =) |(?:Error|Fault|\bfault|[rR]efusal|Refused)\(\s*)['"]([A-Z]\w+)['"]/g,
  /- alert: (\w+)/g,
];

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
  const words = new Set(sources.values().flatMap((source) => source.match(/\b[A-Z]\w+/g) ?? []));
  const unlisted = [...sources].flatMap(([file, source]) => {
    const withoutLookalikes = source.replaceAll(NO_CODE, '');
    const usedCodes = new Set(
      CODE_PATTERNS.flatMap((pattern) => [...withoutLookalikes.matchAll(pattern)].map((match) => match[1]!)),
    );
    return [...usedCodes].filter((name) => !listed.includes(name)).map((name) => `${name} of ${file} is not listed`);
  });
  return [
    ...unlisted,
    ...listed.filter((name, i) => listed.indexOf(name) < i).map((name) => `${name} is listed twice`),
    ...listed.filter((name) => !words.has(name)).map((name) => `${name} is not in the source`),
  ];
};
