/** Thrift's compact protocol, as far as Parquet's footers and page headers use it. */
import { check, MalformedParquet, type Cursor } from './cursor.ts';

type Value = undefined | number | Uint8Array | Struct | Value[];

const TYPE = { true: 1, false: 2, byte: 3, i16: 4, i32: 5, i64: 6, double: 7, binary: 8, list: 9, struct: 12 };
const LONG_LIST = 15;
const MAX_DEPTH = 16;

const signed = (zigzag: number): number => (zigzag % 2 === 0 ? zigzag / 2 : -(zigzag + 1) / 2);

const readValue = (cursor: Cursor, type: number, depth: number): Value => {
  check(depth < MAX_DEPTH, 'the metadata is nested too deeply');
  switch (type) {
    case TYPE.true:
    case TYPE.false:
    case TYPE.byte:
      return cursor.byte();
    case TYPE.i16:
    case TYPE.i32:
    case TYPE.i64:
      return signed(cursor.varint());
    case TYPE.double:
      return cursor.take(8);
    case TYPE.binary:
      return cursor.take(cursor.varint());
    case TYPE.list: {
      const head = cursor.byte();
      const length = head >> 4 === LONG_LIST ? cursor.varint() : head >> 4;
      const items: Value[] = [];
      while (items.length < length) items.push(readValue(cursor, head & 15, depth + 1));
      return items;
    }
    case TYPE.struct:
      return new Struct(cursor, depth + 1);
    default:
      throw new MalformedParquet('the metadata has an unknown type');
  }
};

/** Each getter throws MalformedParquet if its field is missing or of another type. */
export class Struct {
  readonly #fields = new Map<number, Value>();

  constructor(cursor: Cursor, depth = 0) {
    for (let field = 0, head = cursor.byte(); head !== 0; head = cursor.byte()) {
      // The lower four bits are the type. The upper four add to the last field's ID, or are 0 if
      // the ID follows.
      const type = head & 15;
      field = head >> 4 === 0 ? signed(cursor.varint()) : field + (head >> 4);
      // A boolean field has its value in its type, and nothing here needs one.
      this.#fields.set(field, type === TYPE.true || type === TYPE.false ? undefined : readValue(cursor, type, depth));
    }
  }

  has(field: number): boolean {
    return this.#fields.has(field);
  }

  /** A size, an offset or a member of an enumeration. */
  number(field: number): number {
    const value = this.#fields.get(field);
    check(typeof value === 'number' && Number.isSafeInteger(value) && value >= 0, 'the metadata lacks a number');
    return value;
  }

  bytes(field: number): Buffer {
    const value = this.#fields.get(field);
    check(value instanceof Uint8Array, 'the metadata lacks a text');
    return Buffer.from(value);
  }

  struct(field: number): Struct {
    const value = this.#fields.get(field);
    check(value instanceof Struct, 'the metadata lacks a part');
    return value;
  }

  structs(field: number): readonly Struct[] {
    const value = this.#fields.get(field);
    check(Array.isArray(value) && value.every((item) => item instanceof Struct), 'the metadata lacks a list');
    return value;
  }
}
