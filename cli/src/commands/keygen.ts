/** `keygen` generates the keys of one identity of any kind. */
import { join } from 'node:path';
import { PublicFile, readSeed, UsageError, writeKeyFolder } from '@scs/client/core';
import {
  agentKeys,
  enterpriseKeys,
  keyFolderName,
  masterKeys,
  nameOf,
  simulatedChip,
  singleKey,
  submitterKeys,
} from '../keys/generate.ts';
import { defineCommand, type Invocation } from '../shell/command.ts';

const kinds: readonly string[] = PublicFile.shape.kind.options;

const generateKeys = async (
  kind: string | undefined,
  name: string | undefined,
  invocation: Invocation<'simulated-root' | 'enterprise'>,
) => {
  const root = invocation.text('simulated-root');
  switch (kind) {
    case 'master': {
      if (!/^[012]$/.test(name ?? '')) throw new UsageError('keygen master needs the index 0, 1 or 2.');
      return masterKeys(Number(name), invocation.now());
    }
    case 'enterprise':
      return enterpriseKeys(nameOf(name), invocation.now(), root && simulatedChip(await readSeed(root, 'root.key')));
    case 'agent':
      return agentKeys(name, invocation.now(), invocation.required('enterprise'));
    case 'submitter':
    case 'producer':
      return submitterKeys(kind, nameOf(name));
    case 'publisher':
    case 'simulated-root':
      return singleKey(kind, nameOf(name ?? kind));
    case 'recovery':
      return singleKey(kind, nameOf(name));
    default:
      throw new UsageError(`${kind ? `There is no keygen ${kind}.` : 'Keys of what?'} Kinds: ${kinds.join(', ')}.`);
  }
};

export const keygen = defineCommand({
  usage: 'kubectl symphony keygen KIND NAME --out FOLDER [--simulated-root FOLDER]',
  about: `KIND   master (NAME is its index 0, 1 or 2), enterprise, agent, submitter, producer, publisher, recovery or simulated-root.
Writes FOLDER/<kind>-<name>/ with secrets (mode 0600) and public.json, the only file to hand on.`,
  options: {
    out: { value: 'FOLDER', default: '.', help: 'where; the folder must exist (default: .)' },
    enterprise: {
      value: 'FOLDER',
      help: "agents: key folder of the enterprise, whose name the agent has unless NAME is given.\nOnly the agent's folder goes into the cluster: the enterprise's key moves its money.",
    },
    'simulated-root': {
      value: 'FOLDER',
      help: 'enterprises: a simulated chip, certified by this root.\nOnly for machines without SEV-SNP or TDX; production genesis files refuse it.',
    },
  },
  footer: `Example: kubectl symphony keygen enterprise acme --out keys
         kubectl symphony keygen agent --enterprise keys/enterprise-acme --out keys`,
  arguments: 2,
  run: async (invocation) => {
    const content = await generateKeys(invocation.positionals[0], invocation.positionals[1], invocation);
    const { kind, name, address, publicKey } = content.public;
    const folder = join(invocation.required('out'), keyFolderName(content.public));
    await writeKeyFolder(folder, content);
    // An agent's address is not shown, because money sent to it could not be spent.
    invocation.out(`${folder}: ${kind} ${name}, ${kind === 'agent' ? `key ${publicKey}` : `address ${address}`}`);
  },
});
