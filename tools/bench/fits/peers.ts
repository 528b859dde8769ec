/** Fits plain rows with statsmodels and lifelines. */
import { join } from 'node:path';
import * as z from 'zod';
import { python3 } from '../../scripts/host/interpreter.ts';
import { run } from '../../scripts/host/run.ts';
import { installPythonPackages } from '../python.ts';

export const PEERS = ['statsmodels==0.15.0', 'lifelines==0.30.3'];

const PeerFit = z.object({
  numbers: z.record(z.string(), z.array(z.object({ value: z.number(), low: z.number(), high: z.number() }))),
  logRank: z.number().optional(),
});
export type PeerFit = z.infer<typeof PeerFit>;

interface PeerRequest {
  readonly kind: string;
  /** Their columns are in the order of `spec.fit.columns`. */
  readonly rows: readonly (readonly number[])[];
  /** The times at which curves are read. */
  readonly times: readonly number[];
}

export const peerFits = async (requests: readonly PeerRequest[]): Promise<PeerFit[]> => {
  const env = { ...process.env, PYTHONPATH: await installPythonPackages(...PEERS) };
  const input = JSON.stringify(requests);
  const printed = await run(python3(), [join(import.meta.dirname, 'peers.py')], { env, input, timeoutMs: 600_000 });
  return z.array(PeerFit).parse(JSON.parse(printed));
};
