/** Converts Move values between three forms: BCS, the Aptos API's JSON, and the VM's own JSON. */
import { BcsReader } from '../bcs-reader.ts';
import { addressBytes, addressText, bcsString, bcsVector, concat, fromHex, hex, uleb128 } from '../bytes.ts';
import { typeText, type MoveType, type Primitive, type StructType } from './move-types.ts';
import type { StructField } from './modules.ts';

/**
 * Move values in the Aptos API's JSON: u8 to u32 as numbers, wider integers as strings, bytes as
 * hex and structs as objects.
 */
export type Json = null | boolean | number | string | readonly Json[] | { readonly [name: string]: Json };
/** Returns a struct's fields, or undefined if it is unknown. */
export type Layouts = (type: StructType) => readonly StructField[] | undefined;

/** The JSON does not match the expected type. */
export class MoveJsonError extends Error {
  readonly code = 'InvalidMoveJson';
}

const integerBytes: Readonly<Partial<Record<Primitive, number>>> = {
  u8: 1,
  u16: 2,
  u32: 4,
  u64: 8,
  u128: 16,
  u256: 32,
};
const isStd = (type: StructType, module: string, name: string): boolean =>
  type.address === '0x1' && type.module === module && type.name === name;
const isString = (type: StructType): boolean => isStd(type, 'string', 'String');
const isOption = (type: StructType): boolean => isStd(type, 'option', 'Option');
const isObject = (type: StructType): boolean => isStd(type, 'object', 'Object');
const isBytes = (type: MoveType): boolean =>
  type.kind === 'vector' && type.of.kind === 'primitive' && type.of.name === 'u8';

const layoutOf = (layouts: Layouts, type: StructType): readonly StructField[] => {
  const fields = layouts(type);
  if (fields === undefined) throw new MoveJsonError(`The struct ${typeText(type)} is not known here`);
  return fields;
};

const decodePrimitive = (reader: BcsReader, name: Primitive): Json => {
  if (name === 'bool') return reader.bool();
  const size = integerBytes[name];
  // The other primitives are `address` and `signer`.
  if (size === undefined) return addressText(reader.bytes(32));
  const value = reader.unsigned(size);
  return size <= 4 ? Number(value) : value.toString();
};

const decodeFrom = (reader: BcsReader, type: MoveType, layouts: Layouts): Json => {
  switch (type.kind) {
    case 'primitive':
      return decodePrimitive(reader, type.name);
    case 'vector':
      return isBytes(type) ? hex(reader.lengthPrefixed()) : reader.vector(() => decodeFrom(reader, type.of, layouts));
    case 'struct': {
      if (isString(type)) return reader.string();
      const fields = layoutOf(layouts, type);
      return Object.fromEntries(fields.map((f) => [f.name, decodeFrom(reader, f.type, layouts)]));
    }
    case 'parameter':
      throw new MoveJsonError('A type parameter has no value');
  }
};

/** Converts BCS to JSON. Throws `BcsError` or `MoveJsonError`. */
export const decodeValue = (bytes: Uint8Array, type: MoveType, layouts: Layouts): Json => {
  const reader = new BcsReader(bytes);
  const value = decodeFrom(reader, type, layouts);
  reader.end();
  return value;
};

/** The largest u256 has 78 digits. */
const integerDigits = /^\d{1,78}$/;

const unsignedBytes = (value: Json, size: number): Uint8Array => {
  const digits = typeof value === 'number' ? value.toString() : value;
  if (typeof digits !== 'string' || !integerDigits.test(digits))
    throw new MoveJsonError('An integer is a number or a string of digits');
  let rest = BigInt(digits);
  const out = new Uint8Array(size);
  for (let i = 0; i < size; i += 1) {
    out[i] = Number(rest & 0xffn);
    rest >>= 8n;
  }
  if (rest > 0n) throw new MoveJsonError(`${digits} does not fit ${size * 8} bits`);
  return out;
};

const withHexPrefix = (text: string): string => (text.startsWith('0x') ? text : `0x${text}`);

const encodeAddress = (value: Json): Uint8Array => {
  const bytes = typeof value === 'string' ? addressBytes(withHexPrefix(value)) : undefined;
  if (bytes === undefined) throw new MoveJsonError('An address is a hex string');
  return bytes;
};

