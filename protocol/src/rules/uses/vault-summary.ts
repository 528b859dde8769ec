/**
 * The figures that a Vault gives to its owners' console (docs/design/governance.md, "A Vault's audit log"). They never
 * leave the owner.
 */
import * as z from 'zod';
import { SourceStatus } from '../../resources/source-reading.ts';
import { useOutcomes } from './vault-use.ts';

/** Times are in milliseconds since 1970, and months are like `2026-01`, in UTC. */
export const VaultSummary = z.object({
  /** As `namespace/name`. */
  vault: z.string(),
  tables: z.array(z.object({ name: z.string(), usages: z.array(z.string()) })),
  submitters: z.array(
    z.object({ address: z.string(), budgetPercent: z.number().optional(), needsApproval: z.boolean().optional() }),
  ),
  /** Earnings are in base units of SYM. */
  uses: z.array(
    z.object({
      month: z.string(),
      submitter: z.string(),
      outcome: z.enum(useOutcomes),
      count: z.int(),
      earnings: z.string(),
    }),
  ),
  /**
   * People whose consent began or ended in a month. The month is empty for all earlier ones. `uncounted` people revoked
   * before any grant or legal basis had made them count.
   */
  consents: z.array(
    z.object({
      usage: z.string(),
      month: z.string(),
      granted: z.int(),
      revoked: z.int(),
      uncounted: z.int().optional(),
    }),
  ),
  sources: z.array(SourceStatus),
  /** The addresses of suspended submitters. */
  suspended: z.array(z.string()),
  /** Sentences about changed tables that need the owner. */
  tableNotices: z.array(z.string()).optional(),
  /** The reports of the latest imports, and each source's last one with notes. They come newest first. */
  reports: z
    .array(z.looseObject({ kind: z.string(), source: z.string(), notes: z.array(z.string()).readonly() }))
    .default([]),
});
export type VaultSummary = z.infer<typeof VaultSummary>;

const SHOWN_MONTHS = 12;
/** The months that the console shows, up to that of `now`. */
export const shownMonths = (now: number): string[] => {
  const today = new Date(now);
  return Array.from({ length: SHOWN_MONTHS }, (_, i) =>
    new Date(Date.UTC(today.getUTCFullYear(), today.getUTCMonth() - SHOWN_MONTHS + 1 + i)).toISOString().slice(0, 7),
  );
};
