/** `keygen` generates the keys of one identity of any kind. */
import { generateKeyPairSync, randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { chipStatement } from '@scs/protocol/attestation';
import { addressOf, publicKeyOf, sign } from '@scs/protocol/core';
import { createAuthority, enterpriseIdentity, issueCertificate, masterIdentity } from '@scs/proto';
import { PublicFile, readPublicFile, readSeed, readText, ScsError, UsageError, writeKeyFolder } from '@scs/client/core';
import type { CliCommand, Invocation } from '../shell/command.ts';

const CERTIFICATE_YEARS = 10;
const newSeed = (): string => randomBytes(32).toString('hex');
const publicOf = (kind: PublicFile['kind'], name: string, seed: string): PublicFile => ({
  kind,
  name,
  publicKey: publicKeyOf(seed),
  address: addressOf(publicKeyOf(seed)),
});

const tlsOf = async (seed: string, identity: string, from: Date) => {
  const authority = await createAuthority(seed, identity, from, CERTIFICATE_YEARS);
  return {
    authority: authority.certificatePem,
    tls: await issueCertificate(authority, seed, identity, from, CERTIFICATE_YEARS),
  };
};

const master = async (index: number, from: Date) => {
  const durable = newSeed();
  const gas = newSeed();
  const { authority, tls } = await tlsOf(durable, masterIdentity(index), from);
  return {
    public: {
      ...publicOf('master', `master-${index}`, durable),
      tlsAuthority: authority,
      gasAddress: addressOf(publicKeyOf(gas)),
    },
    secrets: { 'durable.key': durable, 'gas.key': gas, 'tls.key': tls.keyPem },
    certificatePem: tls.certificatePem,
  };
};

const enterprise = async (name: string, from: Date, simulatedRoot: string | undefined) => {
  const actor = newSeed();
  const identity = publicOf('enterprise', name, actor);
  const { authority, tls } = await tlsOf(actor, enterpriseIdentity(identity.address), from);
  return {
    public: { ...identity, tlsAuthority: authority },
    secrets: {
      'actor.key': actor,
      'tls.key': tls.keyPem,
      ...(simulatedRoot && { 'chip.json': simulatedChip(simulatedRoot) }),
    },
    certificatePem: tls.certificatePem,
  };
};

/** Generates an agent's keys. They exclude the key that moves the enterprise's money (ADR 0032). */
const agent = async (name: string | undefined, from: Date, folder: string) => {
  const enterprise = await readPublicFile(folder);
  if (enterprise.kind !== 'enterprise' || !enterprise.tlsAuthority)
    throw new ScsError('KeyFolderKind', `${folder} is not the key folder of an enterprise.`);
  const own = newSeed();
  const authority = { certificatePem: enterprise.tlsAuthority };
  const tls = await issueCertificate(
    authority,
    await readSeed(folder, 'actor.key'),
    enterpriseIdentity(enterprise.address),
    from,
    CERTIFICATE_YEARS,
  );
  const chip = join(folder, 'chip.json');
  return {
    public: publicOf('agent', nameOf(name ?? enterprise.name), own),
    secrets: {
      'agent.key': own,
      'tls.key': tls.keyPem,
      ...(existsSync(chip) && { 'chip.json': await readText(chip, 'a chip') }),
    },
    certificatePem: tls.certificatePem,
  };
};

/** Generates a simulated enclave's chip, certified by the simulated root of the genesis (A4). */
const simulatedChip = (rootSeed: string): string => {
  const chipId = randomBytes(64).toString('hex');
  const seed = newSeed();
  const certificate = sign(rootSeed, chipStatement(chipId, publicKeyOf(seed)));
  return `${JSON.stringify({ chipId, seed, certificate }, null, 2)}\n`;
};

const submitter = (kind: 'submitter' | 'producer', name: string) => {
  const actor = newSeed();
  const result = generateKeyPairSync('x25519');
  const resultKey = result.publicKey.export({ format: 'der', type: 'spki' }).subarray(-32).toString('hex');
  const resultSeed = result.privateKey.export({ format: 'der', type: 'pkcs8' }).subarray(-32).toString('hex');
  return {
    public: { ...publicOf(kind, name, actor), resultKey },
    secrets: { 'actor.key': actor, 'result.key': resultSeed },
  };
};

const single = (
  kind: 'publisher' | 'recovery' | 'simulated-root',
  name: string,
  file: 'account.key' | 'recovery.key' | 'root.key',
) => {
  const seed = newSeed();
  return { public: publicOf(kind, name, seed), secrets: { [file]: seed } };
};

const kinds: readonly string[] = PublicFile.shape.kind.options;

const make = async (kind: string | undefined, name: string | undefined, invocation: Invocation) => {
  const yesterday = new Date(invocation.now().getTime() - 86_400_000);
  const chipRoot = invocation.text('simulated-root');
  const root = async (): Promise<string | undefined> =>
    chipRoot === undefined ? undefined : readSeed(chipRoot, 'root.key');
  switch (kind) {
    case 'master': {
      if (!/^[012]$/.test(name ?? '')) throw new UsageError('keygen master needs the index 0, 1 or 2.');
      return master(Number(name), yesterday);
    }
    case 'enterprise':
      return enterprise(nameOf(name), yesterday, await root());
    case 'agent':
      return agent(name, yesterday, invocation.required('enterprise'));
    case 'submitter':
    case 'producer':
      return submitter(kind, nameOf(name));
    case 'publisher':
      return single('publisher', nameOf(name ?? 'publisher'), 'account.key');
    case 'recovery':
      return single('recovery', nameOf(name), 'recovery.key');
    case 'simulated-root':
      return single('simulated-root', nameOf(name ?? 'simulated-root'), 'root.key');
    default:
      throw new UsageError(`${kind ? `There is no keygen ${kind}.` : 'Keys of what?'} Kinds: ${kinds.join(', ')}.`);
  }
};

const nameOf = (name: string | undefined): string => {
  if (!name || !/^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/.test(name))
    throw new ScsError(
      'NameInvalid',
      `${name ?? '(none)'} is not a name: use lowercase letters, digits and dashes, at most 63.`,
    );
  return name;
};

export const keygen: CliCommand = {
  help: `kubectl symphony keygen KIND NAME --out FOLDER [--simulated-root FOLDER]

KIND   master (NAME is its index 0, 1 or 2), enterprise, agent, submitter, producer, publisher, recovery or simulated-root.
Writes FOLDER/<kind>-<name>/ with secrets (mode 0600) and public.json, the only file to hand on.

  --out FOLDER              where; the folder must exist (default: .)
  --enterprise FOLDER       agents: key folder of the enterprise, whose name the agent has unless NAME is given.
                            Only the agent's folder goes into the cluster: the enterprise's key moves its money.
  --simulated-root FOLDER   enterprises: a simulated chip, certified by this root.
                            Only for machines without SEV-SNP or TDX; production genesis files refuse it.

Example: kubectl symphony keygen enterprise acme --out keys
         kubectl symphony keygen agent --enterprise keys/enterprise-acme --out keys`,
  options: {
    out: { type: 'string', default: '.' },
    enterprise: { type: 'string' },
    'simulated-root': { type: 'string' },
  },
  arguments: 2,
  run: async (invocation) => {
    const content = await make(invocation.positionals[0], invocation.positionals[1], invocation);
    const { kind, name, address, publicKey } = content.public;
    const folder = join(
      invocation.required('out'),
      ['master', 'publisher', 'simulated-root'].includes(kind) ? name : `${kind}-${name}`,
    );
    await writeKeyFolder(folder, content);
    // An agent's address is not shown, because money sent to it could not be spent.
    invocation.out(`${folder}: ${kind} ${name}, ${kind === 'agent' ? `key ${publicKey}` : `address ${address}`}`);
  },
};