const encodePrimitive = (value: Json, name: Primitive): Uint8Array => {
  if (name === 'bool') {
    if (typeof value !== 'boolean') throw new MoveJsonError('A bool is true or false');
    return Uint8Array.of(value ? 1 : 0);
  }
  const size = integerBytes[name];
  return size === undefined ? encodeAddress(value) : unsignedBytes(value, size);
};

const isRecord = (value: Json): value is { readonly [name: string]: Json } =>
  typeof value === 'object' && value !== null && !Array.isArray(value);
const isList = (value: Json): value is readonly Json[] => Array.isArray(value);

const encodeBytes = (value: Json): Uint8Array => {
  const bytes = typeof value === 'string' ? fromHex(withHexPrefix(value)) : undefined;
  if (bytes === undefined) throw new MoveJsonError('Bytes are a hex string');
  return concat(uleb128(bytes.length), bytes);
};

/** An option may be written as null, as `{ "vec": [...] }`, or as its bare value. */
const optionItems = (value: Json): readonly Json[] => {
  if (value === null) return [];
  const vec = isRecord(value) ? value['vec'] : undefined;
  return vec !== undefined && isList(vec) ? vec : [value];
};

const encodeOption = (value: Json, type: StructType, layouts: Layouts): Uint8Array => {
  const inner = type.args[0];
  if (inner === undefined) throw new MoveJsonError('An option has a type');
  const items = optionItems(value);
  if (items.length > 1) throw new MoveJsonError('An option holds one value or none');
  return bcsVector(items.map((item) => encodeValue(item, inner, layouts)));
};

const encodeStruct = (value: Json, type: StructType, layouts: Layouts): Uint8Array => {
  if (isString(type)) {
    if (typeof value !== 'string') throw new MoveJsonError('A string is a string');
    return bcsString(value);
  }
  if (isOption(type)) return encodeOption(value, type, layouts);
  if (isObject(type)) return encodeAddress(isRecord(value) ? (value['inner'] ?? null) : value);
  if (!isRecord(value)) throw new MoveJsonError(`${typeText(type)} is an object`);
  return concat(...layoutOf(layouts, type).map((f) => encodeValue(value[f.name] ?? null, f.type, layouts)));
};

/** Converts JSON to BCS, for view arguments and table keys. Throws `MoveJsonError`. */
export const encodeValue = (value: Json, type: MoveType, layouts: Layouts): Uint8Array => {
  switch (type.kind) {
    case 'primitive':
      return encodePrimitive(value, type.name);
    case 'vector':
      if (isBytes(type) && !isList(value)) return encodeBytes(value);
      if (!isList(value)) throw new MoveJsonError('A vector is a list');
      return bcsVector(value.map((item) => encodeValue(item, type.of, layouts)));
    case 'struct':
      return encodeStruct(value, type, layouts);
    case 'parameter':
      throw new MoveJsonError('A type parameter has no value');
  }
};

/** The compiler gives an empty struct this field, which is always false. */
const emptyStructField = 'dummy_field';

const structFromVmJson = (value: Json, type: StructType, layouts: Layouts): Json => {
  if (isString(type)) return value;
  if (isOption(type)) {
    const [inner] = type.args;
    if (value === null || inner === undefined) return { vec: [] };
    return { vec: [fromVmJson(value, inner, layouts)] };
  }
  if (isObject(type)) return { inner: addressText(encodeAddress(value)) };
  if (!isRecord(value)) throw new MoveJsonError('The VM gave no object for a struct');
  const entries = layoutOf(layouts, type).map((field): [string, Json] => {
    if (field.name === emptyStructField) return [field.name, false];
    return [field.name, fromVmJson(value[field.name] ?? null, field.type, layouts)];
  });
  return Object.fromEntries(entries);
};

/**
 * Converts the VM's JSON for events and view results to Aptos' JSON. The VM writes bytes as hex
 * without 0x (or an empty list), an option as its value or null, and an object as its address.
 */
export const fromVmJson = (value: Json, type: MoveType, layouts: Layouts): Json => {
  if (type.kind === 'primitive') return type.name === 'address' ? addressText(encodeAddress(value)) : value;
  if (type.kind === 'vector') {
    if (isBytes(type)) return typeof value === 'string' ? `0x${value}` : '0x';
    if (!isList(value)) throw new MoveJsonError('The VM gave no list for a vector');
    return value.map((item) => fromVmJson(item, type.of, layouts));
  }
  if (type.kind === 'parameter') throw new MoveJsonError('A type parameter has no value');
  return structFromVmJson(value, type, layouts);
};
