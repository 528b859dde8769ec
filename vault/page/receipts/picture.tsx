/** Pictures pass through a canvas, so only their pixels are shown or sent. */
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { Hint } from '../parts.tsx';
import { receipts as texts } from '../texts.ts';

const SHOWN_PIXELS = 3_000_000;
const SENT_PIXELS = 8_000_000;
const JPEG_QUALITY = 0.9;

/** Draws a photo upright, scaled to about `maxPixels` at most. Undefined if the browser can't. */
const draw = async (file: Blob, maxPixels: number): Promise<HTMLCanvasElement | undefined> => {
  const bitmap = await createImageBitmap(file).catch(() => undefined);
  if (!bitmap) return undefined;
  const scale = Math.min(1, Math.sqrt(maxPixels / (bitmap.width * bitmap.height)));
  const width = Math.ceil(bitmap.width * scale);
  const height = Math.ceil(bitmap.height * scale);
  const canvas = Object.assign(document.createElement('canvas'), { width, height });
  const context = Object.assign(canvas.getContext('2d')!, { fillStyle: 'white', imageSmoothingQuality: 'high' });
  context.fillRect(0, 0, width, height);
  context.drawImage(bitmap, 0, 0, width, height);
  bitmap.close();
  return canvas;
};

/** A long receipt scrolls within its frame, by keyboard too. */
export const Picture = ({ file }: { file: Blob }) => {
  const frame = useRef<HTMLDivElement>(null);
  const [hasFailed, setFailed] = useState(false);
  useLayoutEffect(() => {
    void draw(file, SHOWN_PIXELS).then((canvas) => (canvas ? frame.current?.replaceChildren(canvas) : setFailed(true)));
  }, [file]);
  if (hasFailed) return <Hint>{texts.noPreview}</Hint>;
  return <div ref={frame} class="picture" role="img" tabIndex={0} aria-label={texts.picture} />;
};

const withoutMetadata = async (file: File): Promise<File> => {
  const canvas = await draw(file, SENT_PIXELS);
  const jpeg =
    canvas && (await new Promise<Blob | null>((resolve) => canvas.toBlob(resolve, 'image/jpeg', JPEG_QUALITY)));
  if (!jpeg) throw new Error(texts.unreadable(file.name));
  return new File([jpeg], `${file.name.replace(/\.\w+$/, '')}.jpg`);
};

/** Returns a PDF as it is, and a photo as a new JPEG without its location. Throws for all else. */
export const fileToSend = async (file: File, maxBytes: number): Promise<File> => {
  const isPdf = (await file.slice(0, 5).text()) === '%PDF-';
  const sent = isPdf ? file : await withoutMetadata(file);
  if (sent.size > maxBytes) throw new Error(texts.tooLarge(file.name, maxBytes));
  return sent;
};
