import './kit/kit.css'
import './kit/index.ts'

import { render } from 'preact'

render(<main>brokerkit</main>, document.body)
