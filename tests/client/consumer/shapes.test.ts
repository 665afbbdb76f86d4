import path from 'node:path'

import { Scene } from './scene.ts'
import { runShape, SHAPES } from './shapes.ts'

const ROOT = path.resolve(import.meta.dirname, '../../..')
const scene = new Scene()

test.each(SHAPES)('$loop; autoCommit $autoCommit; $event: $outcome', async (shape) => {
  expect(await runShape(scene, shape, ROOT)).toEqual({
    outcome: shape.outcome,
    stderr: shape.stderr === '' ? '' : expect.stringContaining(shape.stderr),
  })
})
