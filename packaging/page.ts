/** Builds the console's page for browsers. lib/console/ is committed, so neither users nor hosts need esbuild or preact. */
import { mkdirSync, writeFileSync } from 'node:fs'
import path from 'node:path'

import { build } from 'esbuild'

import { BUILT_IN_NOTICES, noticesOf, npmComponent } from '../provision/release/notices.ts'

const ROOT = path.resolve(import.meta.dirname, '..')

/** The text of each file, by its path. */
export async function page(): Promise<Record<string, string>> {
  const { outputFiles, metafile } = await build({
    absWorkingDir: ROOT,
    entryPoints: { page: 'console/page/main.tsx' },
    outdir: 'lib/console',
    bundle: true,
    write: false,
    minify: true,
    lineLimit: 200,
    format: 'esm',
    target: 'es2022',
    metafile: true,
    banner: {
      js: '// npm run generate writes this file from console/page/. Third-party licences are at its end.',
    },
  })
  const bundled = Object.keys(metafile.inputs).flatMap(
    (file) => /.*node_modules\/(@[^/]+\/)?[^/]+/.exec(file)?.[0] ?? [],
  )
  const notices = noticesOf(
    [...new Set(bundled)].toSorted().map((place) => npmComponent(path.join(ROOT, place))),
  )
  const files = Object.fromEntries(outputFiles.map((file) => [path.relative(ROOT, file.path), file.text]))
  files['lib/console/page.js'] += `/*!\n${notices}*/\n`
  return { ...files, [BUILT_IN_NOTICES.webUi]: notices }
}

// By itself this file builds only the page, which takes a fraction of the time of `npm run generate`.
if (import.meta.main) {
  mkdirSync(path.join(ROOT, 'lib/console'), { recursive: true })
  for (const [file, text] of Object.entries(await page())) writeFileSync(path.join(ROOT, file), text)
}
