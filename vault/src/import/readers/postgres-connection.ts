/** Connects the engine, a DuckDB, to a source's PostgreSQL through libpq's variables. */
import type { PostgresSource } from '@scs/protocol/resources';
import { ImportError } from '@scs/ingest';
import type { EngineOptions } from './engine.ts';
import { explainPostgres } from './postgres-errors.ts';
import { secretEntry, secretPath, type Reading } from './reader.ts';

/** Returns the options of an engine that connects to the database with the Secret's credentials. */
export const connectionOptions = async ({ places }: Reading, postgres: PostgresSource): Promise<EngineOptions> => {
  const { host, port, database, secret, sslMode, channelBinding } = postgres;
  const [username, password, ca] = await Promise.all(
    ['username', 'password', 'ca.crt'].map((entry) => secretEntry(places, secret, entry)),
  );
  if (username === undefined || password === undefined)
    throw new ImportError(
      'DatabaseRefused',
      `the Vault has no username and password from Secret ${secret}; make it in the Vault's namespace with the label scp.symphony.foundation/source=true, and allow it two minutes to arrive`,
    );
  const keepalive = 'keepalives_idle=30 keepalives_interval=10 keepalives_count=3';
  return {
    extensions: ['postgres_scanner'],
    setup: [`ATTACH '${keepalive}' AS source (TYPE postgres, READ_ONLY)`],
    // The password is in no statement, so no message can quote it.
    environment: (authorities) => ({
      PGHOST: host,
      PGPORT: String(port),
      PGDATABASE: database,
      PGUSER: username,
      PGPASSWORD: password,
      // Anybody can get a certificate from a public authority, so its name is always checked.
      PGSSLMODE: sslMode === 'verify-ca' && ca === undefined ? 'verify-full' : sslMode,
      ...(sslMode.startsWith('verify') && { PGSSLROOTCERT: authorities }),
      // The Secret's own authority replaces the public ones.
      ...(ca !== undefined && { PGSSLROOTCERT: secretPath(places, secret, 'ca.crt') }),
      ...(channelBinding && { PGCHANNELBINDING: channelBinding }),
      PGCLIENTENCODING: 'UTF8',
      PGCONNECT_TIMEOUT: '10',
      PGAPPNAME: 'scs-vault',
    }),
    explain: explainPostgres(postgres),
  };
};
