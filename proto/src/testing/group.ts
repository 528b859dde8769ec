/**
 * A group in the test's own process (docs/design/clients.md, "Trials"). A test begins with the masters, and adds the
 * Vaults and enclaves that it needs. Each part lies beside its program, and works with either kind of the others:
 *
 *              real                                      fake
 *   masters    InProcessGroup   test/integration         WorldGroup      here
 *   Vault      serveVault       vault                    FakeVault       enclave-sidecar
 *   enclave    startEnclave     enclave-sidecar          SliceEnclave    vault
 *   executor   realExecutor     executor                 cannedExecutor  enclave-sidecar
 *
 * Here fake masters dispatch a task to a real Vault, whose slice has a real sidecar and executor:
 *
 *   const parties = await certify(aGenesis());
 *   const { masters, context } = aGroup(store, parties.genesis);
 *   await using group = await new WorldGroup(parties, masters).serve();
 *   const vault = group.use(await serveVault(group, context));
 *   group.use(await startEnclave(group, { task, role: 'slice', vault, executor: realExecutor() }));
 */
import { create } from '@bufbuild/protobuf';
import { Server, status, type handleUnaryCall, type ServerWritableStream } from '@grpc/grpc-js';
import type { CertifiedLeaf } from '@scs/protocol/core';
import type { Genesis } from '@scs/protocol/governance';
import { decodeCommand } from '@scs/protocol/log';
import type { World } from '@scs/protocol/testing/world.ts';
import {
  authoritiesOf,
  CertifiedLeafSchema,
  createMasters,
  GetBlobReplySchema,
  leafToWire,
  masterIdentity,
  Masters,
  PutBlobReplySchema,
  serverCredentials,
  serviceDefinition,
  SubmitReplySchema,
  type CertifiedLeaf as WireLeaf,
  type GetBlobRequest,
  type GetLeafRequest,
  type MastersPort,
  type PutBlobRequest,
  type SubmitRequest,
  type TlsFiles,
  type TlsIdentity,
  type WatchTasksRequest,
} from '../index.ts';
import {
  enterpriseOf,
  writeEnclaveFiles,
  type CertifiedParties,
  type ListeningVault,
  type Parties,
} from './parties.ts';
import type { WorldMasters } from './world-masters.ts';

/** All that a Vault or an enclave needs of its group, whether the masters are real or fake. */
export interface Group extends Parties {
  /** A new client, which the caller closes. */
  mastersFor(enterprise: string): MastersPort;
}

/** A handler from a function. Where that gives nothing, the call ends with NOT_FOUND. */
export const unary =
  <Request, Reply>(answer: (request: Request) => Promise<Reply | undefined>): handleUnaryCall<Request, Reply> =>
  ({ request }, reply) =>
    void answer(request).then(
      (found) => (found ? reply(null, found) : reply({ code: status.NOT_FOUND, details: 'there is none' })),
      (error: unknown) => reply({ code: status.INTERNAL, details: String(error) }),
    );

/** Listens on the loopback with mutual TLS, and returns the address. */
export const listen = (server: Server, tls: TlsFiles, genesis: Genesis): Promise<string> =>
  new Promise((resolve, reject) =>
    server.bindAsync('127.0.0.1:0', serverCredentials(tls, authoritiesOf(genesis)), (error, port) =>
      error ? reject(error) : resolve(`127.0.0.1:${port}`),
    ),
  );

const toWire = (leaf: CertifiedLeaf): WireLeaf => create(CertifiedLeafSchema, leafToWire(leaf));

/** The stream has no pieces of a wide task, so that the client must fetch and check them. */
const streamTasks = async (masters: WorldMasters, call: ServerWritableStream<WatchTasksRequest, WireLeaf>) => {
  const cancelled = new AbortController();
  call.on('cancelled', () => cancelled.abort());
  for await (const { pieces: _, ...leaf } of masters.watchTasks({ uid: call.request.uid, signal: cancelled.signal }))
    call.write(toWire(leaf));
};

const publicService = (masters: WorldMasters) => ({
  submit: unary(async ({ command }: SubmitRequest) => {
    const result = await masters.submit(decodeCommand(command));
    return create(
      SubmitReplySchema,
      result.ok ? { height: result.height } : { code: result.code, message: result.message },
    );
  }),
  getLeaf: unary(async ({ key, reading, known }: GetLeafRequest) => {
    const leaf = masters.leaf(key, reading ?? {}, known);
    return leaf && toWire(leaf);
  }),
  watchTasks: (call: ServerWritableStream<WatchTasksRequest, WireLeaf>) => void streamTasks(masters, call),
  putBlob: unary(async ({ task, name, blob }: PutBlobRequest) =>
    create(PutBlobReplySchema, { digest: await masters.putBlob(task, name, blob) }),
  ),
  getBlob: unary(async ({ task, name }: GetBlobRequest) => {
    const blob = await masters.getBlob(task, name);
    return blob && create(GetBlobReplySchema, { blob });
  }),
});

/** A group whose three masters are one `World` behind real gRPC. It ends all that it `use`s. */
export class WorldGroup implements Group, AsyncDisposable {
  readonly masters: WorldMasters;
  readonly world: World;
  readonly genesis: Genesis;
  readonly genesisDigest: string;
  readonly #parties: CertifiedParties;
  readonly #addresses: string[] = [];
  readonly #ending = new AsyncDisposableStack();

  /** The world must have the parties' genesis. */
  constructor(parties: CertifiedParties, masters: WorldMasters) {
    this.#parties = parties;
    this.masters = masters;
    this.world = masters.world;
    this.genesis = parties.genesis;
    this.genesisDigest = parties.genesisDigest;
  }

  /** Starts the masters' servers. */
  async serve(): Promise<this> {
    for (const master of this.genesis.masters.keys()) {
      const server = this.#ending.adopt(new Server(), (started) => started.forceShutdown());
      server.addService(serviceDefinition(Masters), publicService(this.masters));
      this.#addresses.push(await listen(server, this.#parties.identities.get(masterIdentity(master))!, this.genesis));
    }
    return this;
  }

  tlsOf(enterprise: string): TlsIdentity {
    return this.#parties.tlsOf(enterprise);
  }

  mastersFor(enterprise: string): MastersPort {
    const { genesis, genesisDigest } = this;
    return createMasters({
      addresses: this.#addresses,
      tls: this.tlsOf(enterprise),
      genesis,
      genesisDigest,
      backoffMs: 1,
    });
  }

  /** The variables of a sidecar's process: a Vault's slice, or an enterprise's aggregator. */
  environmentOf(of: ListeningVault | string, folder: string): Record<string, string> {
    return {
      ...writeEnclaveFiles(this, typeof of === 'string' ? of : enterpriseOf(of.vault), folder),
      SCS_MASTERS: this.#addresses.join(','),
      ...(typeof of !== 'string' && { SCS_SUBJECT: of.vault, SCS_VAULT_ADDRESS: of.address }),
    };
  }

  /** Resolves once `holds` is true. It is checked on every change at the masters. */
  until(holds: () => boolean): Promise<void> {
    return this.masters.until(holds);
  }

  use<Part extends AsyncDisposable | Disposable>(part: Part): Part {
    return this.#ending.use(part);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#ending.disposeAsync();
  }
}
