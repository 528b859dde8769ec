/**
 * An ad-hoc signature of a macOS program, as linkers write it: the hash of each page, and no key.
 * Apple's processors run no program without one. The layouts are those of XNU's mach-o/loader.h and
 * kern/cs_blobs.h.
 */
import { hash } from 'node:crypto';

const MACH_O_64 = 0xfeedfacf;
const HEADER_BYTES = 32;
const LC_SEGMENT_64 = 0x19;
const LC_CODE_SIGNATURE = 0x1d;
const PAGE_BITS = 12;
const PAGE_BYTES = 1 << PAGE_BITS;
const HASH_BYTES = 32;
const INDEX_BYTES = 20;
const DIRECTORY_BYTES = 88;

const roundUp = (value: number, unit: number): number => Math.ceil(value / unit) * unit;

/** Returns each load command's offset. The header has ncmds at 16, and a command its size at 4. */
const commandsOf = (program: Buffer): number[] => {
  const offsets: number[] = [];
  for (let at = HEADER_BYTES; offsets.length < program.readUInt32LE(16); at += program.readUInt32LE(at + 4))
    offsets.push(at);
  return offsets;
};

/** The signature without its hashes, for `limit` bytes of which the first `textSize` are code. */
const signatureHead = (identifier: string, limit: number, textSize: number): Buffer => {
  const name = Buffer.from(`${identifier}\0`);
  const pages = Math.ceil(limit / PAGE_BYTES);
  const length = DIRECTORY_BYTES + name.length + pages * HASH_BYTES;
  const words = [
    [0xfade0cc0, INDEX_BYTES + length, 1, 0, INDEX_BYTES], // an index of one entry, the code directory
    [0xfade0c02, length, 0x20400, 0x20002], // its version, and the flags "ad hoc" and "by a linker"
    [DIRECTORY_BYTES + name.length, DIRECTORY_BYTES, 0, pages, limit],
    [(HASH_BYTES << 24) | (2 << 16) | PAGE_BITS, 0, 0, 0, 0, 0, 0], // SHA-256, and no team
    [0, 0, 0, textSize, 0, 1], // the executable segment, of a main program
  ].flat();
  return Buffer.concat([Buffer.from(Uint32Array.from(words).buffer).swap32(), name]);
};

/**
 * Returns the program with its signature. Throws unless `unsigned` is a 64-bit program without a
 * signature, and with room for one more load command.
 */
export const signAdHoc = (unsigned: Buffer, identifier: string): Buffer => {
  if (unsigned.length < HEADER_BYTES || unsigned.readUInt32LE(0) !== MACH_O_64)
    throw new Error('This is no 64-bit Mach-O program.');
  const commands = commandsOf(unsigned);
  const segment = (name: string): number => {
    const offset = commands.find(
      (at) =>
        unsigned.readUInt32LE(at) === LC_SEGMENT_64 &&
        unsigned.toString('latin1', at + 8, at + 24) === name.padEnd(16, '\0'),
    );
    if (offset === undefined) throw new Error(`The program has no segment ${name}.`);
    return offset;
  };
  if (commands.some((at) => unsigned.readUInt32LE(at) === LC_CODE_SIGNATURE))
    throw new Error('The program is signed already.');
  // The header has sizeofcmds at 20. A segment has its name at 8, vmsize at 32, fileoff at 40,
  // filesize at 48, and its first section's file offset at 120.
  const commandsEnd = HEADER_BYTES + unsigned.readUInt32LE(20);
  const text = segment('__TEXT');
  const linkEdit = segment('__LINKEDIT');
  const firstSection = unsigned.readUInt32LE(text + 120);
  if (commandsEnd + 16 > firstSection) throw new Error('The program has no room for another load command.');

  const limit = roundUp(unsigned.length, 16);
  const head = signatureHead(identifier, limit, unsigned.readUInt32LE(text + 48));
  const size = head.readUInt32BE(4);
  const signed = Buffer.concat([unsigned], limit + size);
  // Append the 16-byte load command, and count it in the header.
  [LC_CODE_SIGNATURE, 16, limit, size].forEach((word, i) => signed.writeUInt32LE(word, commandsEnd + 4 * i));
  signed.writeUInt32LE(commands.length + 1, 16);
  signed.writeUInt32LE(commandsEnd + 16 - HEADER_BYTES, 20);
  // The last segment grows by the signature, in memory and in the file.
  const linkEditBytes = signed.length - signed.readUInt32LE(linkEdit + 40);
  signed.writeUInt32LE(roundUp(linkEditBytes, 4 * PAGE_BYTES), linkEdit + 32);
  signed.writeUInt32LE(linkEditBytes, linkEdit + 48);

  // Write the signature's head, and then the hash of each page.
  let at = limit + head.copy(signed, limit);
  for (let page = 0; page < limit; page += PAGE_BYTES)
    at += hash('sha256', signed.subarray(page, Math.min(page + PAGE_BYTES, limit)), 'buffer').copy(signed, at);
  return signed;
};
