import path from 'node:path'
import { execa } from 'execa'

const ROOT = path.resolve(import.meta.dirname, '../../..')

/** Prints each import that reaches Node's own search. Node asks the hook that was registered last before this one. */
const WATCH = `
import { writeSync } from 'node:fs'
import { registerHooks } from 'node:module'
registerHooks({
  resolve(specifier, context, nextResolve) {
    writeSync(2, specifier + '\\n')
    return nextResolve(specifier, context)
  },
})`

test.each([
  ['broker/main.ts', 'node:events'],
  ['provision/main.ts', 'commander'],
])('%s lets Node search for other modules, but not for our sources', async (program, dependency) => {
  const { stdout, stderr } = await execa(
    process.execPath,
    ['--import', `data:text/javascript,${encodeURIComponent(WATCH)}`, path.join(ROOT, program), '--help'],
    { lines: true },
  )
  expect(stdout.join('\n')).toMatch(/^usage: /im)
  expect(stderr).toContain(dependency)
  const sources = stderr.filter((specifier) => /^\..*\.ts$/.test(specifier))
  expect(sources.map((source) => path.basename(source))).toEqual(['fast-imports.ts'])
})
