/**
 * The SQL function for hashed attributes (rule S2), since SQL has no hash that rule X3 allows.
 * DuckDB calls it once per entry of a column's dictionary, not once per record. It caches nothing,
 * so memory use does not reveal the number of distinct values (B4).
 */
import { DuckDBScalarFunction, INTEGER, VARCHAR } from '@duckdb/node-api';
import { hashGroup } from '@scs/protocol/catalogue';

/** The name of `group_of(value, key, groups)`, which returns NULL for a missing value. */
export const GROUP_OF = 'group_of';

/** `count` is told how many values are hashed. */
export const groupFunction = (count: (values: number) => void): DuckDBScalarFunction =>
  DuckDBScalarFunction.create({
    name: GROUP_OF,
    returnType: INTEGER,
    parameterTypes: [VARCHAR, VARCHAR, INTEGER],
    mainFunction: (_, input, output) => {
      count(input.rowCount);
      const [values, keys, groups] = [0, 1, 2].map((column) => input.getColumnVector(column));
      for (let row = 0; row < input.rowCount; row++) {
        const value = values!.getItem(row);
        output.setItem(
          row,
          value === null ? null : hashGroup(String(keys!.getItem(row)), String(value), Number(groups!.getItem(row))),
        );
      }
      output.flush();
    },
  });
