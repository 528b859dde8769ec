/** Infers the identifier of a join from the files of all its tables, since they must agree on its kind. */
import { ScsError } from '@scs/client/errors';
import {
  identifierDoubts,
  identifierFormatOf,
  identifierFormOf,
  problemOf,
  readIdentifier,
  type Reading,
} from '@scs/ingest';
import { distinctCells, type SourceFile, type Sql } from '@scs/ingest/staging';
import type { IdentifierForm } from '@scs/protocol/catalogue';
import { columnCalled, tableColumns } from '../names/headings.ts';

export interface InferredIdentifier {
  readonly form: IdentifierForm;
  /** How each file that has the column writes it. */
  readonly readings: ReadonlyMap<SourceFile, Reading>;
}
/** The files of one table, and the connection that names them in its errors. */
export interface QueriedFiles {
  readonly sql: Pick<Sql, 'rows'>;
  readonly files: readonly SourceFile[];
}

const EXAMPLES = 200;
const PLURALS = { email: 'e-mail addresses', phone: 'phone numbers', hash: 'hashes', code: 'codes' } as const;

const examplesIn = async (tables: readonly QueriedFiles[], name: string) => {
  const examples = [];
  for (const { sql, files } of tables) {
    for (const [i, column] of columnCalled(tableColumns(files), name)?.inFiles.entries() ?? []) {
      if (!column || problemOf(column)) continue;
      const { cells } = await distinctCells(sql, files[i]!, column, EXAMPLES);
      examples.push({ file: files[i]!, heading: column.name, given: column.given, cells });
    }
  }
  return examples;
};

/** Throws ScsError if a file has something else under the heading `name` than the others. */
export const inferIdentifier = async (
  tables: readonly QueriedFiles[],
  name: string,
  isProposal: boolean,
): Promise<InferredIdentifier> => {
  const examples = await examplesIn(tables, name);
  const form = identifierFormOf(examples[0]?.heading ?? name, examples);
  const allCells = examples.flatMap(({ cells }) => cells);
  const guessed = examples.map(({ file, heading, given, cells }) => {
    if (given?.hashed ?? given?.countryCode) return { file, spelling: {}, isPlain: !given.hashed };
    const format = identifierFormatOf(form, cells, allCells);
    const isAnyRead = cells.some((cell) => typeof readIdentifier(cell, { identifier: form }) === 'string');
    const isOfOtherKind = !format && !isAnyRead && cells.length > 0 && (form.kind === 'email' || form.kind === 'phone');
    if (isOfOtherKind)
      throw new ScsError(
        'IdentifiersDiffer',
        `Another file has ${PLURALS[form.kind]} as ${name}, but column ${heading} of ${file.path} has neither these nor their SHA-256 in hex or Base64. MD5 and SHA-1 would match nobody. Export it with the plain values, or with their SHA-256.`,
      );
    return { file, spelling: format ?? {}, isPlain: !format?.hashed };
  });
  // A trial tests the guessed rules against the plain values, and stops if others match more.
  const isTested = !isProposal && guessed.some(({ isPlain }) => isPlain);
  const readings = guessed.map(({ file, spelling }) => {
    const doubts = spelling.hashed && isTested ? [] : identifierDoubts(spelling);
    return [file, { spelling, doubts }] as const;
  });
  return { form, readings: new Map(readings) };
};
