/** A fake of the Aptos CLI. It hands over our own compiler's code, from the kit beside it. */
import { APTOS } from '@scs/cli/internal/founding/contracts.ts';
import { PLACEHOLDER_ADDRESS } from '../../../contracts/packages.ts';

export const FAKE_CLI = `#!/bin/sh -e
[ "$1" != --version ] || exec echo aptos ${APTOS.cli}
package=\${3#--package-dir=}
grep -q 'rev = "${APTOS.framework}"' "$package/Move.toml"
sed "s/${PLACEHOLDER_ADDRESS.slice(2)}/\${4##*=0x}/g" "\${0%/*}/kit/contracts/\${package##*/}.devnet.json" > "\${6#--json-output-file=}"
`;
