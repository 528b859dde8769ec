/** The SQL of the staged rows, and of their subjects and keys. */
import { quoteIdentifier } from '@scs/protocol/core';
import { isAttribute } from '../../fields.ts';
import { originalColumn } from '../cells/checked.ts';
import type { StagedFile } from '../stage.ts';
import { KEY_SEPARATOR, keyTextSql } from '../links/key-text.ts';

export const namesPeople = (fields: StagedFile['fields']): boolean => fields.some(({ name }) => name === 'subject');

/**
 * The staged rows, with their subject's name as the file spells it in the column `written`. Where
 * rows don't name their person, the value of their link stands for the name.
 */
export const stagedRowsSql = ({ tidied, fields }: StagedFile): string => {
  if (namesPeople(fields))
    return `(SELECT *, ${tidied ? originalColumn('subject') : 'subject'} AS written FROM staged)`;
  const link: string[] = [];
  for (const { name, placeInLink } of fields) if (placeInLink !== undefined) link[placeInLink] = name;
  return `(SELECT *, ${keyTextSql(link)} AS subject, subject AS written FROM staged)`;
};
export const columnOf = ({ fields }: StagedFile, field: string): string =>
  fields.find(({ name }) => name === field)?.from ?? field;

export const attributesOf = ({ fields }: StagedFile): readonly string[] =>
  fields.filter(isAttribute).map(({ name }) => quoteIdentifier(name));
export const keyPartsOf = ({ fields }: StagedFile): readonly string[] =>
  fields.filter(({ name }) => name.startsWith('key/')).map(({ name }) => quoteIdentifier(name));
export const wholeKeySql = (staged: StagedFile): string =>
  ['key', ...keyPartsOf(staged).map((part) => `coalesce(${part}, '')`)].join(` || ${KEY_SEPARATOR} || `);
