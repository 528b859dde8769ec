/**
 * Encrypts the note in which a Vault tells a submitter the rule, quotas and approved statements that apply to that
 * submitter (docs/design/governance.md, "Rules and approved statements"). The masters know only a submitter's Ed25519
 * key. It is mapped to X25519 as in RFC 7748, section 4.1, and as libsodium and age do.
 */
import { deflateRawSync, inflateRawSync } from 'node:zlib';
import { utf8 } from '@scs/protocol/core';
import { MAX_SEALED_RULE_LENGTH } from '@scs/protocol/resources';
import { RuleNote } from '@scs/protocol/rules';
import { open, packSealed, seal, sealKeyOf, sealPrivateKeyOf, unpackSealed } from './sealing.ts';

/** Notes are padded to a multiple of this size, because everybody sees their length. */
const STEP_BYTES = 1024;
/** The most compressed bytes of a note. Base64 takes a third more, and the seal adds 48 bytes. */
const MAX_PACKED_BYTES = Math.floor((MAX_SEALED_RULE_LENGTH * 0.75 - 48) / STEP_BYTES) * STEP_BYTES;
const MAX_NOTE_BYTES = 1024 * 1024;

const packedWithin = (note: RuleNote): Uint8Array | undefined => {
  const packed = deflateRawSync(JSON.stringify(note));
  if (packed.length <= MAX_PACKED_BYTES) return packed;
  const { statements } = note;
  return statements.length === 0
    ? undefined
    : packedWithin({ ...note, statements: statements.slice(0, Math.floor(statements.length * 0.8)) });
};

/**
 * Seals a note, without its last statements if it is too long. Returns undefined if the rule alone
 * is too long.
 */
export const sealRuleNote = async (publicKey: string, vault: string, note: RuleNote): Promise<string | undefined> => {
  const packed = packedWithin(note);
  if (!packed) return undefined;
  const padded = new Uint8Array(Math.ceil(packed.length / STEP_BYTES) * STEP_BYTES);
  padded.set(packed);
  const sealed = await seal(sealKeyOf(publicKey), 'rule-note', padded, utf8(vault));
  return Buffer.from(packSealed(sealed)).toString('base64');
};

/** Another party wrote the note, so whatever does not open or parse gives undefined. */
export const openRuleNote = (seed: string, vault: string, sealed: string): Promise<RuleNote | undefined> =>
  open(sealPrivateKeyOf(seed), 'rule-note', unpackSealed(Uint8Array.from(Buffer.from(sealed, 'base64'))), utf8(vault))
    .then((packed) =>
      RuleNote.parse(JSON.parse(inflateRawSync(packed, { maxOutputLength: MAX_NOTE_BYTES }).toString())),
    )
    .catch(() => undefined);
