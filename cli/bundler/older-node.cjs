// Gives Node 20 what the plugin and its packages take from later ones. It runs only where Node
// lacks DisposableStack, the newest of these (older-node-prelude.ts).
require('core-js/modules/es.array.from-async');
require('core-js/stable/async-disposable-stack');
require('core-js/stable/disposable-stack');
require('core-js/stable/iterator');
require('core-js/modules/es.map.group-by');
require('core-js/modules/es.object.group-by');
require('core-js/modules/es.promise.with-resolvers');
require('core-js/modules/es.set.difference.v2');
require('core-js/modules/es.set.intersection.v2');
require('core-js/modules/es.set.is-disjoint-from.v2');
require('core-js/modules/es.set.is-subset-of.v2');
require('core-js/modules/es.set.is-superset-of.v2');
require('core-js/modules/es.set.symmetric-difference.v2');
require('core-js/modules/es.set.union.v2');

require('node:zlib').zstdDecompressSync ??= (bytes) => {
  const { buffer, byteOffset, length } = require('fzstd').decompress(bytes);
  return Buffer.from(buffer, byteOffset, length);
};

// undici names this as it loads. The API server sends no Zstandard.
require('node:zlib').createZstdDecompress ??= () => {
  throw new Error('This Node cannot read a stream in Zstandard.');
};
// undici marks its objects only so that structuredClone refuses them.
require('node:worker_threads').markAsUncloneable ??= () => undefined;

require('node:readline').Interface.prototype[Symbol.dispose] ??= function dispose() {
  this.close();
};

const certificate = require('node:crypto').X509Certificate.prototype;
for (const end of ['validFrom', 'validTo'])
  if (!(`${end}Date` in certificate))
    Object.defineProperty(certificate, `${end}Date`, {
      get() {
        return new Date(this[end]);
      },
    });
