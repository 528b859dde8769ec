/** The image scs-signer also runs the gas sponsor, which needs the same client for the chain. */
import { isMainThread } from 'node:worker_threads';

if (!isMainThread) await import('./signer/masters/thread.ts');
else if (process.argv[2] === 'sponsor') await import('./sponsor/main.ts');
else await import('./signer/main.ts');
