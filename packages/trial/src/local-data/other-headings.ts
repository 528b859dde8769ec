/** Finds the files that have the identifier under another heading. A join needs one name for it in all tables. */
import { basename } from 'node:path';
import { ifSettable, mention, msg, quoteIdentifier, type Message } from '@scs/protocol/core';
import { sqlNameOf, toYamlFlow } from '@scs/ingest';
import { columnNamesOf, type DataFile } from '../import/layout.ts';
import { Mentions } from '../names/mentions.ts';

/** Advises on each file that lacks the identifier, if the statement equates one of its columns with that. */
export const otherHeadingsOf = (files: readonly DataFile[], identifier: string, statement: string): Message[] => {
  const mentions = new Mentions(statement);
  const wanted = sqlNameOf(identifier).toLowerCase();
  return files
    .filter((file) => mentions.names(file.name) && !columnNamesOf(file).has(wanted))
    .flatMap(({ path, table }) => {
      const column = table.columns.find(({ name }) => mentions.compares(sqlNameOf(name).toLowerCase(), wanted));
      if (!column) return [];
      // A column that names the person keeps its heading, so renaming it would not do.
      const setting = `${basename(path)}=computed: ${toYamlFlow([{ column: wanted, sql: quoteIdentifier(column.name) }])}`;
      return msg`A join needs one name for ${wanted} in all tables. If ${column.name} of ${path} holds it, copy it to that name${ifSettable(msg` with ${mention('mapping', setting)}`)}, and write ${wanted} in the statement.`;
    });
};
