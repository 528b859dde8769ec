/** The things that a pod's containers share: an address, volumes, a service account, and perhaps a guest. */
import { randomUUID } from 'node:crypto';
import { chmodSync, globSync, mkdirSync, readdirSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type {
  V1ConfigMap,
  V1PersistentVolume,
  V1PersistentVolumeClaim,
  V1Pod,
  V1Secret,
} from '@kubernetes/client-node';
import type { Api } from '../api.ts';
import { AGENT_PORT, Guest } from '../kata/guest.ts';
import { kubeconfigText, type Access } from '../pki/kubeconfig.ts';
import type { NodeLayout } from './layout.ts';
import { isAccountVolume, type PodSpec, type Volume } from './pod-spec.ts';
import type { Watched } from './watched.ts';

export interface NodeContext extends NodeLayout {
  readonly api: Api;
  readonly access: Access;
  readonly secrets: Watched<V1Secret>;
  readonly configMaps: Watched<V1ConfigMap>;
}

export interface PodIdentity {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
}

/** A token is never renewed, so it lasts as long as the cluster's certificates, or as its pod. */
const TOKEN_SECONDS = 365 * 24 * 3600;

const decoded = (data: Readonly<Record<string, string>> | undefined, encoding: BufferEncoding): [string, Buffer][] =>
  Object.entries(data ?? {}).map(([name, text]) => [name, Buffer.from(text, encoding)]);

export class Sandbox {
  readonly node: NodeContext;
  readonly pod: PodIdentity;
  readonly spec: PodSpec;
  readonly address: string;
  readonly folder: string;
  readonly kubeconfig: string;
  /** A pod with a runtime class has one, once it is prepared. */
  guest: Guest | undefined;
  readonly #object: V1Pod;
  readonly #memory: string;
  readonly #volumeFolders = new Map<string, string>();
  /** The version of the Secret or ConfigMap that each volume shows. */
  readonly #versions = new Map<string, string | undefined>();

  constructor(node: NodeContext, pod: PodIdentity, spec: PodSpec, address: string, object: V1Pod) {
    this.#object = object;
    this.node = node;
    this.pod = pod;
    this.spec = spec;
    this.address = address;
    this.folder = join(node.folder, 'pods', `${pod.namespace}_${pod.name}_${address}`);
    this.kubeconfig = join(this.folder, 'kubeconfig');
    this.#memory = join(node.memory, address);
  }

  socketOf(port: number | string): string {
    return join(this.node.network, `${this.address}:${port}`);
  }

  folderOf(volume: string): string {
    return this.#volumeFolders.get(volume)!;
  }

  /** Throws while something that the pod mounts is missing. */
  async prepare(): Promise<void> {
    mkdirSync(join(this.folder, 'tmp'), { recursive: true });
    for (const volume of this.spec.volumes) {
      if (!this.#volumeFolders.has(volume.name)) this.#volumeFolders.set(volume.name, await this.#makeFolder(volume));
      if (!this.#refresh(volume)) throw new Error(`The Secret or ConfigMap of volume ${volume.name} does not exist.`);
    }
    if (this.spec.volumes.some(isAccountVolume)) await this.#writeKubeconfig();
  }

  /** Starts the guest of a pod with a runtime class. Throws if that fails. */
  async boot(): Promise<void> {
    if (this.spec.runtimeClassName) this.guest = await Guest.boot(this.node, this.#object, this.socketOf(AGENT_PORT));
  }

  /** Records a warning, which `kubectl describe` shows with the pod. */
  warn(reason: string, message: string): void {
    const now = new Date();
    const event = {
      metadata: { name: `${this.pod.name}.${randomUUID()}` },
      involvedObject: { apiVersion: 'v1', kind: 'Pod', ...this.pod },
      source: { component: 'kubelet' },
      type: 'Warning',
      reason,
      message,
      count: 1,
      firstTimestamp: now,
      lastTimestamp: now,
    };
    this.node.api.send('POST', `/api/v1/namespaces/${this.pod.namespace}/events`, event).catch(console.error);
  }

  /** Shows the pod the changes of its Secrets and ConfigMaps. */
  refreshVolumes(): void {
    for (const volume of this.spec.volumes) if (this.#volumeFolders.has(volume.name)) this.#refresh(volume);
  }

  /** Frees what the pod holds in memory. Its logs stay. */
  close(): void {
    this.guest?.stop();
    this.#volumeFolders.clear();
    for (const path of [this.#memory, ...globSync(this.socketOf('*'))]) rmSync(path, { recursive: true, force: true });
  }

  async #makeFolder({ name, emptyDir, persistentVolumeClaim }: Volume): Promise<string> {
    if (persistentVolumeClaim) return this.#claimedFolder(persistentVolumeClaim.claimName);
    const folder = emptyDir?.medium === 'Memory' ? join(this.#memory, name) : join(this.folder, 'volumes', name);
    mkdirSync(folder, { recursive: true });
    return folder;
  }

  async #claimedFolder(claimName: string): Promise<string> {
    const { api } = this.node;
    const claims = `/api/v1/namespaces/${this.pod.namespace}/persistentvolumeclaims`;
    const claim = (await api.get(`${claims}/${claimName}`)) as V1PersistentVolumeClaim;
    const volume = (await api.get(`/api/v1/persistentvolumes/${claim.spec?.volumeName}`)) as V1PersistentVolume;
    if (!volume.spec?.local) throw new Error(`The claim ${claimName} has no local volume.`);
    return volume.spec.local.path;
  }

  /** Returns false if the volume needs an object that does not exist. */
  #refresh({ name, secret, configMap }: Volume): boolean {
    const settings = secret ?? configMap;
    if (!settings) return true;
    const foundSecret = secret && this.node.secrets.get(this.pod.namespace, secret.secretName);
    const foundMap = configMap && this.node.configMaps.get(this.pod.namespace, configMap.name);
    const version = (foundSecret ?? foundMap)?.metadata?.resourceVersion;
    if (version === undefined && !settings.optional) return false;
    if (this.#versions.get(name) === version) return true;
    const files = [...decoded(foundSecret?.data ?? foundMap?.binaryData, 'base64'), ...decoded(foundMap?.data, 'utf8')];
    const chosen = secret?.items?.flatMap(({ key, path }) =>
      files.filter(([file]) => file === key).map(([, content]) => [path, content] as const),
    );
    this.#replaceFiles(this.folderOf(name), new Map(chosen ?? files), settings.defaultMode);
    this.#versions.set(name, version);
    return true;
  }

  #replaceFiles(folder: string, files: ReadonlyMap<string, Buffer>, mode: number): void {
    const partial = join(this.folder, 'partial');
    for (const [name, content] of files) {
      writeFileSync(partial, content);
      chmodSync(partial, mode);
      renameSync(partial, join(folder, name));
    }
    for (const name of readdirSync(folder).filter((one) => !files.has(one))) {
      rmSync(join(folder, name), { recursive: true });
      // Kata can't delete a file in a guest, so the link of a removed key stays, and leads nowhere.
      if (this.guest) symlinkSync(join('..data', name), join(folder, name));
    }
  }

  /** Clients look for a token at a fixed path under /var/run, so the pod gets a kubeconfig. */
  async #writeKubeconfig(): Promise<void> {
    const { namespace, name, uid } = this.pod;
    const account = this.spec.serviceAccountName;
    const spec = { expirationSeconds: TOKEN_SECONDS, boundObjectRef: { apiVersion: 'v1', kind: 'Pod', name, uid } };
    const path = `/api/v1/namespaces/${namespace}/serviceaccounts/${account}/token`;
    const { status, body } = await this.node.api.send('POST', path, { spec });
    if (status !== 201) throw new Error(`The service account ${account} got no token: ${body}`);
    const { token } = (JSON.parse(body) as { status: { token: string } }).status;
    writeFileSync(this.kubeconfig, kubeconfigText('pod', account, { ...this.node.access, credential: { token } }));
  }
}
