/** As much of the ONNX format as a model needs. The field numbers are those of onnx.proto, IR version 8. */
import { BinaryWriter, WireType } from '@bufbuild/protobuf/wire';

const [IR_VERSION, OPSET] = [8, 13];
export const ELEMENT = { float: 1, int64: 7 } as const;
const ATTRIBUTE_INT = 2;

export interface Tensor {
  readonly shape: readonly number[];
  readonly values: readonly number[];
  readonly element?: keyof typeof ELEMENT;
}
export type Node = readonly [output: string, operator: string, inputs: readonly string[], attributes?: Readonly<Record<string, number>>];
export interface Graph {
  /** Name and width of each; all are floats with one row a subject. */
  readonly inputs: Readonly<Record<string, number>>;
  readonly outputs: Readonly<Record<string, number>>;
  readonly constants: Readonly<Record<string, Tensor>>;
  readonly nodes: readonly Node[];
}

type Value = number | string | Uint8Array;
/** Values by field number; a list is a repeated field. */
const message = (fields: Readonly<Record<number, Value | readonly Value[]>>): Uint8Array => {
  const writer = new BinaryWriter();
  for (const [field, values] of Object.entries(fields))
    for (const value of [values].flat()) {
      if (typeof value === 'number') writer.tag(Number(field), WireType.Varint).int64(value);
      else writer.tag(Number(field), WireType.LengthDelimited).bytes(Buffer.from(value));
    }
  return writer.finish();
};

const tensor = ([name, { shape, values, element = 'float' }]: [string, Tensor]): Uint8Array => {
  const raw = values.reduce((writer, value) => (element === 'float' ? writer.float(value) : writer.sfixed64(value)), new BinaryWriter());
  return message({ 1: shape, 2: ELEMENT[element], 8: name, 9: raw.finish() });
};
const node = ([output, operator, inputs, attributes = {}]: Node): Uint8Array => {
  const integers = Object.entries(attributes).map(([name, value]) => message({ 1: name, 3: value, 20: ATTRIBUTE_INT }));
  return message({ 1: inputs, 2: output, 4: operator, 5: integers });
};
const valueInfo = ([name, width]: [string, number]): Uint8Array => {
  const shape = message({ 1: [message({ 2: 'subjects' }), message({ 1: width })] });
  return message({ 1: name, 2: message({ 1: message({ 1: ELEMENT.float, 2: shape }) }) });
};

export const onnxFile = (
  name: string,
  { inputs, outputs, constants, nodes }: Graph,
  metadata: Readonly<Record<string, string>>,
): Uint8Array =>
  message({
    1: IR_VERSION,
    2: 'kubectl-symphony',
    7: message({
      1: nodes.map(node),
      2: name,
      5: Object.entries(constants).map(tensor),
      11: Object.entries(inputs).map(valueInfo),
      12: Object.entries(outputs).map(valueInfo),
    }),
    8: message({ 2: OPSET }),
    14: Object.entries(metadata).map(([key, value]) => message({ 1: key, 2: value })),
  });
