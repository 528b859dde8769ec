/** A seat's file holds all public keys that its operator brings to a founding, one of each kind. */
import * as z from 'zod';
import { unlessMalformed } from '@scs/protocol/core';
import { publicFileFrom, readPublicFile, readText, ScsError, type PublicFile } from '@scs/client/core';

const SeatFile = z.object({ keys: z.array(z.unknown()) });

export const seatFileText = (keys: readonly PublicFile[]): string => `${JSON.stringify({ keys }, null, 2)}\n`;

const parseSeatFile = (text: string): z.infer<typeof SeatFile> | undefined =>
  SeatFile.safeParse(unlessMalformed((): unknown => JSON.parse(text))).data;

export const isSeatFile = (text: string): boolean => parseSeatFile(text) !== undefined;

/** Returns undefined for a key folder, and for a file of another form. */
const readSeatFile = async (path: string): Promise<PublicFile[] | undefined> => {
  if (!path.endsWith('.json')) return undefined;
  const text = await readText(path, 'a public key file');
  return parseSeatFile(text)?.keys.map((key) => publicFileFrom(key, path));
};

/**
 * Reads the key of this kind from a seat's file. A key folder or a public.json gives its only key,
 * of whatever kind. Throws ScsError.
 */
export const readPublicKey = async (path: string, kind: PublicFile['kind']): Promise<PublicFile> => {
  const keys = (await readSeatFile(path))?.filter((key) => key.kind === kind);
  if (!keys) return readPublicFile(path);
  if (keys.length === 1) return keys[0]!;
  throw new ScsError(
    'KeyFileInvalid',
    `${path} has ${keys.length} keys of kind ${kind}, and needs one. Ask that seat's operator for the file again.`,
  );
};
