import path from 'node:path'

import { Scene } from './scene.ts'
import { runShape, SHAPES } from './shapes.ts'

const ROOT = path.resolve(import.meta.dirname, '../../..')
const scene = new Scene()

test.each(SHAPES)('$loop; $event: $today', async (shape) => {
  expect(await runShape(scene, shape, ROOT)).toEqual({
    outcome: shape.today,
    stderr: shape.warning === '' ? '' : expect.stringContaining(shape.warning),
  })
})
