/**
 * An ad-hoc signature of a macOS program, as linkers write it: the hash of each page, and no key.
 * Apple's processors run no program without one. The layouts are those of XNU's mach-o/loader.h and
 * kern/cs_blobs.h, and the fields have the names that they have there.
 *
 *   program:   header | load commands | padding | sections ... | __LINKEDIT ... | signature
 *   signature: super blob | code directory | identifier | page hashes
 *
 * Signing appends the signature, and writes a load command that points to it into the padding.
 */
import { hash } from 'node:crypto';

const MACH_O_64 = 0xfeedfacf;
const LC_SEGMENT_64 = 0x19;
const LC_CODE_SIGNATURE = 0x1d;

// The byte offsets of fields within their structures, which are little-endian.
const HEADER = { magic: 0, ncmds: 16, sizeofcmds: 20 };
const COMMAND = { cmd: 0, cmdsize: 4 };
const SIGNATURE_COMMAND = { dataoff: 8, datasize: 12 };
const SEGMENT_COMMAND = { segname: 8, vmsize: 32, fileoff: 40, filesize: 48, firstSectionOffset: 120 };

const HEADER_BYTES = 32;
const SEGMENT_NAME_BYTES = 16;
const SIGNATURE_COMMAND_BYTES = 16;
const SIGNATURE_ALIGNMENT = 16;
const SEGMENT_ALIGNMENT = 16 * 1024;

const CSMAGIC_EMBEDDED_SIGNATURE = 0xfade0cc0;
const CSMAGIC_CODEDIRECTORY = 0xfade0c02;
const CSSLOT_CODEDIRECTORY = 0;
const CS_SUPPORTSEXECSEG = 0x20400;
const CS_ADHOC = 0x2;
const CS_LINKER_SIGNED = 0x20000;
const CS_HASHTYPE_SHA256 = 2;
const CS_EXECSEG_MAIN_BINARY = 1;

const PAGE_BITS = 12;
const PAGE_BYTES = 1 << PAGE_BITS;
const HASH_BYTES = 32;
const SUPER_BLOB_BYTES = 20;
const DIRECTORY_BYTES = 88;

/** Offsets into the unsigned program. */
interface Layout {
  readonly commandsEnd: number;
  readonly textCommand: number;
  readonly linkEditCommand: number;
}

/** A signature whose page hashes are still to come. */
interface SignaturePlan {
  /** All bytes before this offset are hashed. */
  readonly offset: number;
  /** The size includes the hashes. */
  readonly size: number;
  /** The part before the hashes. */
  readonly head: Buffer;
}

const roundUp = (value: number, unit: number): number => Math.ceil(value / unit) * unit;

const commandOffsets = (program: Buffer): number[] => {
  const count = program.readUInt32LE(HEADER.ncmds);
  const offsets: number[] = [];
  let offset = HEADER_BYTES;
  while (offsets.length < count) {
    offsets.push(offset);
    offset += program.readUInt32LE(offset + COMMAND.cmdsize);
  }
  return offsets;
};

const findSegmentCommand = (program: Buffer, commands: readonly number[], name: string): number => {
  const paddedName = name.padEnd(SEGMENT_NAME_BYTES, '\0');
  for (const command of commands) {
    if (program.readUInt32LE(command + COMMAND.cmd) !== LC_SEGMENT_64) continue;
    const nameStart = command + SEGMENT_COMMAND.segname;
    if (program.toString('latin1', nameStart, nameStart + SEGMENT_NAME_BYTES) === paddedName) return command;
  }
  throw new Error(`The program has no segment ${name}.`);
};

/** Throws if the program can't be signed. */
const readLayout = (program: Buffer): Layout => {
  if (program.length < HEADER_BYTES || program.readUInt32LE(HEADER.magic) !== MACH_O_64)
    throw new Error('This is no 64-bit Mach-O program.');
  const commands = commandOffsets(program);
  if (commands.some((command) => program.readUInt32LE(command + COMMAND.cmd) === LC_CODE_SIGNATURE))
    throw new Error('The program is signed already.');
  const commandsEnd = HEADER_BYTES + program.readUInt32LE(HEADER.sizeofcmds);
  const textCommand = findSegmentCommand(program, commands, '__TEXT');
  const linkEditCommand = findSegmentCommand(program, commands, '__LINKEDIT');
  const firstSection = program.readUInt32LE(textCommand + SEGMENT_COMMAND.firstSectionOffset);
  if (commandsEnd + SIGNATURE_COMMAND_BYTES > firstSection)
    throw new Error('The program has no room for another load command.');
  return { commandsEnd, textCommand, linkEditCommand };
};

/** Encodes a structure of the signature: its fields in order, as big-endian 32-bit words. */
const encodeWords = (fields: Readonly<Record<string, number>>): Buffer => {
  const words = Object.values(fields);
  const bytes = Buffer.alloc(4 * words.length);
  for (const [i, word] of words.entries()) bytes.writeUInt32BE(word, 4 * i);
  return bytes;
};

