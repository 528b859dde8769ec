/** Reads a file's bytes and text in chunks, whatever its compression and encoding. */
import { isAscii, isUtf8 } from 'node:buffer';
import { pipeline } from 'node:stream';
import { createGunzip } from 'node:zlib';
import type { fileFormats } from '@scs/protocol/resources';
import { strictDecoder } from '@scs/runtime';
import { openBytes, piecesOf, type FilePlace } from './bytes.ts';
import { CONVERSIONS } from './conversions.ts';
import { ImportError } from '../import-error.ts';

export const MAX_FILE_BYTES = 16 * 1024 ** 3;
const SIGNATURE_BYTES = 256;
export const CHUNK_BYTES = 256 * 1024;

export type FileFormat = (typeof fileFormats)[number];
/** Matches the start of a text, with any byte order mark and white space. */
const TEXT_START = '^(\xef\xbb\xbf)?\\s*';
const packedBy = (codec: string): string => `it is compressed by ${codec}; unpack it, or compress it by gzip`;
/** Binary bytes follow the magic word, unlike in a header that begins with PARENT. */
export const ENCRYPTED_PARQUET = /^PARE.{0,3}[^\t\n\r -\xff]/s;
type Signature = readonly [begins: RegExp | string, what: string | ((file: string) => string), format?: FileFormat];
/** The first bytes of files that are not CSV, with advice, and the format if a Vault reads it. */
const SIGNATURES: readonly Signature[] = [
  [/^$/, 'it is empty'],
  ['PAR1', 'it is Parquet; set format: parquet', 'parquet'],
  [ENCRYPTED_PARQUET, 'it is Parquet; set format: parquet', 'parquet'],
  ['PK\x03\x04', 'it is no text, but an Excel workbook or a ZIP archive; set format: xlsx, or unpack it', 'xlsx'],
  [new RegExp(`${TEXT_START}\\{\\s*"`), 'it is JSON; if each line is an object, set format: jsonl', 'jsonl'],
  [new RegExp(`${TEXT_START}\\[\\s*\\{\\s*"`), "it is JSON with a list; write one object a line, as jq -c '.[]' does"],
  [
    new RegExp(`${TEXT_START}<(!doctype|html|\\?xml|head|table)`, 'i'),
    "it is HTML or XML, such as a download's page for signing in",
  ],
  [
    '\xd0\xcf\x11\xe0',
    'it is an Excel workbook that is encrypted, or of the old format .xls; save it as .xlsx without a password',
  ],
  ...CONVERSIONS,
  [/^(RDX\d\n)?X\n\0/, "it is R's .rds or .RData; write CSV by write.csv"],
  ['```', 'it is in a code fence of Markdown; remove the lines with ```'],
  [/^%PDF/, 'it is a PDF'],
  ['Obj\x01', 'it is Avro; export it as Parquet'],
  [/^ORC[^ -~]/, 'it is ORC; export it as Parquet'],
  [/^ARROW1\0/, 'it is Arrow (Feather); export it as Parquet'],
  ['\x28\xb5\x2f\xfd', packedBy('Zstandard')],
  [/^BZh[1-9]1AY/, packedBy('bzip2')],
  ['\xfd7zXZ', packedBy('xz')],
  ['7z\xbc\xaf', packedBy('7-Zip')],
  ['\x04\x22\x4d\x18', packedBy('LZ4')],
  [/^.{4}sNaPpY/s, packedBy('Snappy')],
  [/^(-----BEGIN PGP MESSAGE|[\x84\x85\x8c\xc1].{1,2}[^\t-\xff])/s, 'it is encrypted by PGP; decrypt it'],
  [/^(age-encryption\.org|Salted__)/, 'it is encrypted; decrypt it'],
  [/^version https:\/\/git-lfs/, 'it is a pointer of Git LFS; fetch the file itself'],
];
const signatureOf = (start: string): Signature | undefined =>
  SIGNATURES.find(([begins]) => (typeof begins === 'string' ? start.startsWith(begins) : begins.test(start)));
const readFirstBytes = async (path: FilePlace): Promise<Buffer> => {
  await using file = await openBytes(path);
  return await file.read(0, SIGNATURE_BYTES);
};
/** Returns the file's first 256 bytes, one character for each. */
export const readFileStart = async (path: FilePlace): Promise<string> =>
  (await readFirstBytes(path)).toString('latin1');

export const isGzip = (start: Uint8Array): boolean => start[0] === 0x1f && start[1] === 0x8b;
export const isGzipFile = async (path: FilePlace): Promise<boolean> => isGzip(await readFirstBytes(path));

/** Its advice has a command for the file. A Vault knows only the path of its own copy. */
export class ConvertibleFileError extends ImportError {
  readonly messageFor: (file: string) => string;
  constructor(messageFor: (file: string) => string) {
    super('FormatInvalid', messageFor('FILE'));
    this.messageFor = messageFor;
  }
}
/** Refuses a file whose first bytes show that it is neither CSV nor of the format `expected`. */
export const otherFormatError = (start: string, expected: FileFormat): ImportError | undefined => {
  const [, what, format] = signatureOf(start) ?? [];
  if (what === undefined || format === expected) return undefined;
  if (typeof what === 'string') return unreadableFileError(expected, what);
  return new ConvertibleFileError((file) => unreadableFileError(expected, what(file)).message);
};
/** Says how to convert a file of SAS, SPSS, Stata or SQLite. It is undefined for any other. */
export const conversionAdvice = async (path: string): Promise<string | undefined> => {
  const start = await readFileStart(path);
  const [, advice] = CONVERSIONS.find(([begins]) => begins.test(start)) ?? [];
  return advice?.(path);
};
export const unreadableFileError = (format: string, why: string, where = ''): ImportError =>
  new ImportError('FormatInvalid', `the file can't be read as ${format}${where}: ${why}`);

