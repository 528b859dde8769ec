/**
 * Passes a model from one round's aggregator to the next round's enclaves, which don't exist yet (rule I2;
 * docs/design/models.md, "Rounds are Tasks"). The model is encrypted under a fresh key, which is wrapped with the model
 * key of each Vault that delivered. A Vault gives its model key only to attested slices.
 */
import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto';
import {
  decodeCanonical,
  encodeCanonical,
  fromHex,
  hex,
  encodePadded,
  sha3,
  stripPadding,
  unlessMalformed,
  utf8,
} from '@scs/protocol/core';
import { ModelState } from '@scs/protocol/plan';
import type { TrainingRound } from '@scs/protocol/resources';
import { widestModel, type SealedModel } from '@scs/protocol/task';
import { EnclaveFault } from './fault.ts';

/** Model keys in hex, by Vault. */
export type ModelKeys = ReadonlyMap<string, string>;

const CIPHER = 'aes-256-gcm';
const NONCE_BYTES = 12;
const TAG_BYTES = 16;
const NOTHING = new Uint8Array();

const encrypt = (key: Uint8Array, plain: Uint8Array, aad: Uint8Array): string => {
  const nonce = randomBytes(NONCE_BYTES);
  const cipher = createCipheriv(CIPHER, key, nonce).setAAD(aad);
  return Buffer.concat([nonce, cipher.update(plain), cipher.final(), cipher.getAuthTag()]).toString('base64');
};
/** Returns undefined if decryption fails. */
const decrypt = (key: Uint8Array, text: string, aad: Uint8Array): Uint8Array | undefined => {
  const bytes = Buffer.from(text, 'base64');
  try {
    const cipher = createDecipheriv(CIPHER, key, bytes.subarray(0, NONCE_BYTES), { authTagLength: TAG_BYTES });
    cipher.setAAD(aad).setAuthTag(bytes.subarray(-TAG_BYTES));
    return Buffer.concat([cipher.update(bytes.subarray(NONCE_BYTES, -TAG_BYTES)), cipher.final()]);
  } catch {
    return undefined;
  }
};

/**
 * Binds a Vault's copy of the key to one round and one ciphertext, so that no other Vault can
 * substitute a model.
 */
const modelKeyAad = ({ of, number }: TrainingRound, model: string): Uint8Array =>
  encodeCanonical({ of, number, model: hex(sha3(utf8(model))) });

/**
 * Encrypts a model so that each of `keys` opens it. `round` is the round that will open the model.
 */
export const sealModel = (state: ModelState, round: TrainingRound, keys: ModelKeys): SealedModel => {
  const dataKey = randomBytes(32);
  const model = encrypt(dataKey, encodePadded(state, widestModel(state)), NOTHING);
  const keyAad = modelKeyAad(round, model);
  return { model, keys: [...keys].map(([vault, key]) => ({ vault, key: encrypt(fromHex(key), dataKey, keyAad) })) };
};

/**
 * Decrypts a model. Any one of the keys is enough. Throws EnclaveFault ModelUnfit if none opens the
 * model.
 */
export const openModel = (sealed: SealedModel, round: TrainingRound, keys: ModelKeys): ModelState => {
  const keyAad = modelKeyAad(round, sealed.model);
  for (const { vault, key } of sealed.keys) {
    const vaultKey = keys.get(vault);
    const dataKey = vaultKey === undefined ? undefined : decrypt(fromHex(vaultKey), key, keyAad);
    const plain = dataKey && decrypt(dataKey, sealed.model, NOTHING);
    if (!plain) continue;
    const state = unlessMalformed(() => ModelState.parse(decodeCanonical(stripPadding(plain))));
    if (state) return state;
    throw new EnclaveFault('ModelUnfit', `The model of round ${round.number - 1} is malformed.`);
  }
  throw new EnclaveFault(
    'ModelUnfit',
    `The model of round ${round.number - 1} was not sealed for ${[...keys.keys()].join(', ')}.`,
  );
};
