/** The files of one range of a snapshot. */
import type { OpenedSegment } from '@scs/proto';
import type { LockedDatabase } from '../locked-database.ts';

export interface Input {
  /** The first segment, and those that follow it. */
  readonly snapshot: string;
  readonly laterSegments?: readonly OpenedSegment[];
  readonly eligible: string;
}

/** The numbers of rows in the segments and in the list of eligible subjects. */
export interface RangeSizes {
  readonly records: number;
  readonly subjects: number;
}

export const segmentsOf = ({ snapshot, laterSegments = [] }: Input): readonly OpenedSegment[] => [
  { path: snapshot },
  ...laterSegments,
];
export const segmentPaths = (input: Input): readonly string[] => segmentsOf(input).map(({ path }) => path);

export const sizesOf = async (database: LockedDatabase, input: Input): Promise<RangeSizes> => {
  const rowsIn = async (values: readonly string[]): Promise<number> => {
    const sql = 'SELECT sum(num_rows) FROM parquet_file_metadata($1)';
    const [[count] = []] = await database.rows({ sql, parameters: [values] });
    return Number(count);
  };
  return { records: await rowsIn(segmentPaths(input)), subjects: await rowsIn([input.eligible]) };
};
