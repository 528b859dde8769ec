/** The change that the options of `propose` name. Its form is checked by the caller. */
import * as z from 'zod';
import { Seat } from '@scs/protocol/seat.ts';
import { readApproval } from '../approval.ts';
import type { Invocation, Options } from '../command.ts';
import { UsageError } from '../errors.ts';
import { readManifestFile } from '../manifest-file.ts';
import { ALLOW_HELP, allowed, retired } from '../source/allowed.ts';
import { parseYaml } from '../yaml-file.ts';

export const changeOptions = {
  set: { type: 'string', multiple: true },
  allow: { type: 'string', multiple: true },
  retire: { type: 'string', multiple: true },
  replenish: { type: 'string' },
  protocol: { type: 'string' },
  dismiss: { type: 'string' },
  'close-epoch': { type: 'boolean' },
  file: { type: 'string', short: 'f' },
} as const satisfies Options;
export const CHANGE_HELP = `  --set NAME=VALUE      a parameter of the policy; explain policy --parameters lists them
${ALLOW_HELP}
  --retire HEX          a measurement or host data that is no longer allowed. These three repeat and combine
  --replenish USAGE     spent privacy budgets of that usage come back
  --protocol VERSION    the next version of the protocol
  --dismiss ADDRESS     that enterprise finishes its tasks and leaves
  --close-epoch         the open epoch ends as soon as this is accepted
  -f, --file FILE       any change, such as { kind: catalogue, changes: [...] }, or what replace propose wrote`;

const setOf = (pairs: readonly string[]): Readonly<Record<string, string>> => {
  const set = new Map<string, string>();
  for (const pair of pairs) {
    const [, name, value] = /^([^=]+)=(.+)$/.exec(pair) ?? [];
    if (!name || !value) throw new UsageError(`--set takes NAME=VALUE, such as windows.challenge=10m, not ${pair}.`);
    if (set.has(name)) throw new UsageError(`--set names ${name} twice.`);
    set.set(name, value);
  }
  return Object.fromEntries(set);
};
const policyChange = ({ texts }: Invocation): object | false => {
  const set = texts('set');
  const parts = {
    ...(set.length > 0 && { set: setOf(set) }),
    ...allowed(texts('allow')),
    ...retired(texts('retire')),
  };
  return Object.keys(parts).length > 0 && { kind: 'policy', ...parts };
};

const fromFile = async (invocation: Invocation): Promise<unknown> => {
  const { file, yaml } = await readManifestFile(invocation);
  const content = parseYaml(yaml, file, 'ProposalInvalid').value;
  if (!z.object({ type: z.literal('master.replace') }).safeParse(content).success) return content;
  const { terms, signature } = Seat.parse(readApproval(content, file).statement);
  return { kind: 'master', terms: { ...terms, generation: Number(terms.generation) }, signature };
};

/** Throws UsageError and CliError. */
export const changeOf = async (invocation: Invocation): Promise<unknown> => {
  const [usage, version] = [invocation.text('replenish'), invocation.text('protocol')];
  const changes = [
    policyChange(invocation),
    usage !== undefined && { kind: 'replenish', usage },
    version !== undefined && { kind: 'protocol', version: Number(version) },
    invocation.text('dismiss') !== undefined && { kind: 'dismiss', enterprise: invocation.text('dismiss') },
    invocation.flag('close-epoch') && { kind: 'closeEpoch' },
    invocation.text('file') !== undefined && (await fromFile(invocation)),
  ].filter((change) => change !== false);
  if (changes.length !== 1) throw new UsageError(`A proposal makes one kind of change:\n${CHANGE_HELP}`);
  return changes[0];
};
