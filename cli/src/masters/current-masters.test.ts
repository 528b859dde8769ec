/**
 * The plugin follows changes of masters from the first genesis file, by valid links only (P5, N9).
 */
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { decideMessage, decodeCanonical, encodeCanonical, sign, type CertifiedLeaf } from '@scs/protocol/core';
import { encodeGenesis, signSeat } from '@scs/protocol/governance';
import { encodeGenesisFile, encodeSuccession, recoveryMessage, type Succession } from '@scs/protocol/log';
import { masterKey, testKey } from '@scs/protocol/testing/keys.ts';
import { certificateOf, replacementCommand, replacementLink } from '@scs/protocol/testing/governance/replacement.ts';
import { saveResult } from '@scs/client/internal/result/saved-result.ts';
import { testApiServer } from '@scs/client/testing/api-server.ts';
import { settledTask, type SettledTask } from '@scs/client/testing/settled-task.ts';
import { symphony } from '../testing/cli.ts';

const folder = mkdtempSync(join(tmpdir(), 'scs-succession-'));
const at = (name: string): string => join(folder, name);
const NEW_KEY = 7;
let settled: SettledTask;
let links: Record<'replacement' | 'uncertified' | 'recovery', Succession>;
let laterKeys: string[];

beforeAll(async () => {
  settled = await settledTask();
  const { world, genesis } = settled;
  const group = world.genesisDigest;
  writeFileSync(at('genesis.bin'), encodeGenesis(genesis));
  const replace = replacementCommand(group, { master: 1, key: NEW_KEY });
  world.block(replace);
  world.advance(genesis.policy.epoch.lengthMs);
  const linkBy = (key: number) =>
    replacementLink(world.state, certificateOf(world.blocks.at(-1)!, group, world.state, [[0, 0], [2, key]])); // prettier-ignore
  const { head } = linkBy(2).certificate;
  laterKeys = [...linkBy(2).handover.keys];
  const claim = {
    genesis: group,
    round: 1n,
    generation: 1n,
    height: head.height,
    stateRoot: head.stateRoot,
    keys: laterKeys,
  };
  const signatures = [0, 2].map((key) => ({
    key,
    signature: sign(testKey(`recovery ${key}`).seed, recoveryMessage(claim)),
  }));
  const seats = [signSeat(masterKey(NEW_KEY).seed, group, replace.statement.terms)];
  links = { replacement: [linkBy(2)], uncertified: [linkBy(NEW_KEY)], recovery: [{ claim, signatures, seats }] };
});
afterAll(() => rmSync(folder, { recursive: true }));

/**
 * Verifies the result with its record certified by master 0 and the given key in seat 1, in
 * generation 1.
 */
const verify = async (succession: Uint8Array | undefined, more: string[] = [], key = NEW_KEY) => {
  const leaf = decodeCanonical(settled.files['task.leaf']!) as CertifiedLeaf;
  const head = { ...leaf.certificate.head, generation: 1n, height: settled.world.height + 1n };
  const votes = [0, key].map((number, master) => ({
    master,
    signature: sign(masterKey(number).seed, decideMessage(head)),
  }));
  const files = {
    ...settled.files,
    'task.leaf': encodeCanonical({ ...leaf, certificate: { head, votes } }),
    ...(succession && { 'succession.json': succession }),
  };
  await saveResult(at('saved.json'), { task: settled.task, files });
  return symphony(['verify', '-f', at('saved.json'), '--genesis', at('genesis.bin'), ...more]);
};
const unknown = { code: 1, out: '', err: expect.stringContaining('(MastersUnknown)') };

/** A fullnode on this machine whose contracts show this generation and these keys, and no batch. */
const aChainNode = async (current: unknown[]): Promise<Server> => {
  const views = {
    current,
    pending: ['1', false, '0', '0', '0'],
    highest: ['0'],
    next_number: ['1'],
    genesis: [settled.chain.genesis],
  };
  const functions = Object.keys(views).map((name) => ({
    name,
    is_view: true,
    generic_type_params: [],
    params: [],
    return: [],
  }));
  const answer = (path: string, body: string): unknown => {
    if (path.includes('/module/')) return { abi: { exposed_functions: functions } };
    if (path.includes('/view')) return Object.entries(views).find(([name]) => body.includes(name))?.[1];
    return path.includes('/transactions/') ? undefined : { chain_id: 4, ledger_version: '1', ledger_timestamp: '1' };
  };
  const reply = async (request: IncomingMessage, response: ServerResponse) => {
    const found = answer(request.url ?? '', await text(request));
    response
      .writeHead(found ? 200 : 404, { 'content-type': 'application/json', connection: 'close' })
      .end(JSON.stringify(found ?? {}));
  };
  const server = createServer((request, response) => void reply(request, response));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return server;
};
const urlOf = (server: Server): string => `http://127.0.0.1:${(server.address() as AddressInfo).port}/v1`;

test('a saved result carries the succession, and verifies offline', async () => {
  const ran = await verify(encodeSuccession(links.replacement));
  expect(ran).toMatchObject({ code: 0, out: expect.stringContaining('followed from generation 0 to generation 1') });
});
test('the key that left certifies nothing afterwards', async () =>
  expect((await verify(encodeSuccession(links.replacement), [], 1)).out).toMatch(/FAIL task-record .*BadSignature/));
test("a result without it is verified with the cluster's genesis file", async () => {
  const binaryData = {
    'genesis.bin': Buffer.from(encodeGenesisFile(settled.genesis, links.replacement)).toString('base64'),
  };
  await using server = await testApiServer((path) =>
    path.endsWith('/scs-genesis') ? { body: { binaryData } } : undefined,
  );
  writeFileSync(at('kubeconfig'), server.kubeconfig);
  expect(await verify(undefined)).toMatchObject(unknown);
  expect(await verify(undefined, ['--kubeconfig', at('kubeconfig')])).toMatchObject({ code: 0 });
});
test('a link that the masters before did not certify, or garbage, appoints nobody', async () => {
  expect(await verify(encodeSuccession(links.uncertified))).toMatchObject(unknown);
  expect(await verify(Buffer.from('[{'))).toMatchObject(unknown);
});
test('a recovery counts only where the chain shows its masters', async () => {
  const recovery = encodeSuccession(links.recovery);
  expect(await verify(recovery)).toMatchObject(unknown);
  const firstKeys = settled.genesis.masters.map(({ publicKey }) => publicKey);
  for (const current of [
    ['0', firstKeys],
    ['1', firstKeys],
  ]) {
    await using node = await aChainNode(current);
    expect(await verify(recovery, ['--chain-url', urlOf(node)])).toMatchObject(unknown);
  }
  await using node = await aChainNode(['1', laterKeys]);
  const { out, err } = await verify(recovery, ['--chain-url', urlOf(node)]);
  expect(out, err).toMatch(/ok +task-record /);
});
