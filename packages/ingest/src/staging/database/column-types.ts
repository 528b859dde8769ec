/** The DuckDB type of each kind of attribute. */
import type { IdentifierForm } from '@scs/protocol/catalogue';

export const SQL_TYPES = {
  string: 'VARCHAR',
  integer: 'BIGINT',
  date: 'DATE',
  identifier: 'UUID',
  decimal: 'BIGINT',
  boolean: 'BIGINT',
  timestamp: 'BIGINT',
} as const;
export interface RecordColumn {
  readonly name: string;
  readonly type: keyof typeof SQL_TYPES;
  readonly places?: number;
  readonly identifier?: IdentifierForm;
}
export const sqlType = ({ type }: Pick<RecordColumn, 'type'>): (typeof SQL_TYPES)[keyof typeof SQL_TYPES] =>
  SQL_TYPES[type];
