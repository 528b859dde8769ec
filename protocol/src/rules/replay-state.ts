/**
 * A certified state as a file, from which a replay can begin (rule X1). Its first line is the
 * certificate, and each further line an entry, all in canonical JSON.
 */
import * as z from 'zod';
import { certificateFault, type Certificate, type Committee } from '../core/certificate.ts';
import { concat, fromHex, hex, utf8 } from '../core/encoding/bytes.ts';
import { decodeCanonicalAs, encodeCanonical } from '../core/encoding/canonical.ts';
import { unlessMalformed } from '../core/encoding/malformed.ts';
import { State } from '../log/state.ts';

const FirstLine = z.strictObject({
  certificate: z.strictObject({
    head: z.strictObject({
      genesis: z.string(),
      generation: z.bigint(),
      height: z.bigint(),
      stateRoot: z.string(),
      block: z.string(),
    }),
    votes: z.array(z.strictObject({ master: z.int(), signature: z.string() })),
  }),
});
const EntryLine = z.strictObject({ key: z.string(), value: z.string() });

export interface CertifiedState {
  readonly state: State;
  readonly certificate: Certificate;
}

const line = (value: object): Uint8Array => concat(encodeCanonical(value), utf8('\n'));
/** Yields the lines of the file, each with its newline. */
export function* stateLines(state: State, certificate: Certificate): Generator<Uint8Array> {
  yield line({ certificate });
  for (const [key, value] of state.map.entries()) yield line({ key, value: hex(value) });
}

/** Returns the state so far with this line, or undefined if the line is not what comes next. */
export const withStateLine = (read: CertifiedState | undefined, bytes: Uint8Array): CertifiedState | undefined =>
  unlessMalformed(() => {
    if (!read) return { ...decodeCanonicalAs((value) => FirstLine.parse(value), bytes), state: new State() };
    const { key, value } = decodeCanonicalAs((found) => EntryLine.parse(found), bytes);
    return { ...read, state: read.state.putRaw(key, fromHex(value)) };
  });

/** Returns undefined if two masters certified exactly these entries. */
export const stateProblem = (
  { state, certificate }: CertifiedState,
  genesisDigest: string,
  committee: Committee,
): string | undefined => {
  const fault = certificateFault(certificate, genesisDigest, committee);
  if (fault) return `two masters of this group did not certify it: ${fault.code}`;
  return hex(state.root()) === certificate.head.stateRoot
    ? undefined
    : 'its entries do not give the certified root, so it is cut off or altered';
};
