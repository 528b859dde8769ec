/**
 * G5, B2: `kubectl symphony masters approve` and `decide` with the keys that keygen made, over
 * mutual TLS, to masters that apply the rules.
 */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { connect, createServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { promisify } from 'node:util';
import { create } from '@bufbuild/protobuf';
import { Server, type sendUnaryData, type ServerUnaryCall } from '@grpc/grpc-js';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { semanticVersion } from '@scs/protocol/catalogue';
import { decodeGenesis, genesisDigest, type Genesis } from '@scs/protocol/governance';
import { decodeCommand } from '@scs/protocol/log';
import { apply, initialState } from '@scs/protocol/rules';
import {
  authoritiesOf,
  Masters,
  serverCredentials,
  serviceDefinition,
  SubmitReplySchema,
  type SubmitRequest,
} from '@scs/proto';
import { symphony } from '../../cli/src/testing/cli.ts';
import { genesisOf, keyGroup } from '../../cli/src/testing/key-group.ts';

let folder: string;
let genesisFile: string;
let genesis: Genesis;
const servers: Server[] = [];
let addresses: string;
beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'scs-approve-'));
  genesisFile = await genesisOf(await keyGroup(folder));
  genesis = decodeGenesis(readFileSync(genesisFile));
  const ports = await Promise.all([0, 1, 2].map(master));
  addresses = ports.map((port) => `127.0.0.1:${port}`).join(',');
});
afterAll(() => {
  for (const server of servers) server.forceShutdown();
  rmSync(folder, { recursive: true });
});
const keys = (name: string): string => join(folder, 'keys', name);

/** Judges each command by the rules at height 0. */
const master = async (index: number): Promise<number> => {
  const server = new Server();
  servers.push(server);
  server.addService(serviceDefinition(Masters), {
    submit: (call: ServerUnaryCall<SubmitRequest, unknown>, reply: sendUnaryData<unknown>) => {
      const context = { genesis, genesisDigest: genesisDigest(genesis), time: genesis.time, height: 1n };
      const applied = apply(initialState(genesis), decodeCommand(call.request.command), context);
      reply(null, create(SubmitReplySchema, applied.ok ? { height: 1n } : applied.fault));
    },
  });
  const pem = (file: string): string => readFileSync(join(keys(`master-${index}`), file), 'utf8');
  const tls = serverCredentials({ certificatePem: pem('tls.crt'), keyPem: pem('tls.key') }, authoritiesOf(genesis));
  return new Promise((resolve, reject) => {
    server.bindAsync('127.0.0.1:0', tls, (error, port) => (error ? reject(error) : resolve(port)));
  });
};

const run = (...args: string[]) => symphony(args, { environment: { SCS_GENESIS: genesisFile } });
const approved = async (epoch: number, ...masters: readonly string[]): Promise<string> => {
  const file = join(folder, `statement-${epoch}-${masters.length}.yaml`);
  writeFileSync(file, `type: budget.replenish\nstatement: { usage: marketing, epoch: ${epoch} }\n`);
  return approvedBy(file, ...masters);
};
const approvedBy = async (file: string, ...masters: readonly string[]): Promise<string> => {
  for (const name of masters) {
    const { code, out, err } = await run('masters', 'approve', '-f', file, '--keys', keys(name));
    if (code !== 0) throw new Error(err);
    writeFileSync(file, out);
  }
  return file;
};
const decide = (file: string, by: string) =>
  run('masters', 'decide', '-f', file, '--keys', keys(by), '--masters', addresses);

test.each(['master-2', 'enterprise-birch'])('G5: approved by two, brought by %s, decided', async (by) => {
  expect(await decide(await approved(0, 'master-0', 'master-1'), by)).toMatchObject({
    code: 0,
    out: 'decided at height 1',
  });
});
test('the plugin ends once it is decided, although the master that it asked first never answers', async () => {
  let connections = 0;
  const doors = addresses.split(',').map((address) =>
    createServer((socket) => {
      socket.on('error', () => undefined);
      if (++connections === 1) socket.resume();
      else pipeline(socket, connect(Number(address.split(':')[1]), '127.0.0.1'), socket, () => undefined);
    }).listen(0, '127.0.0.1'),
  );
  await Promise.all(doors.map((door) => once(door, 'listening')));
  const masters = doors.map((door) => `127.0.0.1:${(door.address() as AddressInfo).port}`).join();
  const args = [
    'masters',
    'decide',
    '-f',
    await approved(0, 'master-0', 'master-1'),
    '--keys',
    keys('master-2'),
    '--masters',
    masters,
  ];
  const main = join(import.meta.dirname, '../../cli/src/main.ts');
  const ran = promisify(execFile)(process.execPath, [main, ...args, '--genesis', genesisFile], {
    timeout: 90_000,
    killSignal: 'SIGKILL',
  });
  expect((await ran.finally(() => doors.forEach((door) => door.close()))).stdout).toBe('decided at height 1\n');
});
test('B1: a domain gets another place as docs/concepts/semantics.md says', async () => {
  const file = join(folder, 'raise.yaml');
  const change = '{ kind: raiseBound, domain: retail.purchase, overlapBound: 4 }';
  const base = semanticVersion(genesis.catalogue);
  writeFileSync(
    file,
    `type: catalogue.change\nstatement:\n  number: 1\n  base: ${base}\n  changes:\n    - ${change}\n`,
  );
  expect(await decide(await approvedBy(file, 'master-0', 'master-1'), 'master-1')).toMatchObject({
    code: 0,
    out: 'decided at height 1',
  });
});
test('C5: an enterprise appoints a key to its agent, by whose certificate it is brought', async () => {
  await run('keygen', 'agent', '--enterprise', keys('enterprise-alder'), '--out', join(folder, 'keys'));
  const appoint = (...more: string[]) =>
    run('group', 'appoint-agent', '--keys', keys('enterprise-alder'), '--agent', keys('agent-alder'), ...more);
  const file = join(folder, 'agent.json');
  writeFileSync(file, (await appoint()).out);
  expect(await decide(file, 'agent-alder')).toMatchObject({ code: 0, out: 'decided at height 1' });
  writeFileSync(file, (await appoint('--number', '3')).out);
  expect((await decide(file, 'agent-alder')).err).toContain('appointment 1 of alder is next, not 3');
});
test('one approval is not brought at all', async () => {
  const { code, err } = await decide(await approved(0, 'master-0'), 'master-0');
  expect([code, err]).toEqual([1, expect.stringContaining('ApprovalsMissing')]);
});
test('what the masters refuse is said by its code', async () => {
  const { code, err } = await decide(await approved(5, 'master-0', 'master-2'), 'master-0');
  expect([code, err]).toEqual([1, expect.stringContaining('NotDue')]);
});
test("a key that is no master's approves nothing", async () => {
  const file = await approved(0);
  const { code, err } = await run('masters', 'approve', '-f', file, '--keys', keys('enterprise-alder'));
  expect([code, err]).toEqual([1, expect.stringContaining('durable.key')]);
});
