/** The console's page. packaging/page.ts builds it into lib/console/. */
import './kit/kit.css'
import './frame/frame.css'
import './views/views.css'

import { render } from 'preact'

import { App } from './frame/app.tsx'
import { enter } from './frame/entry.ts'
import { listenToKeys } from './frame/keys.ts'
import { startLive } from './kit/live.ts'

enter()
startLive()
listenToKeys()
render(<App />, document.body)
