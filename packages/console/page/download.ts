/** Hands a file to the browser's downloads. */
export const download = (name: string, ...content: BlobPart[]): void => {
  const href = URL.createObjectURL(new Blob(content, { type: 'application/octet-stream' }));
  Object.assign(document.createElement('a'), { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
};

export const MODEL_FILES = {
  csv: { label: 'CSV', ending: '.csv' },
  onnx: { label: 'ONNX', ending: '.onnx' },
  json: { label: 'JSON', ending: '.json' },
  model: { label: 'File for scoring', ending: '-model.json' },
} as const;

export const downloadModel = (name: string, format: keyof typeof MODEL_FILES, base64: string): void =>
  download(
    `${name}${MODEL_FILES[format].ending}`,
    Uint8Array.from(atob(base64), (letter) => letter.charCodeAt(0)),
  );
