/**
 * A reader slice reads shop receipts from their pictures, and this is its enclave (rules T1, A1, A3;
 * docs/design/imports.md, "Receipts"). It attests once, and then serves its Vault's parse tasks in turn. For each, it
 * decrypts the picture, passes it to the reader container, signs the evidence, and seals the answer for the Vault. It
 * never contacts the masters.
 */
import { buffer } from 'node:stream/consumers';
import { decodeCanonical, encodeCanonical } from '@scs/protocol/core';
import { parseAnswer, ParseOrder, readerIdentity, ReceiptReading } from '@scs/protocol/task';
import {
  authoritiesFor,
  clientCredentials,
  grpcClient,
  openContext,
  ownIdentity,
  packSealed,
  ReadingDesk,
  seal,
  type GrpcClient,
  type SealedPicture,
} from '@scs/proto';
import { errorCode, parseHostPort, sleep, type Logger } from '@scs/runtime';
import type { Tee } from '../attestation/tee.ts';
import { chooseTee, readGenesis, readTls, type Environment } from '../config.ts';
import { startHealth } from '../health.ts';
import { generateKeys, type EnclaveKeys } from '../keys.ts';

const READ_MS = 240_000;
const RETRY_MS = 1_000;

interface ReaderSliceContext {
  readonly vault: string;
  readonly genesisDigest: string;
  readonly socket: string;
  readonly tee: Tee;
  readonly keys: EnclaveKeys;
  /** The Vault's service that hands out pictures and takes the answers. */
  readonly desk: GrpcClient<typeof ReadingDesk>;
  readonly signal: AbortSignal;
}

/** Sends a picture to the reader. Without a picture, the reader returns its program digest. */
const askReader = ({ socket, signal }: ReaderSliceContext, picture?: Uint8Array): Promise<string> =>
  new Promise((resolve, reject) => {
    const options = { socketPath: socket, method: picture ? 'POST' : 'GET', agent: false, signal, timeout: READ_MS };
    const request = process
      .getBuiltinModule('node:http')
      .request(options, (response) => resolve(buffer(response).then(String)));
    request.on('timeout', () => request.destroy());
    request.on('error', reject).end(picture);
  });

const parsePicture = async (slice: ReaderSliceContext, sealed: SealedPicture): Promise<Uint8Array> => {
  const { keys, genesisDigest } = slice;
  const context = await openContext(keys.sealPrivateKey(), 'parse-order', sealed.enc);
  const order = ParseOrder.parse(decodeCanonical(await context.open(sealed.order)));
  const picture = await context.open(sealed.picture);
  const reading = ReceiptReading.parse(JSON.parse(await askReader(slice, picture)));
  const answer = parseAnswer(order, picture, reading, (statement) =>
    keys.sign('parse.evidence', genesisDigest, statement),
  );
  return packSealed(await seal(order.replyKey, 'parse-answer', encodeCanonical(answer)));
};

/** Serves tasks until an error occurs. It takes no picture before the reader has responded. */
const serveTasks = async (slice: ReaderSliceContext, onServing: () => void): Promise<never> => {
  const { desk, keys, signal } = slice;
  const publicIdentity = { program: await askReader(slice), signKey: keys.signKey, sealKey: keys.sealKey };
  const enclave = encodeCanonical({
    ...publicIdentity,
    attestation: await slice.tee.attest(readerIdentity(publicIdentity, slice.vault, slice.genesisDigest)),
  });
  for (;;) {
    signal.throwIfAborted();
    const sealed = await desk.nextPicture({ enclave }, { signal, timeoutMs: 60_000 });
    onServing();
    if (sealed.job === '') continue;
    let answer: Uint8Array = new Uint8Array();
    try {
      answer = await parsePicture(slice, sealed);
    } finally {
      await desk.handIn({ job: sealed.job, answer });
    }
  }
};

/** Runs until `signal` aborts. Throws EnclaveFault if the configuration is invalid. */
export const runReaderSlice = async (
  environment: Environment,
  log: Logger,
  signal: AbortSignal,
): Promise<'Stopped'> => {
  const { genesis, digest: genesisDigest } = readGenesis(environment.SCS_GENESIS);
  const tee = chooseTee(genesis, environment, process.argv[1] ?? import.meta.filename);
  const tls = readTls(environment.SCS_TLS);
  const credentials = clientCredentials(tls, authoritiesFor(genesis, tls), ownIdentity(tls) ?? '');
  const desk = grpcClient(ReadingDesk, environment.SCS_VAULT_ADDRESS ?? '', credentials);
  await using health = await startHealth('parse', { ...parseHostPort(environment.SCS_HEALTH_LISTEN), logger: log });
  const keys = await generateKeys();
  const slice = {
    vault: environment.SCS_SUBJECT,
    socket: environment.SCS_SOCKET,
    genesisDigest,
    tee,
    keys,
    desk,
    signal,
  };
  let lastLoggedCause = '';
  const onServing = (): void => {
    health.ready();
    lastLoggedCause = '';
  };
  while (!signal.aborted) {
    const error: unknown = await serveTasks(slice, onServing).catch((thrown: unknown) => thrown);
    // Only gRPC details are logged, because another error's message might quote a receipt.
    const cause = error instanceof Error && 'details' in error ? String(error.details) : errorCode(error);
    if (cause !== lastLoggedCause && !signal.aborted) log.warn({ cause }, 'waiting for the reader or the Vault');
    lastLoggedCause = cause;
    health.countRetry();
    await sleep(RETRY_MS, signal);
  }
  keys.wipe();
  desk.close();
  return 'Stopped';
};
