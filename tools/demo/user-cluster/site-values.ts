/** The Helm values with which all three charts fit the user's cluster. */
import { readFileSync } from 'node:fs';
import { isIPv6 } from 'node:net';
import { parse } from 'yaml';
import { MADE_BY_DEMO } from '../ownership.ts';
import type { Placement, Survey } from './survey.ts';

export interface SiteValues extends Placement {
  readonly commonLabels: Readonly<Record<string, string>>;
  readonly podLabels?: Readonly<Record<string, string>>;
  readonly networkPolicy?: object;
  readonly openshift?: boolean;
  readonly imagePullSecrets?: readonly { readonly name: string }[];
}

/** The demo builds its images for this platform alone. */
const PLATFORM = { 'kubernetes.io/os': 'linux', 'kubernetes.io/arch': 'amd64' };

const readValues = (file: string): Partial<SiteValues> => {
  try {
    return (parse(readFileSync(file, 'utf8')) as Partial<SiteValues> | null) ?? {};
  } catch (cause) {
    throw new Error(`VALUES must name a YAML file, by a full path or one from the clone. ${String(cause)}`, { cause });
  }
};

/** Adds the demo's values to those of the user's file. The label is how the removal finds what the charts made. */
export const valuesWith = (file: string | undefined): SiteValues => {
  const own = file === undefined ? {} : readValues(file);
  return {
    ...own,
    commonLabels: { ...own.commonLabels, ...MADE_BY_DEMO },
    nodeSelector: { ...own.nodeSelector, ...PLATFORM },
  };
};

/** A NetworkPolicy sees the API server's own port, which is 16443 on MicroK8s and 8443 on minikube. */
export const fittedTo = ({ apiServerPorts, isOpenShift }: Survey, values: SiteValues): SiteValues => ({
  openshift: isOpenShift,
  ...values,
  networkPolicy: { apiServerPorts: [...new Set([443, ...apiServerPorts])], ...values.networkPolicy },
});

const HOST_NETWORK = { namespaceSelector: { matchLabels: { 'policy-group.network.openshift.io/host-network': '' } } };

/**
 * Returns Helm arguments for the masters' chart alone. `kubectl symphony masters` reads through the API server, and
 * without them reports healthy masters on other nodes as away.
 */
export const apiServerAdmitted = ({ apiServerAddresses, isOpenShift }: Survey): string[] => {
  const blocks = apiServerAddresses.map((address) => ({
    ipBlock: { cidr: `${address}/${isIPv6(address) ? 128 : 32}` },
  }));
  return [`--set-json=networkPolicy.apiServerFrom=${JSON.stringify(isOpenShift ? [HOST_NETWORK] : blocks)}`];
};
