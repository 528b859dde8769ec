/**
 * The failures and overruns for which a Vault suspends a submitter (rule B4;
 * docs/design/side-channels.md, "Suspension after a failure").
 */
import * as z from 'zod';

export const CPU_OVERRUN = 'CpuOverrun';
/** Costs are measured and not proven, so an honest task can overrun now and then. */
const ALLOWED_OVERRUNS = 2;
const OVERRUN_PERIOD_MS = 30 * 86_400_000;

export const Incident = z.object({
  /** The task's uid. */
  task: z.string(),
  /** Names one start of the task's slice. Stored incidents of release 6 lack it, and the nonce. */
  run: z.string().optional(),
  submitter: z.string(),
  /** The nonce of the task's signature, which all rounds of a training share. */
  nonce: z.string().optional(),
  code: z.string().regex(/^[A-Z][A-Za-z]{2,60}$/),
  /** In milliseconds since 1970. */
  time: z.int(),
  state: z.enum(['tolerated', 'suspended', 'resumed']),
});
export type Incident = z.infer<typeof Incident>;

/** Returns the state of a new incident, given those before it. */
export const incidentState = (
  { submitter, code, time }: Omit<Incident, 'state'>,
  earlier: readonly Incident[],
): Incident['state'] => {
  const tolerated = earlier.filter(
    (one) => one.submitter === submitter && one.state === 'tolerated' && time - one.time < OVERRUN_PERIOD_MS,
  );
  return code === CPU_OVERRUN && tolerated.length < ALLOWED_OVERRUNS ? 'tolerated' : 'suspended';
};
