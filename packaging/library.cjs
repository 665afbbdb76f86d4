/** Loads a source of this package for an application that imports it. It holds nothing that Node 12 cannot read. */
'use strict'

const path = require('path')

const OLDEST_NODE = 24
const ROOT = path.resolve(__dirname, '..')

exports.load = (source) => {
  if (parseInt(process.versions.node, 10) < OLDEST_NODE)
    throw new Error(
      `brokerkit needs Node ${OLDEST_NODE} or newer, and this is Node ${process.versions.node}. ` +
        'Start your program with the Node that came with brokerkit: by a script of your package.json, or with npx node',
    )
  if (ROOT.split(path.sep).includes('node_modules')) require('./types.cjs')
  return require(path.join(ROOT, source))
}
