/** The views and buttons that change something in Kafka. */
import './changes.css'

export { AccessView } from './access.tsx'
export { GroupActions } from './group-actions.tsx'
export { NodeActions } from './move-dialog.tsx'
export { MovesView } from './moves.tsx'
export { SettingsView, TopicSettings } from './settings.tsx'
export { CreateTopicButton, TopicActions } from './topic-actions.tsx'
