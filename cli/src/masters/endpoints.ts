/** Finds the three addresses of the masters' public ports, and the client certificate for them. */
import { join } from 'node:path';
import type { TlsFiles } from '@scs/proto';
import { grpcProxyFor, grpcProxyVariables, HOST_PORT } from '@scs/runtime';
import { readText, UsageError } from '@scs/client/core';
import type { Invocation, Options } from '../shell/command.ts';
import { keysOf } from '../shell/options.ts';

export const MASTERS_OPTIONS = {
  keys: { value: 'FOLDER', help: 'key folder of a master or an enterprise: whose certificate opens the connection' },
  masters: {
    value: 'ADDRESSES',
    help: 'public ports of the three masters, in the order of the genesis; kubectl port-forward makes them reachable',
  },
} satisfies Options;

export const addressesOf = (invocation: Invocation<'masters'>): readonly string[] => {
  const addresses = invocation.required('masters').split(',');
  if (addresses.length !== 3 || addresses.some((address) => !HOST_PORT.test(address)))
    throw new UsageError('--masters takes three addresses in the order of the genesis, such as a:7444,b:7444,c:7444.');
  return addresses;
};

/** Reads --masters and the TLS files, and sets gRPC's proxy variables. Throws ScsError. */
export const masterEndpoints = async (
  invocation: Invocation<'masters'>,
): Promise<{ readonly addresses: readonly string[]; readonly tls: TlsFiles }> => {
  const addresses = addressesOf(invocation);
  Object.assign(process.env, grpcProxyVariables(addresses, process.env));
  try {
    for (const address of addresses) grpcProxyFor(address, process.env);
  } catch (cause) {
    throw cause instanceof RangeError ? new UsageError(cause.message) : cause;
  }
  const keys = keysOf(invocation);
  const [certificatePem, keyPem] = await Promise.all([
    readText(join(keys, 'tls.crt'), 'a TLS certificate'),
    readText(join(keys, 'tls.key'), 'a TLS key'),
  ]);
  return { addresses, tls: { certificatePem, keyPem } };
};
