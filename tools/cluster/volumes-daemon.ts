import { apiOf } from './api.ts';
import { readAccess } from './pki/kubeconfig.ts';
import { runVolumeProvisioner } from './volumes.ts';

/**
 * The daemon that provisions a full cluster's volumes. Its arguments are a kubeconfig and the
 * cluster's folder.
 */
const [kubeconfig, folder] = process.argv.slice(2);
if (kubeconfig === undefined || folder === undefined) throw new Error('usage: volumes-daemon.ts <kubeconfig> <folder>');
const stop = new AbortController();
process.once('SIGTERM', () => stop.abort());
await runVolumeProvisioner(apiOf(readAccess(kubeconfig)), folder, stop.signal);
