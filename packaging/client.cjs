/** `brokerkit/client` in the whole package. Programs for 1ca2807 may load sources by their paths once they have imported it. */
'use strict'

module.exports = require('../lib/client.js')

try {
  if (parseInt(process.versions.node, 10) >= 24 && __filename.includes('node_modules'))
    process.getBuiltinModule('node:module').createRequire(__filename)('brokerkit/packaging/types.cjs')
} catch {
  // jest and bundles load modules in their own way. The client itself needs no sources.
}