/** Plans the signature of `codeLimit` bytes, of which the first `textSize` are executable. */
const planSignature = (identifier: string, codeLimit: number, textSize: number): SignaturePlan => {
  const name = Buffer.from(`${identifier}\0`);
  const pages = Math.ceil(codeLimit / PAGE_BYTES);
  const hashOffset = DIRECTORY_BYTES + name.length;
  const directoryLength = hashOffset + pages * HASH_BYTES;
  const size = SUPER_BLOB_BYTES + directoryLength;
  // The super blob is an index, whose only entry is the code directory.
  const superBlob = encodeWords({
    magic: CSMAGIC_EMBEDDED_SIGNATURE,
    length: size,
    count: 1,
    type: CSSLOT_CODEDIRECTORY,
    offset: SUPER_BLOB_BYTES,
  });
  const codeDirectory = encodeWords({
    magic: CSMAGIC_CODEDIRECTORY,
    length: directoryLength,
    version: CS_SUPPORTSEXECSEG,
    flags: CS_ADHOC | CS_LINKER_SIGNED,
    hashOffset,
    identOffset: DIRECTORY_BYTES,
    nSpecialSlots: 0,
    nCodeSlots: pages,
    codeLimit,
    // One byte each: hashSize, hashType, platform (none) and pageSize.
    hashParameters: (HASH_BYTES << 24) | (CS_HASHTYPE_SHA256 << 16) | PAGE_BITS,
    spare2: 0,
    scatterOffset: 0,
    teamOffset: 0,
    spare3: 0,
    // Each of the remaining fields has 64 bits.
    codeLimit64High: 0,
    codeLimit64Low: 0,
    execSegBaseHigh: 0,
    execSegBaseLow: 0,
    execSegLimitHigh: 0,
    execSegLimitLow: textSize,
    execSegFlagsHigh: 0,
    execSegFlagsLow: CS_EXECSEG_MAIN_BINARY,
  });
  return { offset: codeLimit, size, head: Buffer.concat([superBlob, codeDirectory, name]) };
};

/** Appends the load command, and counts it in the header. */
const addSignatureCommand = (program: Buffer, { commandsEnd }: Layout, signature: SignaturePlan): void => {
  program.writeUInt32LE(LC_CODE_SIGNATURE, commandsEnd + COMMAND.cmd);
  program.writeUInt32LE(SIGNATURE_COMMAND_BYTES, commandsEnd + COMMAND.cmdsize);
  program.writeUInt32LE(signature.offset, commandsEnd + SIGNATURE_COMMAND.dataoff);
  program.writeUInt32LE(signature.size, commandsEnd + SIGNATURE_COMMAND.datasize);
  program.writeUInt32LE(program.readUInt32LE(HEADER.ncmds) + 1, HEADER.ncmds);
  program.writeUInt32LE(program.readUInt32LE(HEADER.sizeofcmds) + SIGNATURE_COMMAND_BYTES, HEADER.sizeofcmds);
};

/** The last segment grows by the signature, in memory and in the file. */
const extendLinkEdit = (program: Buffer, { linkEditCommand }: Layout): void => {
  const fileSize = program.length - program.readUInt32LE(linkEditCommand + SEGMENT_COMMAND.fileoff);
  program.writeUInt32LE(roundUp(fileSize, SEGMENT_ALIGNMENT), linkEditCommand + SEGMENT_COMMAND.vmsize);
  program.writeUInt32LE(fileSize, linkEditCommand + SEGMENT_COMMAND.filesize);
};

const writeSignature = (program: Buffer, { offset, head }: SignaturePlan): void => {
  head.copy(program, offset);
  let hashStart = offset + head.length;
  for (let pageStart = 0; pageStart < offset; pageStart += PAGE_BYTES) {
    const page = program.subarray(pageStart, Math.min(pageStart + PAGE_BYTES, offset));
    hash('sha256', page, 'buffer').copy(program, hashStart);
    hashStart += HASH_BYTES;
  }
};

/**
 * Returns the program with its signature. Throws unless `unsigned` is a 64-bit program without a
 * signature, and with room for one more load command.
 */
export const signAdHoc = (unsigned: Buffer, identifier: string): Buffer => {
  const layout = readLayout(unsigned);
  const textSize = unsigned.readUInt32LE(layout.textCommand + SEGMENT_COMMAND.filesize);
  const signature = planSignature(identifier, roundUp(unsigned.length, SIGNATURE_ALIGNMENT), textSize);

  const signed = Buffer.alloc(signature.offset + signature.size);
  unsigned.copy(signed);
  addSignatureCommand(signed, layout, signature);
  extendLinkEdit(signed, layout);
  // This comes last, because the hashes cover the changed header and load commands.
  writeSignature(signed, signature);
  return signed;
};
