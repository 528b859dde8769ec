/** Finds what the last release's manual tells its users to run. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

export interface Passage {
  readonly file: string;
  readonly text: string;
}

const PAGES = [
  'README.md',
  'docs/{start,guides,concepts,operate,reference}/*.md',
  'docs/older/{queries,training}.md',
  '{examples,charts}/*/README.md',
];
const BLOCK = /^(?<margin> *)```(?<language>\w+)\n(?<body>[^]*?)^\k<margin>```/gm;
/** A command goes on after a backslash, and within quotes. */
const COMMAND = /^ *(?:\$ )?kubectl symphony ((?:"[^"]*"|'[^']*'|\\\n|[^\n"'#|>])+)(?:> (\S+))?/gm;
const WORD = /"([^"]*)"|'([^']*)'|[^\s\\]+/g;

export const filesIn = (folder: string, patterns: string | readonly string[]): Passage[] =>
  globSync(patterns, { cwd: folder })
    .toSorted()
    .map((file) => ({ file, text: readFileSync(join(folder, file), 'utf8') }));

export const blocksIn = (folder: string, language: string): Passage[] =>
  filesIn(folder, PAGES).flatMap(({ file, text }) =>
    [...text.matchAll(BLOCK)]
      .filter(({ groups }) => groups?.['language'] === language)
      .map(([, margin = '', , body = '']) => ({ file, text: body.replaceAll(new RegExp(`^${margin}`, 'gm'), '') })),
  );

interface Call {
  readonly file: string;
  readonly args: readonly string[];
  /** The file that takes the call's output. */
  readonly output: string | undefined;
}

/** Each call of the plugin. The reference has only forms, such as `try [--data FILE]`. */
export const callsIn = (folder: string): Call[] =>
  filesIn(folder, PAGES)
    .filter(({ file }) => file !== 'docs/reference/commands.md')
    .flatMap(({ file, text }) =>
      [...text.matchAll(COMMAND)].map(([, line = '', output]) => ({
        file,
        output,
        args: [...line.matchAll(WORD)].map(([word, double, single]) => double ?? single ?? word),
      })),
    );

/** Each command of the reference, as a call with all its flags. */
export const referenceCallsIn = (folder: string): string[][] =>
  readFileSync(join(folder, 'docs/reference/commands.md'), 'utf8')
    .split(/^## /m)
    .filter((section) => /^[a-z]/.test(section))
    .map((section) => {
      const [heading = ''] = section.split('\n');
      const [common = ''] = /^\[Common flags\][^]*?\.$/m.exec(section) ?? [];
      const declared = [common, ...(section.match(/^\| `-[^`]*`/gm) ?? [])].join(' ');
      return [...heading.split(' '), ...(declared.match(/(?<=[` ])--?[a-z][a-z-]*/g) ?? [])];
    });
