/** PaddleOCR's three networks on ONNX Runtime, with one thread (docs/design/imports.md, "The receipt reader"). */
import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { isMainThread } from 'node:worker_threads';
import type { Picture } from './picture.ts';

/** The checksums are part of the program, so its digest also pins the weights. */
export const MODEL_FILES = {
  detection: {
    name: 'PP-OCRv6_det_small.onnx',
    sha256: '090f04abcd9d9a7498bc4ebf677e4cb9bdce1fe4197ddb7e529f1ef44e1ff94f',
  },
  direction: {
    name: 'ch_ppocr_mobile_v2.0_cls_mobile.onnx',
    sha256: 'e47acedf663230f8863ff1ab0e64dd2d82b838fceb5957146dab185a89d6215c',
  },
  recognition: {
    name: 'PP-OCRv6_rec_small.onnx',
    sha256: '6f327246b50388f3c176ae304bd95767ea6dc0c9ae92153ef8cbe210b3c14884',
  },
} as const;

type Network = (picture: Picture) => Promise<Float32Array>;
export interface Models {
  /** Returns each pixel's probability of being text. Width and height must be multiples of 32. */
  readonly detection: Network;
  /** For a line of 192 by 48 pixels, the probabilities that it is upright and upside down. */
  readonly direction: Network;
  /**
   * For a line 48 pixels high, the probability of each character of `alphabet` at each step from
   * left to right.
   */
  readonly recognition: Network;
  /** The first entry is the CTC blank. */
  readonly alphabet: readonly string[];
}

/** The protobuf bytes of the metadata key `character`, and the tag of the value that follows. */
const ALPHABET_KEY = '\n\tcharacter\x12';

/** Reads a protobuf string. Its length comes first, in 7 bits a byte. The eighth means "more". */
const protobufStringAt = (bytes: Buffer, start: number): string => {
  let at = start;
  let length = 0;
  for (let shift = 0, hasMore = true; hasMore; shift += 7) {
    const byte = bytes[at++]!;
    length |= (byte & 127) << shift;
    hasMore = byte > 127;
  }
  return bytes.toString('utf8', at, at + length);
};

/** The metadata near the end of the file lists one character a line, without blank and space. */
const alphabetOf = (model: Buffer): readonly string[] => {
  const listed = protobufStringAt(model, model.lastIndexOf(ALPHABET_KEY) + ALPHABET_KEY.length);
  return ['', ...listed.replace(/\n$/, '').split('\n'), ' '];
};

const readWeights = (folder: string, kind: keyof typeof MODEL_FILES): Buffer => {
  const { name, sha256 } = MODEL_FILES[kind];
  const path = join(folder, name);
  const bytes = readFileSync(path);
  if (hash('sha256', bytes) !== sha256) throw new Error(`${path} is not the model with the SHA-256 ${sha256}`);
  return bytes;
};

/** The networks take three colour planes, with values from -1 to 1. */
const colourPlanesOf = (grey: Uint8Array): Float32Array => {
  const planes = new Float32Array(3 * grey.length);
  for (let i = 0; i < grey.length; i++) {
    const value = grey[i]! / 127.5 - 1;
    planes[i] = value;
    planes[i + grey.length] = value;
    planes[i + 2 * grey.length] = value;
  }
  return planes;
};

/** Throws if a file is missing or has the wrong checksum. */
export const loadModels = async (folder: string): Promise<Models> => {
  const detection = readWeights(folder, 'detection');
  const direction = readWeights(folder, 'direction');
  const recognition = readWeights(folder, 'recognition');
  // ONNX Runtime sends telemetry unless this variable is set when it loads. It does not see a
  // worker thread's variables.
  if (!isMainThread) throw new Error('the reader runs in the main thread of its process');
  process.env['ORT_DISABLE_TELEMETRY'] = '1';
  const { InferenceSession, Tensor } = await import('onnxruntime-node');
  const network = async (bytes: Buffer): Promise<Network> => {
    const session = await InferenceSession.create(bytes, {
      intraOpNumThreads: 1,
      interOpNumThreads: 1,
      enableMemPattern: false,
      logSeverityLevel: 3,
    });
    return async ({ width, height, grey }) => {
      const input = new Tensor('float32', colourPlanesOf(grey), [1, 3, height, width]);
      const outputs = await session.run({ [session.inputNames[0]!]: input });
      return outputs[session.outputNames[0]!]!.data as Float32Array;
    };
  };
  return {
    detection: await network(detection),
    direction: await network(direction),
    recognition: await network(recognition),
    alphabet: alphabetOf(recognition),
  };
};
