/**
 * A reader slice as it runs in its pod: sidecar and reader as processes, which fetch real pictures
 * from a Vault.
 */
import { spawn } from 'node:child_process';
import { hash } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { pictureOf } from '@scs/executor/testing/receipt-pictures.ts';
import { utf8 } from '@scs/protocol/core';
import { aReadingGenesis } from '@scs/protocol/testing/parse.ts';
import { certify, writeEnclaveFiles } from '@scs/proto/testing/parties.ts';
import { ENTERPRISE, OURS } from '@scs/vault/testing/a-group.ts';
import { aReadingVault } from '@scs/vault/testing/a-reading-vault.ts';
import { serveVault } from '@scs/vault/testing/a-server.ts';
import { readerModels } from '../../../executor/scripts/fetch-models.ts';

const sidecar = resolve(import.meta.dirname, '../../../enclave-sidecar/src/main.ts');
const reader = resolve(import.meta.dirname, '../../../executor/src/parse-main.ts');
const ROWS = [
  ['LUCKIN COFFEE'],
  ['1 Raffles Place, Singapore'],
  ['31/12/2025 08:15'],
  ['Iced Latte', '6.50'],
  ['Green Tea', '4.00'],
  ['TOTAL', '10.50'],
] as const;

test('T1, A3, K4: one enclave reads many pictures, outlives its reader, and the log takes them in one command', async () => {
  const plain = aReadingGenesis();
  const enclave = { ...plain.policy.enclave, measurements: [hash('sha384', readFileSync(sidecar), 'hex')] };
  const group = await certify({ ...plain, policy: { ...plain.policy, enclave } });
  const vault = await aReadingVault(group.genesis);
  const { receipts, folder, masters, world } = vault;
  const context = { ...vault, desk: receipts.desk };
  const server = await serveVault(group, context);
  onTestFinished(() => server.close());
  const env = {
    NODE_COMPILE_CACHE: process.env['NODE_COMPILE_CACHE'],
    SCS_ROLE: 'slice',
    SCS_PARSE: 'true',
    SCS_SUBJECT: OURS,
    SCS_VAULT_ADDRESS: server.address,
    SCS_MASTERS: Array.from({ length: 3 }, () => server.address).join(','),
    ...writeEnclaveFiles(group, 'alder', folder),
    SCS_SOCKET: join(folder, 'reader.sock'),
    SCS_MODELS: await readerModels(),
  };
  let logs = '';
  const start = (program: string) => {
    const child = spawn(process.execPath, [program], { env });
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk: Buffer) => (logs += chunk.toString()));
    onTestFinished(() => void child.kill('SIGKILL'));
    return child;
  };
  const serving = () => vi.waitFor(() => expect(receipts.desk.hasReader, logs).toBe(true), 90_000);
  const add = (subject: string, content: Uint8Array) =>
    receipts.add({ subject, name: 'scan', content, producer: ENTERPRISE });
  const first = start(reader);
  const slice = start(sidecar);
  await serving();

  const { state, fields } = await add('ann', await pictureOf(ROWS));
  expect([state, fields.date?.value, fields.total?.value]).toEqual(['kept', '2025-12-31', 1050]);
  const lines = (await vault.recordsOf('ann')).map((record) =>
    ['merchant', 'city', 'item', 'cents'].map((name) => record[`receipt.${name}`]).join(),
  );
  expect(lines.toSorted()).toEqual(['Luckin Coffee,Singapore,latte,650', 'Luckin Coffee,Singapore,tea,400']);
  await expect(add('ann', new Uint8Array(8 * 1024 ** 2))).rejects.toThrow('PictureUnreadable');

  first.kill('SIGKILL');
  await once(first, 'exit');
  await expect(add('ben', utf8('anything'))).rejects.toThrow('ReaderFailed');
  await once(start(reader).stdout, 'data');
  const photo = await pictureOf(ROWS, 1, true);
  await serving();
  await add('ben', photo);

  await receipts.sendDueBatches();
  expect(masters.submitted).toHaveLength(1);
  expect(world.state.must('parse', OURS).last.map(({ verdict }) => verdict)).toEqual([
    'Scored',
    'Unclaimed',
    'Duplicate',
  ]);
  slice.kill('SIGTERM');
  expect((await once(slice, 'exit'))[0]).toBe(0);
  expect(logs).not.toMatch(/luckin|latte|"ann"/i);
}, 300_000);
