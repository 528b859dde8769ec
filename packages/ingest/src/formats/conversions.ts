/** Commands that turn the files of statistics programs and of SQLite into CSV. */
import { shellWord } from '@scs/runtime/escapes';

/**
 * Writes the advice to convert a file by pyreadstat. Whole numbers are floats in these formats, and
 * without `convert_dtypes` they would be written as 9001.0.
 */
const byReadStat =
  (what: string, reader: string) =>
  (file: string): string => {
    const program = `import sys, pathlib, pyreadstat; pyreadstat.read_${reader}(sys.argv[1])[0].convert_dtypes().to_csv(pathlib.Path(sys.argv[1]).with_suffix('.csv'), index=False, mode='x')`;
    return `it is ${what}; after \`pip install pyreadstat pandas\`, the command \`python3 -c "${program}" ${shellWord(file)}\` writes it as CSV`;
  };

const FROM_SQLITE = [
  'import sys, os, sqlite3, pandas',
  'db = sqlite3.connect(sys.argv[1])',
  "out = sys.argv[1] + '-tables'",
  'os.mkdir(out)',
  "names = db.execute('SELECT name FROM sqlite_master WHERE type = ? AND name NOT GLOB ?', ('table', 'sqlite_*')).fetchall()",
  "[pandas.read_sql(f'SELECT * FROM [{t}]', db, dtype_backend='numpy_nullable').to_csv(f'{out}/{os.path.basename(t)}.csv', index=False) for t, in names]",
].join('; ');

/** The beginnings of such files, and what to say of each. */
export const CONVERSIONS = [
  [/^(<stata_dta>|[n-s][^\t-\xff]{2}\0)/, byReadStat("Stata's .dta", 'dta')],
  [/^\$FL[23]/, byReadStat("SPSS's .sav", 'sav')],
  [/^\0{12}\xc2\xea\x81/, byReadStat('a data set of SAS', 'sas7bdat')],
  [/^HEADER RECORD\*{7}/, byReadStat('a transport file of SAS', 'xport')],
  [
    /^SQLite format 3/,
    (file: string): string =>
      `it is a database of SQLite; after \`pip install pandas\`, the command \`python3 -c "${FROM_SQLITE}" ${shellWord(file)}\` writes its tables as CSV into a folder beside it`,
  ],
] as const;
