/**
 * `group appoint-agent` lets an enterprise set or replace its agent's key
 * (docs/design/governance.md, "The agent's key"). The agent is the program that runs the enterprise's Vaults.
 */
import { X509Certificate } from 'node:crypto';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { addressOf, publicKeyOf, signStatement } from '@scs/protocol/core';
import { genesisDigest } from '@scs/protocol/governance';
import { ownEnterprise, tlsKeyDigest } from '@scs/proto';
import { readPublicFile, readSeed, readText, ScsError, UsageError } from '@scs/client/core';
import { connect, findGenesis } from '@scs/client/cluster';
import { defineCommand } from '../../shell/command.ts';
import { GENESIS_OPTIONS, keysOf, KUBE_OPTIONS } from '../../shell/options.ts';

/**
 * Returns the digest of a certificate's key. Throws ScsError unless the file has a certificate of
 * this enterprise's pods.
 */
const tlsKeyIn = async (file: string, enterprise: string): Promise<string> => {
  const certificatePem = await readText(file, 'a certificate');
  try {
    if (ownEnterprise({ certificatePem, keyPem: '' }) === enterprise)
      return tlsKeyDigest(new X509Certificate(certificatePem));
  } catch {
    throw new UsageError(`${file} is no certificate. Give --revoke the tls.crt of the old agent.`);
  }
  throw new UsageError(`${file} is no certificate of this enterprise. Give --revoke the tls.crt of the old agent.`);
};

const revokedKeys = async (files: readonly string[], enterprise: string, newAgent: string): Promise<string[]> => {
  const revoked = await Promise.all(files.map((file) => tlsKeyIn(file, enterprise)));
  const newCertificate = join(newAgent, 'tls.crt');
  if (revoked.length > 0 && existsSync(newCertificate) && revoked.includes(await tlsKeyIn(newCertificate, enterprise)))
    throw new UsageError("That would revoke the new agent's own certificate. Make another agent with keygen agent.");
  return revoked;
};

export const groupAppointAgent = defineCommand({
  usage: 'kubectl symphony group appoint-agent --keys keys/enterprise-acme --agent keys/agent-acme > agent.json',
  about: `The enterprise's key signs which key its agent has. With --genesis this needs no network, so that the enterprise's
key can stay offline. Anyone brings the statement to the masters, with kubectl symphony masters decide -f agent.json.
From then on they refuse the agent's old key.`,
  options: {
    keys: { value: 'FOLDER', help: 'key folder of the enterprise' },
    agent: { value: 'FOLDER', help: 'key folder of the agent (keygen agent), or its public.json' },
    number: {
      value: 'N',
      default: '1',
      help: 'of the appointment: one more than the last; the masters say which is next (default: 1)',
    },
    revoke: { value: 'FILE', help: "the old agent's tls.crt, which the masters then refuse too; repeatable" },
    joined: { help: 'the enterprise is not in the genesis: it was voted in later' },
    ...GENESIS_OPTIONS,
    ...KUBE_OPTIONS,
  },
  run: async (invocation) => {
    const folder = invocation.required('agent');
    const number = invocation.required('number');
    if (!/^[1-9]\d{0,8}$/.test(number)) throw new UsageError(`--number takes a whole number from 1 on, not ${number}.`);
    const { kind, publicKey: key } = await readPublicFile(folder);
    if (kind !== 'agent') throw new ScsError('KeyFolderKind', `${folder} is not the key folder of an agent.`);
    const { genesis } = await findGenesis(invocation, () => connect(invocation));
    const seed = await readSeed(keysOf(invocation), 'actor.key');
    const founder = genesis.actors.find((actor) => actor.publicKey === publicKeyOf(seed));
    if (!founder?.enterprise && !invocation.flag('joined'))
      throw new ScsError(
        'WrongKey',
        'Give --joined if the enterprise was voted in later. That key is of no enterprise of this genesis.',
      );
    const enterprise = founder?.address ?? addressOf(publicKeyOf(seed));
    const revoked = await revokedKeys(invocation.texts('revoke'), enterprise, folder);
    const statement = { enterprise, key, number: Number(number), ...(revoked.length > 0 && { revoked }) };
    const signature = signStatement(seed, 'agent.appoint', genesisDigest(genesis), statement);
    invocation.out(JSON.stringify({ type: 'agent.appoint', statement, signature }, null, 2));
  },
});
