/** Tells from a file's name what it holds, and what its table is called. */
import { basename, resolve } from 'node:path';

const ENDINGS = /(\.(csv|tsv|txt|jsonl|ndjson|json|parquet|parq|pq|xlsx|xlsm))?(\.(gz|zst|zip))?$/i;
const MAX_NAME_LENGTH = 40;

export const withoutEnding = (name: string): string => name.replace(ENDINGS, '');
export const hasTableEnding = (name: string): boolean => withoutEnding(name) !== name;

export const wordsOfPath = (path: string): string[] =>
  withoutEnding(basename(resolve(path)))
    .normalize('NFKD')
    .replaceAll(/\p{M}/gu, '')
    .toLowerCase()
    .slice(0, MAX_NAME_LENGTH)
    .match(/[a-z\d]+/g) ?? ['data'];

/** A table's name begins with a letter, and `global` is the root of every catalogue. */
export const tableNameOf = (path: string): string =>
  wordsOfPath(path)
    .join('_')
    .replace(/^(?=\d|global$)/, 'data_');

/** Texts and programs that accompany an export. */
export const isDocument = (path: string): boolean =>
  /^((readme|licen[cs]e)\b(?!.*\.(csv|tsv|parquet)\b)|(changelog|(sha\d*|md5)sums)(\.txt)?$)|\.(md|rst|ya?ml|py|r|ipynb|sh|png|svg)$/i.test(
    basename(path),
  );

/** Whether a path below a folder is one that export tools give to a part, as `day=1/part-0.csv`. */
export const isPartName = (path: string): boolean =>
  /=.*\/|(^|\/)((part|chunk|load|data)[-_. ]?)?\d[^/]*$|(^|\/)data\.[^/]*$/i.test(path);
