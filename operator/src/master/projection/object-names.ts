/** Derives valid names of Kubernetes objects from the names in the log. */
import { digest, encodeCanonical } from '@scs/protocol/core';
import type { Actor } from '@scs/protocol/governance';

const NOT_PRINTABLE_ASCII = /[^ -~]/;
const DIGEST_DIGITS = 32;
const MAX_DISPLAY_NAME_LENGTH = 50;
const ADDRESS_DIGITS = 8;
/** A catalogue name never contains two dashes in a row, so it cannot collide with an own name. */
export const OWN_SEPARATOR = '--';

/** For example, `Alder & Co.` becomes `alder-co`. */
const sanitized = (text: string): string =>
  text
    .toLowerCase()
    .replace(/[^a-z0-9.-]+/g, '-')
    .replace(/^[.-]+|[.-]+$/g, '');

/** Converts a catalogue name to a Kubernetes name. One in another script becomes its digest. */
export const catalogueName = (name: string): string => {
  if (!NOT_PRINTABLE_ASCII.test(name)) return sanitized(name);
  return `0${digest('name', encodeCanonical(name)).slice(0, DIGEST_DIGITS)}`;
};

/** Display names can collide, so the object's name includes the start of the address. */
export const actorName = ({ name, address }: Pick<Actor, 'name' | 'address'>): string => {
  const displayName = sanitized(name).slice(0, MAX_DISPLAY_NAME_LENGTH) || 'actor';
  const addressDigits = address.slice('0x'.length, '0x'.length + ADDRESS_DIGITS);
  return `${displayName}-${addressDigits}`;
};

/** Reads the start of the address back from an `actorName`. */
export const addressPrefixIn = (objectName: string): string => `0x${objectName.slice(-ADDRESS_DIGITS)}`;

/** Returns `NAMESPACE.VAULT--NAME` for a Vault's own attribute (S3). */
export const ownObjectName = (vault: string, name: string): string =>
  `${vault.replace('/', '.')}${OWN_SEPARATOR}${catalogueName(name)}`;

/** Reads `NAMESPACE/VAULT` back from an `ownObjectName`. */
export const vaultIn = (objectName: string): string =>
  objectName.slice(0, objectName.lastIndexOf(OWN_SEPARATOR)).replace('.', '/');
