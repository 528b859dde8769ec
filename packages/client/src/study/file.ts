/** Reads a study's file, and leads every refusal back to its line. */
import { hash } from 'node:crypto';
import { SqlError } from '@scs/planner';
import { MAX_STUDY_LENGTH } from '@scs/protocol/resources';
import { SpecError } from '../cohort/columns.ts';
import { ScsError } from '../errors.ts';
import { parseWithSchema, parseYaml, type YamlPositions } from '../files/yaml-file.ts';
import { messageIn } from '../sql/output/tools.ts';
import { StudySpec } from './schema.ts';

export interface StudyFile {
  /** The file's path, for messages. */
  readonly name: string;
  readonly text: string;
  readonly digest: string;
  readonly spec: StudySpec;
  readonly places: YamlPositions;
}

export type Path = readonly (string | number)[];

export const invalid = (message: string): ScsError => new ScsError('StudyInvalid', message);

export const percentOf = (text: string): number => Number.parseFloat(text);
export const percentText = (percent: number): string => `${Number(percent.toPrecision(3))}%`;

const lineOf = ({ places }: StudyFile, path: Path): number =>
  places.keyOf(path.slice(0, -1), String(path.at(-1)))?.line ?? places.lineOf(path);

const visibleLength = (text: string): number => text.replaceAll(/\s/g, '').length;

/** A line that opens a YAML block, such as `sql: |` or `sql: >- # comment`. */
const BLOCK_HEADER = /:\s+[|>][-+\d]*\s*(#.*)?$/;

/**
 * Returns the line, from 1, of the character that follows `before` in a field's text. YAML indents
 * and folds a block's lines, but keeps every character that is no space, so this counts those.
 */
const lineInBlock = (file: StudyFile, path: Path, before: string): number => {
  const lines = file.text.split(/\r\n?|\n/);
  let line = file.places.lineOf(path);
  if (!BLOCK_HEADER.test(lines[line - 1] ?? '')) return line;
  let charactersToSkip = visibleLength(before);
  while (charactersToSkip >= 0 && line < lines.length) {
    line += 1;
    charactersToSkip -= visibleLength(lines[line - 1]!);
  }
  return line;
};

const reasonOf = (cause: ScsError): string =>
  messageIn('study', cause instanceof SqlError ? cause.reasonWording : cause.wording);

/**
 * Prefixes an error with its place, as in "study.yaml, line 7, cohort.sql: ". `before` is the part
 * of the field's text that comes before the cause.
 */
export const errorAt = (file: StudyFile, path: Path, cause: ScsError, before?: string): ScsError => {
  const full = cause instanceof SpecError ? [...path, ...cause.path] : path;
  const line = before === undefined ? lineOf(file, full) : lineInBlock(file, full, before);
  const field = full.filter((key) => typeof key === 'string').join('.');
  return new ScsError(
    cause.code === 'Usage' ? 'StudyInvalid' : cause.code,
    `${file.name}, line ${line}, ${field}: ${reasonOf(cause)}`,
  );
};

/**
 * Runs `work`, and gives any ScsError the place of this field. `textBefore` maps a position in the
 * statement that `work` plans to the field's own text.
 */
export const atField = <T>(
  file: StudyFile,
  path: Path,
  work: () => T,
  textBefore?: (position: number) => string,
): T => {
  try {
    return work();
  } catch (error) {
    if (!(error instanceof ScsError)) throw error;
    throw errorAt(file, path, error, error instanceof SqlError ? textBefore?.(error.position) : undefined);
  }
};

/** A handler for a promise's `catch`, which gives any ScsError the place of this field. */
export const failingAt =
  (file: StudyFile, path: Path) =>
  (error: unknown): never => {
    throw error instanceof ScsError ? errorAt(file, path, error) : error;
  };

/** Sums of decimals are not exact. */
const ROUNDING = 1e-9;

const checkShares = (file: StudyFile): void => {
  const { budget, steps } = file.spec;
  let stated = 0;
  for (const [name, step] of Object.entries(steps)) {
    stated += percentOf(step.budget ?? '0%');
    if (stated <= percentOf(budget) + ROUNDING) continue;
    const message = `With this step the shares add up to ${percentText(stated)}, and the study's budget is ${budget}. Lower a share, or raise the budget.`;
    throw errorAt(file, ['steps', name, 'budget'], invalid(message));
  }
};

/** No SQL has a line that begins with one of the fields that every study has. */
export const isStudyText = (text: string): boolean => /^(steps|purpose):(?!:)/m.test(text);

/** Throws ScsError. */
export const readStudy = (text: string, name: string): StudyFile => {
  if (text.length > MAX_STUDY_LENGTH)
    throw invalid(`${name} has ${text.length} characters, and a study has at most ${MAX_STUDY_LENGTH}.`);
  const { value, places } = parseYaml(text, name, 'StudyInvalid');
  const spec = parseWithSchema(StudySpec, value, name, 'StudyInvalid', places);
  const file = { name, text, digest: hash('sha256', text), spec, places };
  checkShares(file);
  return file;
};
