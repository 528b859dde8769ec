/**
 * The time and the memory that a plan needs for a range of some size (rule B4). A Vault asks before
 * it reserves budget, so a refusal is free. Nothing here reads a file. It assumes that DuckDB
 * decodes, as it does in an older slice.
 */
import type { Plan } from '@scs/protocol/plan';
import type { LinkedSize } from '@scs/protocol/sql';
import { searchesNs, worstCaseMs } from './cost.ts';
import { jobOf } from './jobs.ts';
import { addLookups } from './scan/links/lookups.ts';
import { capacityOf, paddedSizes, SLICE_MEMORY_BYTES } from './scan/capacity.ts';
import type { RangeSizes } from './scan/files.ts';

/**
 * The milliseconds on the reference machine, or undefined if one person's rows might not fit into
 * a slice. Throws a PlanError if the plan is too large to be compiled.
 */
export const demandedMs = (
  plan: Plan,
  sizes: RangeSizes,
  linked?: ReadonlyMap<string, LinkedSize>,
): number | undefined => {
  const job = jobOf(plan);
  if (linked) addLookups(job.program, plan, linked);
  const padded = paddedSizes(sizes);
  const capacity = capacityOf(job.program, padded, SLICE_MEMORY_BYTES, plan.recordCap);
  return capacity && worstCaseMs(job, padded, capacity) + searchesNs(job.program, padded, capacity) / 1e6;
};
