/** Signs in to a storage account. Only this module loads Microsoft's SDK. */
import { readFile } from 'node:fs/promises';
import { Agent } from 'node:https';
import { join } from 'node:path';
import { WorkloadIdentityCredential } from '@azure/identity';
import {
  BlobSASPermissions,
  BlobServiceClient,
  generateBlobSASQueryParameters,
  StorageSharedKeyCredential,
  type ContainerClient,
  type UserDelegationKey,
} from '@azure/storage-blob';
import type { AzureLocation } from '@scs/protocol/resources';
import { CloudError } from '@scs/runtime/cloud';

/** Azure's clock may be behind ours. */
const CLOCK_SKEW_MS = 15 * 60_000;
const KEY_REUSE_MS = 3_600_000;

/** The SDK's own agent for proxies drops some of its connections before the handshake. */
const withNodeAgent = (): { agent: Agent } => ({ agent: new Agent({ keepAlive: true, proxyEnv: process.env }) });

/**
 * Returns the Secret's account key, or else the pod's workload identity. The SDK's default chain is
 * not used, because it would fall back on the node's own identity.
 */
const credentialOf = async (
  account: string,
  secretFolder: string | undefined,
): Promise<StorageSharedKeyCredential | WorkloadIdentityCredential> => {
  const key = secretFolder && (await readFile(join(secretFolder, 'azure-account-key'), 'utf8').catch(() => ''));
  if (key) return new StorageSharedKeyCredential(account, key.trim());
  if (['AZURE_CLIENT_ID', 'AZURE_TENANT_ID', 'AZURE_FEDERATED_TOKEN_FILE'].every((name) => process.env[name]))
    return new WorkloadIdentityCredential({ disableInstanceDiscovery: true, ...withNodeAgent() });
  throw new CloudError(
    'CloudRefused',
    `there are no credentials for account ${account}: turn on the cluster's workload identity and annotate spec.serviceAccountName with azure.workload.identity/client-id, or give azure-account-key in spec.cloudSecret`,
  );
};

/**
 * A workload identity has no account key, so it signs URLs with a user delegation key that Azure
 * issues. One key serves all URLs that expire no later than it does.
 */
class DelegationKeyCache {
  readonly #service: BlobServiceClient;
  #cached: { readonly until: Date; readonly key: Promise<UserDelegationKey> } | undefined;
  constructor(service: BlobServiceClient) {
    this.#service = service;
  }

  keyValidUntil(expiresOn: Date, abortSignal: AbortSignal): Promise<UserDelegationKey> {
    if (!this.#cached || this.#cached.until < expiresOn) {
      const until = new Date(expiresOn.getTime() + KEY_REUSE_MS);
      const key = this.#service.getUserDelegationKey(new Date(Date.now() - CLOCK_SKEW_MS), until, { abortSignal });
      key.catch(() => {
        this.#cached = undefined;
      });
      this.#cached = { until, key };
    }
    return this.#cached.key;
  }
}

export interface AzureSession {
  readonly container: ContainerClient;
  /** Returns a URL that lets its holder read or write one blob for `seconds`. */
  readonly signUrl: (blobName: string, permission: 'r' | 'w', seconds: number, signal: AbortSignal) => Promise<string>;
}

export const signIn = async (place: AzureLocation, secretFolder: string | undefined): Promise<AzureSession> => {
  const { account, endpoint = `https://${account}.blob.core.windows.net` } = place;
  const credential = await credentialOf(account, secretFolder);
  // The SDK would also repeat a write whose answer was lost, so the bucket does the retries.
  const options = { retryOptions: { maxTries: 1 }, ...(endpoint.startsWith('https:') && withNodeAgent()) };
  const service = new BlobServiceClient(endpoint, credential, options);
  const container = service.getContainerClient(place.container);

  const delegationKeys = new DelegationKeyCache(service);
  const signUrl: AzureSession['signUrl'] = async (blobName, permission, seconds, signal) => {
    const expiresOn = new Date(Date.now() + seconds * 1000);
    const grant = {
      containerName: place.container,
      blobName,
      permissions: BlobSASPermissions.parse(permission),
      expiresOn,
    };
    const query =
      credential instanceof StorageSharedKeyCredential
        ? generateBlobSASQueryParameters(grant, credential)
        : generateBlobSASQueryParameters(grant, await delegationKeys.keyValidUntil(expiresOn, signal), account);
    return `${container.getBlobClient(blobName).url}?${query.toString()}`;
  };
  return { container, signUrl };
};
