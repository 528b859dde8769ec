/** The Parquet files for one range of a snapshot's subjects. Its records lie in segment files. */
import type { OpenedSegment } from '@scs/proto';
import type { LockedDatabase } from '../locked-database.ts';
import type { Columns } from '../statement.ts';
import { readFooter, type Footer } from './parquet/footer.ts';

export interface Input {
  /** The path of the first segment. */
  readonly snapshot: string;
  readonly laterSegments?: readonly OpenedSegment[];
  /** One file for each column of a linked table without people. Records refer to it by row. */
  readonly linked?: readonly { readonly name: string; readonly path: string }[];
  /** The path of the file that lists the subjects whose records may be used. */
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
export const inputPaths = (input: Input): readonly string[] => [
  ...segmentPaths(input),
  ...(input.linked ?? []).map(({ path }) => path),
  input.eligible,
];

export interface RangeFooters {
  readonly segments: readonly (Footer & OpenedSegment)[];
  readonly eligible: Footer;
  /** The plan's linked files by their names, once `openLinks` has read them. */
  readonly linked?: ReadonlyMap<string, Footer> | undefined;
}

/** Throws MalformedParquet. */
export const footersOf = (input: Input): RangeFooters => ({
  segments: segmentsOf(input).map((segment) => ({ ...segment, ...readFooter(segment.path) })),
  eligible: readFooter(input.eligible),
});

export const sizesOf = ({ segments, eligible }: RangeFooters): RangeSizes => ({
  records: segments.reduce((sum, { rows }) => sum + rows, 0),
  subjects: eligible.rows,
});

/** Returns a file's column types. DuckDB is asked only if one is a type that no Vault stores. */
export const columnsOf = async (database: LockedDatabase, path: string, { types }: Footer): Promise<Columns> => {
  const known = new Map([...types].flatMap(([name, type]) => (type ? [[name, type] as const] : [])));
  return known.size === types.size ? known : await database.columns(path);
};
