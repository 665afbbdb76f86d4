import { mkdirSync, symlinkSync } from 'node:fs'
import path from 'node:path'

const ROOT = path.resolve(import.meta.dirname, '../..')

/** Lets the programs in this folder import brokerkit and the other JavaScript clients. */
export function linkPackages(folder: string): void {
  const modules = path.join(folder, 'node_modules')
  mkdirSync(modules, { recursive: true })
  symlinkSync(ROOT, path.join(modules, 'brokerkit'))
  for (const one of ['kafkajs', '@platformatic'])
    symlinkSync(path.join(ROOT, 'node_modules', one), path.join(modules, one))
}
