/**
 * The fake Kata's two halves meet here. The process node runs the guests. A test's own process
 * plays the processor, so its keys are never on a disk. Each runtime class has one Unix socket.
 */
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { request, type IncomingMessage } from 'node:http';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import type { NodeLayout } from '../processes/layout.ts';

/** A test may change these at any time. A guest keeps those of its start. */
export interface HostSettings {
  /** A guest's firmware and kernel, and so its measurement, change with this. */
  kataVersion: string;
  ociVersion: string;
  enableAnnotations: readonly string[];
  bootMs: number;
  reportMs: number;
  /** The pod's NetworkPolicies must let a guest reach this. No packet goes there. */
  registry: { readonly address: string; readonly port: number };
}

/** The host fixes these when it starts a guest, and the processor reports them. */
export interface Launch {
  readonly kataVersion: string;
  readonly processors: number;
  readonly mebibytes: number;
  readonly kernelParams: string;
  /** In hex, and empty without initdata. */
  readonly initdataDigest: string;
}

export interface HostCalls {
  settings(_: null): HostSettings;
  /** `reportData` is 64 bytes in hex. Returns the attestation agent's JSON. */
  evidence(request: { readonly launch: Launch; readonly reportData: string }): string;
}

export const socketsFolder = ({ memory }: NodeLayout): string => join(memory, 'kata');

export const hasKata = (node: NodeLayout): boolean => existsSync(socketsFolder(node));

/** Each guest books 5 GiB and a processor, and uses little of that. So the node claims to be a server. */
export const SERVER_CAPACITY = { cpu: '64', memory: '512Gi' };

export const callHost = async <Name extends keyof HostCalls>(
  socketPath: string,
  name: Name,
  argument: Parameters<HostCalls[Name]>[0],
): Promise<ReturnType<HostCalls[Name]>> => {
  const sent = request({ socketPath, method: 'POST', path: `/${name}`, agent: false }).end(JSON.stringify(argument));
  const [answer] = (await once(sent, 'response')) as [IncomingMessage];
  const body = await json(answer);
  if (answer.statusCode !== 200) throw new Error(String(body));
  return body as ReturnType<HostCalls[Name]>;
};
