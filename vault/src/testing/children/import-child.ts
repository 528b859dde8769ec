/**
 * A Vault that serves only its admin socket. Its arguments are its folder, and the step at which it
 * kills itself with SIGKILL.
 */
import { join } from 'node:path';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { socketPath, startAdmin, type AdminServices } from '../../admin/socket.ts';
import { copiedIn, openStore } from '../a-store.ts';

const [folder = '', dieAt] = process.argv.slice(2);
const onStep = (step: string): void => {
  if (step === dieAt) process.kill(process.pid, 'SIGKILL');
};
const store = await openStore(folder, { ...copiedIn(folder), onStep });
await startAdmin({ store } as AdminServices, socketPath(join(folder, 'data')), silent);
process.send?.('serving');
