/** Writes small exports, and asks a trial about them. */
import { mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { textsOf } from '@scs/protocol/core';
import { ScsError } from '@scs/client/errors';
import { fileRecords, Trial, type FileOptions } from '../index.ts';

/** The content of each file, by its path. The first folder of a path is the site. */
export type Files = Readonly<Record<string, string | Uint8Array>>;

export const csv = (header: string, count: number, row: (i: number) => readonly unknown[]): string =>
  [header, ...Array.from({ length: count }, (_, i) => row(i + 1).join()), ''].join('\n');

export const written = (files: Files) => {
  const folder = mkdtempDisposableSync(join(tmpdir(), 'scs-export-'));
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(folder.path, name)), { recursive: true });
    writeFileSync(join(folder.path, name), content);
  }
  const data = [...new Set(Object.keys(files).map((name) => join(folder.path, name.split('/')[0]!)))].toSorted();
  return { ...folder, data };
};

/** Clean files get these too: what was guessed, and how people are bounded. */
const ROUTINE =
  /^This is a trial|taken to (be named|name the person)|finds its person through|assumes that these tables have no people|is a key:|maxRows|to find a bound/;

export interface Outcome {
  /** The true value of the first row's last column. A refusal has none. */
  readonly value?: number;
  /** The notes, warnings and refusal, without the routine ones. */
  readonly said: string;
}

export const tried = async (files: Files, statement: string, options: Partial<FileOptions> = {}): Promise<Outcome> => {
  using folder = written(files);
  const lines: string[] = [];
  const said = (): string =>
    lines
      .filter((line) => !ROUTINE.test(line))
      .join('\n')
      .replaceAll(`${folder.path}/`, '');
  try {
    using records = await fileRecords({ data: folder.data, statement, ...options });
    lines.push(...textsOf(records.notes));
    const source = { text: statement, name: 'The statement' };
    const { warnings, tables } = await new Trial(records).ask(source, { budget: 90, noise: false });
    // SCS's own sums equal the truth unless such a note says otherwise.
    lines.push(
      ...textsOf(warnings),
      ...textsOf(tables[0]!.notes).filter((note) => /plain SQL|\bunits?\b|\/main/.test(note)),
    );
    return { value: Number(tables[0]!.result.rows[0]?.at(-1)?.trial?.truth), said: said() };
  } catch (cause) {
    if (!(cause instanceof ScsError)) throw cause;
    lines.push(cause.message);
    return { said: said() };
  }
};
