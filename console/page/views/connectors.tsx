import { useState } from 'preact/hooks'

import { shellWord } from '../../../common/runtime/words.ts'
import {
  type ConnectorStatus,
  nodesText,
  runningText,
  type WorkerStatus,
  type WorkStatus,
  warningsOf,
  worstOf,
} from '../../../diagnosis/connect-problems.ts'
import { type Connectors as Listed, getConnectors, steerConnector } from '../../api/connectors.ts'
import {
  AclsOf,
  ask,
  Button,
  Command,
  Dialog,
  Empty,
  ErrorNotice,
  Facts,
  Loaded,
  may,
  Notice,
  Page,
  session,
  Stat,
  Stats,
  Status,
  Table,
  Text,
  toast,
  type Tone,
  useAction,
  useLoad,
} from '../kit/index.ts'
import { names, OPTIONAL } from './common.tsx'

const TONES = new Map<string, Tone>([
  ['RUNNING', 'ok'],
  ['FAILED', 'critical'],
  ['PAUSED', 'neutral'],
  ['STOPPED', 'neutral'],
])

const ACTIONS = {
  restart: { title: 'Restart', icon: 'refresh' },
  pause: { title: 'Pause', icon: 'pause' },
  resume: { title: 'Resume', icon: 'play' },
} as const

export function ConnectorsView() {
  const load = useLoad(getConnectors, {}, 2000)
  return (
    <Page
      title="Connectors"
      about="They copy records between topics and other systems. cluster.yaml lists them."
    >
      <Loaded load={load}>{(status) => <Connectors {...status} />}</Loaded>
    </Page>
  )
}

function Connectors({ workers, connectors, configTopic }: Listed) {
  const [openedName, open] = useState<string | null>(null)
  const opened = connectors?.find(({ name }) => name === openedName)
  return (
    <>
      <Stats>
        {workers.map((worker) => (
          <Worker key={worker.node} {...worker} />
        ))}
      </Stats>
      {connectors === null ? (
        <Notice tone="warning">
          The connectors are not known, because the console cannot read the status topic of the workers now.
        </Notice>
      ) : (
        <Table<ConnectorStatus>
          label="connectors"
          rows={connectors}
          rowKey={({ name }) => name}
          onOpen={({ name }) => open(name)}
          filter={({ name }) => name}
          address=""
          empty={<Empty icon="plug" title="No connectors yet" />}
          columns={[
            names('Connector', ({ name }) => name),
            names('State', (one) => worstOf(one).state, {
              width: 128,
              cell: (one) => <State {...worstOf(one)} />,
            }),
            names('Tasks running', runningText, { width: 128, optional: true }),
            names('On node', nodesText, { width: 104, optional: true }),
            names('Cause', (one) => worstOf(one).error ?? warningsOf(one)[0]?.text ?? '–', OPTIONAL),
          ]}
        />
      )}
      {opened && (
        <AclsOf type="Topic" name={configTopic}>
          <Details connector={opened} onClose={() => open(null)} />
        </AclsOf>
      )}
    </>
  )
}

function Worker({ node, ready }: WorkerStatus) {
  return (
    <Stat label={`Worker on node ${node}`} tone={ready ? 'neutral' : 'warning'}>
      {ready === null ? 'Not known' : ready ? 'Ready' : 'Not ready'}
    </Stat>
  )
}

function State({ state }: WorkStatus) {
  return (
    <Status tone={TONES.get(state) ?? 'warning'}>{state.slice(0, 1) + state.slice(1).toLowerCase()}</Status>
  )
}

function Details({ connector, onClose }: { connector: ConnectorStatus; onClose: () => void }) {
  const { name, state, tasks } = connector
  const actions: readonly (keyof typeof ACTIONS)[] =
    state === 'PAUSED' || state === 'STOPPED' ? ['resume'] : ['restart', 'pause']
  const steer = useAction(async (action: keyof typeof ACTIONS) => {
    await ask(steerConnector, { name, action })
    toast(`Asked the workers to ${action} the connector.`)
  })
  const buttons = actions.map((action) => (
    <Button
      key={action}
      right="connectors"
      acl="Topic write"
      icon={ACTIONS[action].icon}
      busy={steer.isBusy}
      onClick={() => steer.run(action)}
    >
      {ACTIONS[action].title}
    </Button>
  ))
  const errors = new Set([connector, ...tasks].flatMap(({ error }) => error ?? []))
  return (
    <Dialog title={<Text value={name} />} size="side" onClose={onClose}>
      {state !== 'STOPPED' && <div class="row">{buttons}</div>}
      <ErrorNotice error={steer.error} />
      <Facts
        facts={tasks.map((task) => [
          `Task ${task.id}${task.node === null ? '' : ` on node ${task.node}`}`,
          <State {...task} />,
        ])}
      />
      {[...errors].map((error) => (
        <Notice key={error} tone="critical">
          <Text value={error} lines max={2000} />
        </Notice>
      ))}
      {[...new Set(warningsOf(connector).map(({ text }) => text))].map((text) => (
        <Notice key={text} tone="warning">
          <Text value={text} lines max={2000} />
        </Notice>
      ))}
      {may('connectors') &&
        session.value?.place !== 'other' &&
        actions.map((action) => (
          <Command key={action} text={`npm run provision -- connector ${action} ${shellWord(name)}`} />
        ))}
    </Dialog>
  )
}
