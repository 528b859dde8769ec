/** The bytes of a plan, alone or as the field `plan` of a record or a message (rules S6, X2). */
import * as z from 'zod';
import { decodeCanonical, encodeCanonical, isCanonicallyEqual } from '../core/encoding/canonical.ts';
import { digest, type Digest } from '../core/encoding/hash.ts';
import { flattenPlan, unflattenPlan } from './legacy/flat-plan.ts';
import { Plan } from './plan.ts';

const isObject = (value: unknown): value is Record<string, unknown> => typeof value === 'object' && value !== null;

/** Parses a plan as it is stored and sent. Each plan has one such form, so that nothing escapes its digest. */
export const StoredPlan = z.preprocess((stored) => {
  const plan = isObject(stored) && unflattenPlan(stored);
  return plan && isCanonicallyEqual(flattenPlan(plan), stored) ? plan : undefined;
}, Plan);

/** The fields that a plan's digest covers. */
export const storedPlan = (plan: Plan): object => flattenPlan(plan);
export const encodePlan = (plan: Plan): Uint8Array => encodeCanonical(storedPlan(plan));
/** Throws ZodError, RangeError or SyntaxError unless `encodePlan` gives these bytes. */
export const decodePlan = (bytes: Uint8Array): Plan => StoredPlan.parse(decodeCanonical(bytes));
export const planDigest = (plan: Plan): Digest<'plan'> => digest('plan', encodePlan(plan));

/** Prepares a record or a message for `encodeCanonical`. */
export const withStoredPlan = <Holder extends object>(holder: Holder & { readonly plan?: Plan | undefined }): object =>
  holder.plan ? { ...holder, plan: storedPlan(holder.plan) } : holder;

/** Inverts `withStoredPlan` without validating, for records that are local or certified. */
export const withDecodedPlan = (stored: unknown): unknown =>
  isObject(stored) && isObject(stored['plan']) ? { ...stored, plan: unflattenPlan(stored['plan']) } : stored;
