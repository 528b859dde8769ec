/**
 * An ad-hoc signature of a macOS program, as linkers write it: the hash of each page, and no key.
 * Apple's processors run no program without one. The layouts are those of XNU's mach-o/loader.h and
 * kern/cs_blobs.h.
 */
import { hash } from 'node:crypto';

const MACH_O_64 = 0xfeedfacf;
const HEADER = 32;
const LC_SEGMENT_64 = 0x19;
const LC_CODE_SIGNATURE = 0x1d;
const PAGE_BITS = 12;
const PAGE = 1 << PAGE_BITS;
const HASH = 32;
const INDEX = 20;
const DIRECTORY = 88;

const roundUp = (value: number, unit: number): number => Math.ceil(value / unit) * unit;

/** Where each load command begins. */
const commandsOf = (program: Buffer): number[] => {
  const all: number[] = [];
  for (let at = HEADER; all.length < program.readUInt32LE(16); at += program.readUInt32LE(at + 4)) all.push(at);
  return all;
};

/** The signature without its hashes, for `limit` bytes of which the first `textSize` are code. */
const signatureHead = (identifier: string, limit: number, textSize: number): Buffer => {
  const name = Buffer.from(`${identifier}\0`);
  const pages = Math.ceil(limit / PAGE);
  const length = DIRECTORY + name.length + pages * HASH;
  const words = [
    [0xfade0cc0, INDEX + length, 1, 0, INDEX], // an index of one entry, the code directory
    [0xfade0c02, length, 0x20400, 0x20002], // its version, and the flags "ad hoc" and "by a linker"
    [DIRECTORY + name.length, DIRECTORY, 0, pages, limit],
    [(HASH << 24) | (2 << 16) | PAGE_BITS, 0, 0, 0, 0, 0, 0], // SHA-256, and no team
    [0, 0, 0, textSize, 0, 1], // the executable segment, of a main program
  ].flat();
  return Buffer.concat([Buffer.from(Uint32Array.from(words).buffer).swap32(), name]);
};

/**
 * Throws unless `unsigned` is a 64-bit program without a signature, and with room for one more load
 * command.
 */
export const signAdHoc = (unsigned: Buffer, identifier: string): Buffer => {
  if (unsigned.length < HEADER || unsigned.readUInt32LE(0) !== MACH_O_64)
    throw new Error('This is no 64-bit Mach-O program.');
  const commands = commandsOf(unsigned);
  const segment = (name: string): number => {
    const found = commands.find(
      (at) =>
        unsigned.readUInt32LE(at) === LC_SEGMENT_64 &&
        unsigned.toString('latin1', at + 8, at + 24) === name.padEnd(16, '\0'),
    );
    if (found === undefined) throw new Error(`The program has no segment ${name}.`);
    return found;
  };
  if (commands.some((at) => unsigned.readUInt32LE(at) === LC_CODE_SIGNATURE))
    throw new Error('The program is signed already.');
  const end = HEADER + unsigned.readUInt32LE(20);
  const text = segment('__TEXT');
  const linkEdit = segment('__LINKEDIT');
  const firstSection = unsigned.readUInt32LE(text + 120);
  if (end + 16 > firstSection) throw new Error('The program has no room for another load command.');

  const limit = roundUp(unsigned.length, 16);
  const head = signatureHead(identifier, limit, unsigned.readUInt32LE(text + 48));
  const size = head.readUInt32BE(4);
  const signed = Buffer.concat([unsigned], limit + size);
  [LC_CODE_SIGNATURE, 16, limit, size].forEach((word, i) => signed.writeUInt32LE(word, end + 4 * i));
  signed.writeUInt32LE(commands.length + 1, 16);
  signed.writeUInt32LE(end + 16 - HEADER, 20);
  // The last segment grows by the signature, in memory and in the file.
  const grown = signed.length - signed.readUInt32LE(linkEdit + 40);
  signed.writeUInt32LE(roundUp(grown, 4 * PAGE), linkEdit + 32);
  signed.writeUInt32LE(grown, linkEdit + 48);

  let at = limit + head.copy(signed, limit);
  for (let page = 0; page < limit; page += PAGE)
    at += hash('sha256', signed.subarray(page, Math.min(page + PAGE, limit)), 'buffer').copy(signed, at);
  return signed;
};
