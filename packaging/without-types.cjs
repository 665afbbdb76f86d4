'use strict'

/** Replaces types with blanks. Node warns that its function for this may change. A user can do nothing about that. */
exports.withoutTypes = (source) => {
  const { emitWarning } = process
  process.emitWarning = () => {}
  try {
    return require('node:module').stripTypeScriptTypes(source)
  } finally {
    process.emitWarning = emitWarning
  }
}
