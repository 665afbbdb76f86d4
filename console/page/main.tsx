import { render } from 'preact'

render(<main>brokerkit</main>, document.body)
