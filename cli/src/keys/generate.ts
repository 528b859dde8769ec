/** Generates the keys of each kind of identity. */
import { generateKeyPairSync, randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { chipStatement } from '@scs/protocol/attestation';
import { addressOf, publicKeyOf, sign } from '@scs/protocol/core';
import { createAuthority, enterpriseIdentity, issueCertificate, masterIdentity } from '@scs/proto';
import { readPublicFile, readSeed, readText, ScsError, type PublicFile, type writeKeyFolder } from '@scs/client/core';

export type NewKeys = Parameters<typeof writeKeyFolder>[1];

export const keyFolderName = ({ kind, name }: PublicFile): string =>
  ['master', 'publisher', 'simulated-root'].includes(kind) ? name : `${kind}-${name}`;

/** Trust rests on registered keys, so an expiry would only stop the group one day. */
const CERTIFICATE_YEARS = Infinity;
/** Backdates a certificate by a day, because another machine's clock may be behind. */
const validFrom = (now: Date): Date => new Date(now.getTime() - 86_400_000);
const newSeed = (): string => randomBytes(32).toString('hex');
const publicOf = (kind: PublicFile['kind'], name: string, seed: string): PublicFile => ({
  kind,
  name,
  publicKey: publicKeyOf(seed),
  address: addressOf(publicKeyOf(seed)),
});

const tlsOf = async (seed: string, identity: string, now: Date) => {
  const authority = await createAuthority(seed, identity, validFrom(now), CERTIFICATE_YEARS);
  return {
    authority: authority.certificatePem,
    tls: await issueCertificate(authority, seed, identity, validFrom(now), CERTIFICATE_YEARS),
  };
};

export const masterKeys = async (index: number, now: Date) => {
  const durable = newSeed();
  const gas = newSeed();
  const { authority, tls } = await tlsOf(durable, masterIdentity(index), now);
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

export const enterpriseKeys = async (name: string, now: Date, chip: string | undefined) => {
  const actorSeed = newSeed();
  const identity = publicOf('enterprise', name, actorSeed);
  const { authority, tls } = await tlsOf(actorSeed, enterpriseIdentity(identity.address), now);
  return {
    public: { ...identity, tlsAuthority: authority },
    secrets: {
      'actor.key': actorSeed,
      'tls.key': tls.keyPem,
      ...(chip && { 'chip.json': chip }),
    },
    certificatePem: tls.certificatePem,
  };
};

/**
 * Generates an agent's keys. They exclude the key that moves the enterprise's money
 * (docs/design/governance.md, "The agent's key").
 */
export const agentKeys = async (name: string | undefined, now: Date, folder: string) => {
  const enterprise = await readPublicFile(folder);
  if (enterprise.kind !== 'enterprise' || !enterprise.tlsAuthority)
    throw new ScsError('KeyFolderKind', `${folder} is not the key folder of an enterprise.`);
  const agentSeed = newSeed();
  const authority = { certificatePem: enterprise.tlsAuthority };
  const tls = await issueCertificate(
    authority,
    await readSeed(folder, 'actor.key'),
    enterpriseIdentity(enterprise.address),
    validFrom(now),
    CERTIFICATE_YEARS,
  );
  const chip = join(folder, 'chip.json');
  return {
    public: publicOf('agent', nameOf(name ?? enterprise.name), agentSeed),
    secrets: {
      'agent.key': agentSeed,
      'tls.key': tls.keyPem,
      ...(existsSync(chip) && { 'chip.json': await readText(chip, 'a chip') }),
    },
    certificatePem: tls.certificatePem,
  };
};

/** Generates a simulated enclave's chip, certified by the simulated root of the genesis (A4). */
export const simulatedChip = (rootSeed: string): string => {
  const chipId = randomBytes(64).toString('hex');
  const seed = newSeed();
  const certificate = sign(rootSeed, chipStatement(chipId, publicKeyOf(seed)));
  return `${JSON.stringify({ chipId, seed, certificate }, null, 2)}\n`;
};

export const submitterKeys = (kind: 'submitter' | 'producer', name: string) => {
  const actorSeed = newSeed();
  const resultPair = generateKeyPairSync('x25519');
  // The raw key is the last 32 bytes of its DER encoding.
  const resultKey = resultPair.publicKey.export({ format: 'der', type: 'spki' }).subarray(-32).toString('hex');
  const resultSeed = resultPair.privateKey.export({ format: 'der', type: 'pkcs8' }).subarray(-32).toString('hex');
  return {
    public: { ...publicOf(kind, name, actorSeed), resultKey },
    secrets: { 'actor.key': actorSeed, 'result.key': resultSeed },
  };
};

const SINGLE_FILES = { publisher: 'account.key', recovery: 'recovery.key', 'simulated-root': 'root.key' } as const;
export const singleKey = (kind: keyof typeof SINGLE_FILES, name: string = kind): NewKeys => {
  const seed = newSeed();
  return { public: publicOf(kind, name, seed), secrets: { [SINGLE_FILES[kind]]: seed } };
};

export const nameOf = (name: string | undefined): string => {
  if (!name || !/^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/.test(name))
    throw new ScsError(
      'NameInvalid',
      `${name ?? '(none)'} is not a name: use lowercase letters, digits and dashes, at most 63.`,
    );
  return name;
};
