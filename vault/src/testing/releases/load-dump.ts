/** For tests: the fixtures keep most databases as SQL, because an encrypted file takes 6 MiB. */
import { readFile } from 'node:fs/promises';
import { zstdDecompressSync } from 'node:zlib';
import { DuckDBInstance } from '@duckdb/node-api';
import { httpfsExtension } from '../../../scripts/fetch-extensions.ts';

/** Runs the dump into a new file, which is encrypted as a Vault's is. */
export const loadDump = async (dump: string | URL, file: string, key: string): Promise<void> => {
  const instance = await DuckDBInstance.create(':memory:');
  const connection = await instance.connect();
  await connection.run(`LOAD '${await httpfsExtension()}'`);
  await connection.run(`ATTACH '${file}' AS vault (ENCRYPTION_KEY '${key}', ENCRYPTION_CIPHER 'GCM')`);
  await connection.run('USE vault');
  const bytes = await readFile(dump);
  await connection.run((String(dump).endsWith('.zst') ? zstdDecompressSync(bytes) : bytes).toString('utf8'));
  await connection.run('CHECKPOINT vault');
  connection.closeSync();
  instance.closeSync();
};