const codeOf = (error: unknown): string => (error instanceof Error && 'code' in error ? String(error.code) : '');

/** Yields the file's bytes, decompressed if it is gzip. Throws ImportError. */
export const readFileChunks = async function* (
  path: FilePlace,
  pieceBytes = CHUNK_BYTES,
): AsyncGenerator<Buffer, void> {
  await using file = await openBytes(path);
  const isPacked = isGzip(await file.read(0, SIGNATURE_BYTES));
  const pieces = piecesOf(file, pieceBytes);
  let size = 0;
  try {
    const stream = isPacked ? pipeline(pieces, createGunzip({ chunkSize: CHUNK_BYTES }), () => undefined) : pieces;
    for await (const piece of stream as AsyncIterable<Buffer>) {
      size += piece.length;
      if (size > MAX_FILE_BYTES)
        throw new ImportError('FileTooLarge', `the file has more than ${MAX_FILE_BYTES} bytes; split it`);
      yield piece;
    }
  } catch (error) {
    const isZlibError = codeOf(error).startsWith('Z_');
    throw isZlibError ? unreadableFileError('gzip', 'it is cut short or damaged') : error;
  }
};

const firstChunk = async (path: FilePlace): Promise<Buffer> => {
  for await (const piece of readFileChunks(path)) return piece;
  return Buffer.alloc(0);
};
/**
 * Detects the format from the first bytes, with CSV as the default. Throws ImportError if the file
 * is damaged gzip.
 */
export const formatOfFile = async (path: FilePlace): Promise<FileFormat> => {
  const start = (await firstChunk(path)).toString('latin1', 0, SIGNATURE_BYTES);
  const [, , format] = signatureOf(start) ?? [];
  return format ?? 'csv';
};
/** Checks whether the file has nothing but white space and a byte order mark, packed or not. */
export const isEmptyFile = async (path: FilePlace): Promise<boolean> => {
  const { encoding } = strictDecoder(await firstChunk(path));
  for await (const text of readTextChunks(path, encoding))
    if (text === undefined || /[^ \r\n]/.test(text)) return false;
  return true;
};

const encodingOf = (start: Buffer, given: string | undefined): string => {
  try {
    return strictDecoder(start, given).encoding;
  } catch {
    throw new ImportError('MappingInvalid', `there is no encoding ${given}; write it as windows-1252`);
  }
};

/** An encoding such as windows-1252 takes any bytes, so it would silently read UTF-8's "Köln" as "KÃ¶ln". */
const misreadsUtf8 = (wholeLines: Buffer, encoding: string): boolean =>
  !encoding.startsWith('utf-') && !isAscii(wholeLines) && isUtf8(wholeLines);

const NO_TEXT =
  'it is no text, or UTF-16 without a byte order mark; name that in mapping.csv.encoding or by --encoding, as utf-16le or utf-16be';

export interface FileHead {
  readonly encoding: string;
  /** Bytes that are invalid in the encoding appear as U+FFFD. */
  readonly text: string;
  /** Whether the file may go on. */
  readonly isCut: boolean;
}
/** Reads the beginning of a text file. Throws ImportError if it is not text. */
export const readFileHead = async (
  path: FilePlace,
  given: string | undefined,
  format: FileFormat = 'csv',
): Promise<FileHead> => {
  const start = await firstChunk(path);
  const other = otherFormatError(start.toString('latin1', 0, SIGNATURE_BYTES), format);
  if (other) throw other;
  const encoding = encodingOf(start, given);
  const isCut = start.length >= CHUNK_BYTES;
  if (misreadsUtf8(isCut ? start.subarray(0, start.lastIndexOf('\n') + 1) : start, encoding))
    throw unreadableFileError(
      format,
      `it is in UTF-8, not in ${encoding}; leave out mapping.csv.encoding and --encoding`,
    );
  const text = new TextDecoder(encoding).decode(start, { stream: true });
  if (text.slice(0, 16).includes('\0')) throw unreadableFileError(format, NO_TEXT);
  return { encoding, text, isCut };
};

export const wrongEncodingMessage = (encoding: string): string =>
  `it is not in the encoding ${encoding}; name its own in mapping.csv.encoding or by --encoding, such as windows-1252 (Latin-1)`;

/** A chunk may begin in the middle of a character, so its first three bytes may seem invalid. */
const textBeforeInvalidByte = (chunk: Buffer, encoding: string): string => {
  const withReplacementCharacters = new TextDecoder(encoding).decode(chunk);
  return /^\ufffd{0,3}[^\ufffd]*/.exec(withReplacementCharacters)![0];
};

/**
 * Yields the text without a byte order mark. At an invalid byte, it yields `undefined` and ends.
 */
export const readTextChunks = async function* (
  path: FilePlace,
  encoding: string,
): AsyncGenerator<string | undefined, void> {
  let undecoded: Buffer = Buffer.alloc(0);
  const decoder = strictDecoder(undecoded, encoding);
  try {
    for await (const piece of readFileChunks(path)) {
      undecoded = piece;
      yield decoder.decode(piece, { stream: true });
    }
    undecoded = Buffer.alloc(0);
    yield decoder.decode();
  } catch (error) {
    if (codeOf(error) !== 'ERR_ENCODING_INVALID_ENCODED_DATA') throw error;
    yield textBeforeInvalidByte(undecoded, encoding);
    yield undefined;
  }
};
