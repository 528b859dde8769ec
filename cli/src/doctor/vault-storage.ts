/** Names the storage that a Vault of release 10 needs before its upgrade (rule B8). */
import * as z from 'zod';
import type { HealthStatus } from '@scs/console/api';
import { withRow } from './upgrade/rows.ts';
import type { Workloads } from './workloads.ts';

export const StorageSpec = z.object({
  backup: z.object({}).optional(),
  journal: z.object({ s3: z.object({ endpoint: z.string().optional() }).optional() }).optional(),
});
interface StoredVault {
  readonly metadata: { readonly namespace: string; readonly name: string };
  readonly spec?: z.infer<typeof StorageSpec> | undefined;
}

const GOOGLE = /[/.]storage\.googleapis\.com(:|$)/;

export const storageFindings = ({ metadata, spec }: StoredVault, { claims }: Workloads): readonly HealthStatus[] => {
  if (!spec) return [];
  const name = `${metadata.namespace}/${metadata.name} storage`;
  const hasClaim = (purpose: string): boolean =>
    claims.some((claim) => claim.metadata?.name === `${purpose}-vault-${metadata.name}-0`);
  const findings: HealthStatus[] = [];
  if (!spec.backup && !hasClaim('backup') && hasClaim('data'))
    findings.push({
      name,
      mood: 'waiting',
      message: withRow(
        `Release 11 makes the claim backup-vault-${metadata.name}-0, at eight times spec.storage.size, and the Vault waits for its volume.`,
        'vault-backup',
      ),
    });
  if (GOOGLE.test(spec.journal?.s3?.endpoint ?? ''))
    findings.push({
      name,
      mood: 'bad',
      message: withRow(
        'Its journal is in Google Cloud Storage, which ignores If-None-Match, so release 11 refuses it.',
        'journal-bucket',
      ),
    });
  return findings;
};
