/**
 * scs-enclave-sidecar is the enclave of one slice or aggregator. With SCS_WARM_LISTEN it serves
 * many tasks. It exits with 0 when done, with 1 on an unexpected error, and with 3 on a
 * permanent failure, whose code and message go to the termination log.
 */
import { once } from 'node:events';
import { pino } from 'pino';
import { allowHeapToDouble, isFreshProcess, writeTerminationMessage } from '@scs/runtime';
import { serveEvidence } from './attestation/evidence-server.ts';
import { THIS_GUEST } from './attestation/hardware.ts';
import { readCheckEnvironment, readEnvironment } from './config.ts';
import { runEnclave } from './enclave-process.ts';
import { EnclaveFault, faultOf } from './fault.ts';
import { runReaderSlice } from './slice/reader-slice.ts';
import { keepWarm } from './warm/warm-pod.ts';

const PERMANENT_FAILURE_EXIT_CODE = 3;

allowHeapToDouble();
const log = pino({ name: 'scs-enclave-sidecar' });
const stop = new AbortController();
for (const signal of ['SIGTERM', 'SIGINT'] as const) process.once(signal, () => stop.abort());
// The parent process has exited.
process.once('disconnect', () => stop.abort());
try {
  if (process.env['SCS_ROLE'] === 'check') {
    const environment = readCheckEnvironment(process.env);
    await serveEvidence({ ...THIS_GUEST, collateral: environment.SCS_COLLATERAL }, environment);
    if (!stop.signal.aborted) await once(stop.signal, 'abort');
    process.exit(0);
  }
  const environment = readEnvironment(process.env);
  log.level = environment.SCS_LOG_LEVEL;
  const listen = environment.SCS_WARM_LISTEN;
  if (listen !== undefined && !isFreshProcess()) process.exit(await keepWarm(environment, listen, log, stop.signal));
  const run = environment.SCS_PARSE ? runReaderSlice : runEnclave;
  const ending = await run(environment, log, stop.signal);
  log.info({ ending }, 'the enclave ends');
  process.exit(0);
} catch (error) {
  const { code, message } = faultOf(error);
  log.error({ code }, message);
  writeTerminationMessage(`${code}: ${message}`);
  process.exit(error instanceof EnclaveFault ? PERMANENT_FAILURE_EXIT_CODE : 1);
}
