/**
 * Runs initdb, and writes the data folder as a tar file to standard output. PostgreSQL stamps its files with the time
 * and with random bytes, and a release must give the same bytes on every machine
 * (docs/design/attestation.md, "Reproducible releases"). So this process fixes the clock and the random bytes. The
 * folder holds no secret.
 */
import crypto from 'node:crypto';

const NOW = Date.UTC(2026, 0, 1);
Date.now = () => NOW;
globalThis.Date = new Proxy(Date, {
  construct: (real, args) => Reflect.construct(real, args.length > 0 ? args : [NOW]) as Date,
});
Reflect.set(crypto, 'randomFillSync', (bytes: Uint8Array) => bytes.fill(1));
// PGlite hands the script's path to PostgreSQL as the program's name.
process.argv.length = 1;

const { MemoryFS, PGlite } = await import('@electric-sql/pglite');
const { PGDATA } = PGlite.paths;

/** The planner implements these aggregates. PostgreSQL only needs their names and types. */
const SAMPLE_AGGREGATES = ['sample_avg', 'sample_median'];
const declarationOf = (name: string): string => `CREATE AGGREGATE pg_catalog.${name}(numeric)
  (SFUNC = numeric_avg_accum, STYPE = internal, FINALFUNC = numeric_avg)`;
const FUNCTIONS = `SELECT proname, CASE WHEN bool_and(prokind = 'a') THEN 'aggregate' WHEN bool_and(provolatile = 'v') THEN 'volatile' ELSE 'plain' END
  FROM pg_proc GROUP BY 1`;
/** Every start would unpack the two template databases, the statistics and the old log in vain. */
const UNUSED_FOLDERS = ['base/1', 'base/4', 'pg_stat', 'pg_wal'];

/** The folder is written after a clean shutdown, which spares every start a recovery. */
class WrittenOnClose extends MemoryFS {
  override async closeFs(): Promise<void> {
    for (const folder of UNUSED_FOLDERS)
      for (const name of FS.readdir(`${PGDATA}/${folder}`)) {
        const path = `${PGDATA}/${folder}/${name}`;
        if (FS.isFile(FS.stat(path).mode) && name !== currentLog.rows[0]!.name) FS.unlink(path);
      }
    process.stdout.write(await (await this.dumpTar('data', 'none')).bytes());
  }
}

const database = await PGlite.create({ fs: new WrittenOnClose(), initDbStartParams: ['--wal-segsize=1'] });
const { FS } = database.Module;
for (const name of SAMPLE_AGGREGATES) await database.exec(declarationOf(name));
const functions = await database.query(FUNCTIONS, [], { rowMode: 'array' });
FS.writeFile(`${PGDATA}/functions.json`, JSON.stringify(functions.rows));
const currentLog = await database.query<{ name: string }>(
  'SELECT pg_walfile_name(pg_current_wal_insert_lsn()) AS name',
);
await database.close();
