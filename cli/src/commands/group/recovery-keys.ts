/** `recover withdraw` and `recover rotate` each write a request, and send it once signed (N9). */
import type { Genesis } from '@scs/protocol/governance';
import {
  newRotation,
  newWithdrawal,
  RecoveryRequest,
  requestCall,
  requestLines,
  type Ledger,
} from '@scs/client/cluster';
import { parseYamlWithSchema, readPublicFile, readText, ScsError, UsageError, writeOutput } from '@scs/client/core';
import { shellWord } from '@scs/runtime/escapes';
import { openChain } from '../../money/money.ts';
import { transact, TRANSACTION_OPTIONS } from '../../money/transact.ts';
import { defineCommand, type Invocation, type Options } from '../../shell/command.ts';

const REQUEST_OPTIONS = {
  out: { value: 'FILE', help: 'write the request here, for two recovery keys to sign' },
  file: { short: 'f', value: 'FILE', help: 'send this signed request; the account only pays gas' },
  ...TRANSACTION_OPTIONS,
} satisfies Options;

/** Returns undefined for a file of another kind, such as a claim. */
export const readRequest = async (file: string): Promise<RecoveryRequest | undefined> => {
  const text = await readText(file, 'a recovery file');
  return text.includes('"request"') ? parseYamlWithSchema(RecoveryRequest, text, file, 'RecoveryInvalid') : undefined;
};
export const printRequest = (request: RecoveryRequest): string => `${JSON.stringify(request, null, 2)}\n`;

const writeOrSend = async (
  invocation: Invocation<'out' | 'file' | 'wallet-secret' | 'contract' | 'output', 'dry-run'>,
  kind: RecoveryRequest['request'],
  make: (ledger: Ledger, genesis: Genesis) => Promise<RecoveryRequest>,
): Promise<void> => {
  const file = invocation.text('file');
  if ((file === undefined) === (invocation.text('out') === undefined))
    throw new UsageError('Give either --out FILE to write the request, or -f FILE to send it.');
  if (file !== undefined) {
    const signed = await readRequest(file);
    if (signed?.request !== kind)
      throw new ScsError('RecoveryInvalid', `${file} was not written by "masters recover ${kind} --out".`);
    return transact(invocation, async ({ ledger, genesis }) => [await requestCall(ledger, await genesis(), signed)]);
  }
  const out = invocation.required('out');
  const { ledger, found } = await openChain(invocation);
  await ledger.check();
  const request = await make(ledger, found.genesis);
  await writeOutput(out, printRequest(request));
  for (const line of requestLines(found.genesis, request)) invocation.out(line);
  invocation.out(
    `Next, two recovery keys run "masters recover sign -f ${shellWord(out)}". Then run "masters recover ${kind} -f ${shellWord(out)}".`,
  );
};

export const recoverWithdraw = defineCommand({
  usage: `kubectl symphony masters recover withdraw --out withdraw.json
kubectl symphony masters recover withdraw -f withdraw.json --keys FOLDER`,
  about: "The present masters' keys then count again. To correct a claim after a theft, open another one instead.",
  options: REQUEST_OPTIONS,
  run: (invocation) => writeOrSend(invocation, 'withdraw', newWithdrawal),
});

const successorKey = async (path: string): Promise<string> => {
  const { kind, publicKey } = await readPublicFile(path);
  if (kind !== 'recovery') throw new ScsError('KeyFolderKind', `${path} is not a key of "keygen recovery".`);
  return publicKey;
};

export const recoverRotate = defineCommand({
  usage: `kubectl symphony masters recover rotate --successor A --successor B --successor C --out rotate.json
kubectl symphony masters recover rotate -f rotate.json --keys FOLDER`,
  about: 'The successors take over at once. An open claim keeps its time, and the genesis file stays as it is.',
  options: {
    successor: { value: 'FILE', help: 'public.json of a new recovery key, or of one that stays; three times' },
    ...REQUEST_OPTIONS,
  },
  run: (invocation) =>
    writeOrSend(invocation, 'rotate', async (ledger, genesis) =>
      newRotation(ledger, genesis, await Promise.all(invocation.texts('successor').map(successorKey))),
    ),
});
