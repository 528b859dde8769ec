import { once } from 'node:events';
import { mkdtempDisposableSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { Server, status } from '@grpc/grpc-js';
import { expect, onTestFinished, test, vi } from 'vitest';
import { decodeCanonical, encodeCanonical, utf8, verifyStatement } from '@scs/protocol/core';
import { ParseAnswer, ReaderEnclave } from '@scs/protocol/task';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import {
  generateSealKey,
  open,
  ReadingDesk,
  sealContext,
  serviceDefinition,
  unaryHandlers,
  unpackSealed,
  type UnaryAnswers,
} from '@scs/proto';
import { listen } from '@scs/proto/testing/group.ts';
import { certify, writeEnclaveFiles } from '@scs/proto/testing/parties.ts';
import { httpRequest } from '@scs/runtime';
import { memoryLogger } from '@scs/runtime/testing/loggers.ts';
import { freePort } from '@scs/runtime/testing/ports.ts';
import { readEnvironment } from '../config.ts';
import { runReaderSlice } from './reader-slice.ts';

const PROGRAM = 'ab'.repeat(32);
const READING = { kind: 'unreadable', cause: 'format', message: 'It is no picture.' };
const parties = await certify(aGenesis());
const replyKeys = await generateSealKey();

const sealedPicture = async (sealKey: string, picture: string) => {
  const context = await sealContext(sealKey, 'parse-order');
  const order = await context.seal(encodeCanonical({ nonce: PROGRAM, day: 1, replyKey: replyKeys.publicKey }));
  return { job: 'job', enc: context.enc, order, picture: await context.seal(utf8(picture)) };
};

/** The reader answers with the picture itself, or hangs up on the picture "crash". */
const aReader = () =>
  createServer((request, response) => {
    void text(request).then((picture) =>
      picture === 'crash' ? response.destroy() : response.end(request.method === 'GET' ? PROGRAM : picture),
    );
  });

/** The Vault answers one call after the other with a picture, with none, or with a refusal. */
const served = async (...turns: (string | null | Error)[]) => {
  await using ending = new AsyncDisposableStack();
  const folder = ending.use(mkdtempDisposableSync(join(tmpdir(), 'scs-reader-'))).path;
  const socket = join(folder, 'reader.sock');
  await once(ending.use(aReader()).listen(socket), 'listening');
  // The pause after a failure ends at once.
  const { setTimeout } = globalThis;
  vi.stubGlobal('setTimeout', (wake: () => void, ms: number) => setTimeout(wake, ms === 1_000 ? 0 : ms));
  ending.defer(() => void vi.unstubAllGlobals());

  const last = Promise.withResolvers<ReaderEnclave>();
  const handedIn: { job: string; answer: Uint8Array }[] = [];
  const answers: UnaryAnswers<typeof ReadingDesk> = {
    nextPicture: async (request, cancelled) => {
      const enclave = ReaderEnclave.parse(decodeCanonical(request.enclave));
      const turn = turns.shift();
      if (turn instanceof Error) throw turn;
      if (turn === undefined) {
        last.resolve(enclave);
        await once(cancelled, 'abort');
      }
      return turn ? sealedPicture(enclave.sealKey, turn) : {};
    },
    handIn: (request) => {
      handedIn.push(request);
      return {};
    },
  };
  const vault = ending.adopt(new Server(), (server) => server.forceShutdown());
  const statusOf = (error: unknown) => ({ code: status.FAILED_PRECONDITION, details: String(error) });
  vault.addService(serviceDefinition(ReadingDesk), unaryHandlers(ReadingDesk, answers, { statusOf }));
  const address = await listen(vault, parties.tlsOf('alder'), parties.genesis);

  const environment = readEnvironment({
    ...writeEnclaveFiles(parties, 'alder', folder),
    SCS_ROLE: 'slice',
    SCS_PARSE: 'true',
    SCS_SUBJECT: 'alder/shoppers',
    SCS_MASTERS: [address, address, address].join(),
    SCS_VAULT_ADDRESS: address,
    SCS_SOCKET: socket,
    SCS_HEALTH_LISTEN: `127.0.0.1:${await freePort()}`,
  });
  const log = memoryLogger();
  const stopping = new AbortController();
  onTestFinished(() => stopping.abort());
  const ended = runReaderSlice(environment, log, stopping.signal);
  const enclave = await Promise.race([last.promise, ended.then(() => expect.unreachable())]);
  const page = (path: string) => httpRequest(`http://${environment.SCS_HEALTH_LISTEN}/${path}`, {});
  const isReady = (await page('readyz')).resume().statusCode === 200;
  const metrics = await text(await page('metrics'));
  stopping.abort();
  expect(await ended).toBe('Stopped');
  return { enclave, handedIn, isReady, metrics, logged: log.lines.map(({ fields }) => fields) };
};

test("A1, A3: the reader's answer is signed by the enclave, and sealed to the Vault", async () => {
  const { enclave, handedIn, ...state } = await served(null, JSON.stringify(READING));
  expect(handedIn).toMatchObject([{ job: 'job' }]);
  const opened = await open(replyKeys.privateKey, 'parse-answer', unpackSealed(handedIn[0]!.answer));
  const { reading, bare } = ParseAnswer.parse(decodeCanonical(opened));
  expect(reading).toEqual(READING);
  expect(enclave.program).toBe(PROGRAM);
  expect(
    verifyStatement(enclave.signKey, 'parse.evidence', parties.genesisDigest, { task: bare.task }, bare.signature),
  ).toBe(true);
  expect(state).toMatchObject({ isReady: true, logged: [] });
});

test('A3: each failed reading is handed in empty, and the log quotes no receipt', async () => {
  const { handedIn, logged } = await served('coffee 3.50', 'tea 2.00', '{}', 'crash');
  expect(handedIn.map(({ answer }) => answer.length)).toEqual([0, 0, 0, 0]);
  expect(logged).toEqual(['SyntaxError', 'SyntaxError', 'ZodError', 'ECONNRESET'].map((cause) => ({ cause })));
});

test('a slice that its Vault refuses is not ready, and logs each cause once', async () => {
  const { isReady, logged, metrics } = await served(new Error('busy'), new Error('busy'), new Error('unknown'));
  expect(isReady).toBe(false);
  expect(logged).toEqual([{ cause: 'Error: busy' }, { cause: 'Error: unknown' }]);
  expect(metrics).toContain('scs_enclave_retries_total{role="parse"} 3');
});
