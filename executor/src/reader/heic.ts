/**
 * Decodes HEIC, the format of iPhone photos. Each file gets its own WebAssembly instance of
 * libheif.
 */
import { createRequire } from 'node:module';
import type { Picture } from './picture.ts';
import { limitPixels } from './unreadable.ts';

interface Plane {
  readonly width: number;
  readonly height: number;
  readonly stride: number;
  readonly data: Uint8Array;
}
/** The package has no types for this part. */
interface Libheif {
  readonly HeifDecoder: new () => {
    decode(file: Uint8Array): { handle: unknown; get_width(): number; get_height(): number }[];
  };
  readonly heif_colorspace: { heif_colorspace_RGB: unknown };
  readonly heif_chroma: { heif_chroma_interleaved_RGB: unknown };
  heif_js_decode_image2(handle: unknown, space: unknown, chroma: unknown): Promise<{ channels?: Plane[] } | undefined>;
}

/** Throws Unreadable, or an Error for a damaged file. */
export const heicPicture = async (file: Uint8Array): Promise<Picture> => {
  const libheif = (createRequire(import.meta.url)('libheif-js/libheif-wasm/libheif-bundle.js') as () => Libheif)();
  const [image] = new libheif.HeifDecoder().decode(file);
  if (!image) throw new Error('libheif finds no picture');
  limitPixels(image.get_width(), image.get_height());
  // The package's own `display` decodes in a timer, where an exception would end the process.
  const decoded = await libheif.heif_js_decode_image2(
    image.handle,
    libheif.heif_colorspace.heif_colorspace_RGB,
    libheif.heif_chroma.heif_chroma_interleaved_RGB,
  );
  if (!decoded?.channels?.[0]) throw new Error('libheif does not decode the picture');
  const { width, height, stride, data } = decoded.channels[0];
  // Approximate the luminance by (R + 2G + B) / 4.
  const grey = new Uint8Array(width * height);
  for (let y = 0; y < height; y++)
    for (let x = 0, at = y * stride; x < width; x++, at += 3)
      grey[y * width + x] = (data[at]! + 2 * data[at + 1]! + data[at + 2]!) >> 2;
  return { width, height, grey };
};
