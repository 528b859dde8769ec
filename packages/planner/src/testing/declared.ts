/** Runs a statement on stored values, with the meaning that their table declares. */
import { tablesOf } from '@scs/protocol/sql';
import { withTableFile } from '@scs/client/internal/tables/table-file.ts';
import { withDeclaredMeaning } from '../bind/declared/statement.ts';
import { as } from '../postgres/syntax-tree.ts';
import { postgres } from './few-rows.ts';

/** `row` selects the only stored row. The result gives the cells and warnings of a select list. */
export const declaredRow = (columns: string, row: string) => {
  const tables = tablesOf(withTableFile(`table: t\ncolumns: { ${columns} }`, 't.yaml', 'CatalogueInvalid'));
  return (list: string) => {
    const { select, warnings } = withDeclaredMeaning(
      as('SelectStmt', postgres.parse(`SELECT ${list} FROM t`)[0]!.stmt)!,
      tables,
      postgres,
    );
    const { rows } = postgres.query(`WITH t AS (SELECT ${row}) ${postgres.deparse({ SelectStmt: select })}`);
    return { cells: rows.join(), warnings };
  };
};
