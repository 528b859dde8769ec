/**
 * The least program that needs all that a trial does: the Vault's import, the executor, the joiner
 * and the noise. It prints the truth and the noised answer of the request that its argument names.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { deserialize } from 'node:v8';
import type { Catalogue } from '@scs/protocol/catalogue';
import type { Policy } from '@scs/protocol/governance';
import { planReport } from '@scs/client/planner';
import { loadPostgres } from '@scs/client/postgres';
import { ask, prepare } from '@scs/client/internal/sql/asking/ask.ts';
import type { StatementResult } from '@scs/client/sql';
import { LocalGroup, LocalSnapshot, type LocalVault } from '@scs/trial';
import { importRecords } from '@scs/vault/internal/import/import.ts';
import type { ImportFile } from '@scs/vault/internal/import/table.ts';
import { quoteLiteral } from '@scs/vault/internal/store/database/database.ts';
import { recordsTable } from '@scs/vault/internal/store/database/schema.ts';
import { VaultStore } from '@scs/vault/internal/store/vault-store.ts';

interface VaultFile extends ImportFile {
  readonly domain: string;
}
export interface TrialRequest {
  readonly catalogue: Catalogue;
  readonly policy: Policy;
  readonly files: readonly VaultFile[];
  readonly text: string;
}

const imported = async (catalogue: Catalogue, file: VaultFile): Promise<LocalVault> => {
  const { domain } = file;
  const vault = `${file.format}/main`;
  const store = await VaultStore.open({
    vault,
    folder: join(process.cwd(), vault, 'data'),
    scratch: join(process.cwd(), vault, 'scratch'),
    importFolder: join(file.path, '..'),
    key: 'ab'.repeat(32),
    httpfs: false,
    catalogue,
    domains: [domain],
  });
  await importRecords(store, domain, file, () => undefined);
  const path = join(store.folders.incoming, 'snapshot.parquet');
  await store.database.read((sql) => sql.run(`COPY ${recordsTable(domain)} TO ${quoteLiteral(path)}`));
  await store.close();
  return { vault, domain, snapshot: await LocalSnapshot.open(path) };
};

const firstRow = ({ rows }: StatementResult): number[] => rows[0]!.map(({ text }) => Number(text));

const main = async (): Promise<void> => {
  const { catalogue, policy, files, text } = deserialize(readFileSync(process.argv[2]!)) as TrialRequest;
  const vaults = await Promise.all(files.map((file) => imported(catalogue, file)));
  const postgres = await loadPostgres();
  const group = new LocalGroup({ catalogue, policy, vaults });
  const report = planReport({ text, name: 'report' }, catalogue, postgres);
  const runner = group.runner({ seed: 1 });
  const budget = { rho: 0.1, maxRho: 0.1, fresh: false, bounds: new Map<string, number>() };
  const answer = await ask(await prepare(report, budget, group.settingOf(report), runner), runner, postgres);
  const truth = (await group.truth(report, postgres)).map(firstRow);
  const noised = answer.statements.map(({ result }) => firstRow(result));
  process.stdout.write(JSON.stringify({ truth, noised }), () => process.exit());
};
void main();
