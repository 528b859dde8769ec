/**
 * Writes a graph as an ONNX file, with the messages that are generated from proto/onnx/onnx.proto.
 */
import { create, toBinary } from '@bufbuild/protobuf';
import { BinaryWriter } from '@bufbuild/protobuf/wire';
import {
  AttributeProto_AttributeType,
  ModelProtoSchema,
  NodeProtoSchema,
  TensorProto_DataType,
  TensorProtoSchema,
  ValueInfoProtoSchema,
  type NodeProto,
  type TensorProto,
  type ValueInfoProto,
} from '@scs/proto';

const IR_VERSION = 8n;
const OPSET = 13n;
export const ELEMENT = { float: TensorProto_DataType.FLOAT, int64: TensorProto_DataType.INT64 } as const;

export interface OnnxTensor {
  readonly shape: readonly number[];
  readonly values: readonly number[];
  readonly element?: keyof typeof ELEMENT;
}
export type OnnxNode = readonly [
  output: string,
  operator: string,
  inputs: readonly string[],
  attributes?: Readonly<Record<string, number>>,
];
export interface OnnxGraph {
  /** Each input's name and width. All inputs are floats, with one row per subject. */
  readonly inputs: Readonly<Record<string, number>>;
  readonly outputs: Readonly<Record<string, number>>;
  readonly constants: Readonly<Record<string, OnnxTensor>>;
  readonly nodes: readonly OnnxNode[];
}

const tensor = ([name, { shape, values, element = 'float' }]: [string, OnnxTensor]): TensorProto => {
  const raw = values.reduce(
    (writer, value) => (element === 'float' ? writer.float(value) : writer.sfixed64(value)),
    new BinaryWriter(),
  );
  return create(TensorProtoSchema, {
    name,
    dims: shape.map(BigInt),
    dataType: ELEMENT[element],
    rawData: raw.finish(),
  });
};

const node = ([output, opType, inputs, attributes = {}]: OnnxNode): NodeProto =>
  create(NodeProtoSchema, {
    opType,
    input: [...inputs],
    output: [output],
    attribute: Object.entries(attributes).map(([name, value]) => ({
      name,
      type: AttributeProto_AttributeType.INT,
      i: BigInt(value),
    })),
  });

const valueInfo = ([name, width]: [string, number]): ValueInfoProto => {
  const rows = { value: { case: 'dimParam', value: 'subjects' } } as const;
  const columns = { value: { case: 'dimValue', value: BigInt(width) } } as const;
  const tensorType = { elemType: ELEMENT.float, shape: { dim: [rows, columns] } };
  return create(ValueInfoProtoSchema, { name, type: { value: { case: 'tensorType', value: tensorType } } });
};

export const onnxFile = (
  name: string,
  { inputs, outputs, constants, nodes }: OnnxGraph,
  metadata: Readonly<Record<string, string>>,
): Uint8Array => {
  const model = create(ModelProtoSchema, {
    irVersion: IR_VERSION,
    producerName: 'kubectl-symphony',
    opsetImport: [{ version: OPSET }],
    graph: {
      name,
      node: nodes.map(node),
      initializer: Object.entries(constants).map(tensor),
      input: Object.entries(inputs).map(valueInfo),
      output: Object.entries(outputs).map(valueInfo),
    },
    metadataProps: Object.entries(metadata).map(([key, value]) => ({ key, value })),
  });
  return toBinary(ModelProtoSchema, model);
};
