import { useState } from 'preact/hooks'

import type { ClientDescription } from '../../../common/client-list.ts'
import { listClients } from '../../api/clients.ts'
import {
  bytes,
  bytesRate,
  Checkbox,
  count,
  Dialog,
  duration,
  Empty,
  Facts,
  href,
  Loaded,
  Notice,
  Page,
  param,
  plural,
  rate,
  setParams,
  Table,
  Text,
  useLoad,
} from '../kit/index.ts'
import { figures, names, OPTIONAL } from './common.tsx'

/** Each call asks every broker. */
const EVERY_MS = 5000
const SHOWN_TOPICS = 100

const keyOf = ({ user, address, clientId, software }: ClientDescription): string =>
  JSON.stringify([user, address, clientId, software])

export function ClientsView() {
  return (
    <Page
      title="Clients"
      about="Who has used the cluster in the last ten minutes. Rates cover the last minute."
    >
      <Clients />
    </Page>
  )
}

/** With `topic`, it lists the producers of that topic. */
export function Clients({ topic }: { topic?: string }) {
  const load = useLoad(listClients, topic === undefined ? {} : { topic }, EVERY_MS)
  const [openedKey, open] = useState<string | null>(null)
  const opened = load.data?.clients.find((client) => keyOf(client) === openedKey)
  const withInternal = param('internal') !== ''
  const isListed = ({ isInternal, writes }: ClientDescription): boolean =>
    topic === undefined ? withInternal || !isInternal : writes.includes(topic)
  return (
    <Loaded load={load}>
      {({ clients, gaps }) => (
        <>
          {gaps.map((gap) => (
            <Notice key={gap} tone="warning">
              <Text value={gap} lines />
            </Notice>
          ))}
          <Table<ClientDescription>
            label={topic === undefined ? 'clients' : 'producers'}
            rows={clients.filter(isListed)}
            rowKey={keyOf}
            onOpen={(client) => open(keyOf(client))}
            filter={({ clientId, user, address, software, writes, reads }) =>
              [clientId, user, address, software, ...writes, ...reads].join(' ')
            }
            address=""
            tools={
              topic === undefined && (
                <Checkbox
                  label="Show internal"
                  value={withInternal}
                  onChange={(isOn) => setParams({ internal: isOn ? 'yes' : '' })}
                />
              )
            }
            empty={
              <Empty
                icon="send"
                title={`No ${topic === undefined ? 'client' : 'producer'} in the last ten minutes`}
              />
            }
            columns={[
              names('Client id', ({ clientId }) => clientId || '–'),
              names('User', ({ user }) => user, { below: true }),
              names('Address', ({ address }) => address, { width: 128, optional: true }),
              names('Library', ({ software }) => software || '–', OPTIONAL),
              figures('In', ({ bytesInRate }) => bytesInRate, bytesRate),
              figures('Out', ({ bytesOutRate }) => bytesOutRate, bytesRate, OPTIONAL),
              figures('Batch size', ({ batchBytes }) => batchBytes, bytes, OPTIONAL),
              names('Last error', ({ lastError }) => lastError?.error ?? '–', { width: 248, optional: true }),
            ]}
          />
          {topic !== undefined && <p class="hint">The rates of a client cover all its topics.</p>}
          {opened && <Details client={opened} withTopics={topic === undefined} onClose={() => open(null)} />}
        </>
      )}
    </Loaded>
  )
}

function Details(props: { client: ClientDescription; withTopics: boolean; onClose: () => void }) {
  const { client } = props
  const { lastError, batchBytes, batchRecords } = client
  return (
    <Dialog
      title={<Text value={client.clientId || 'Client without an id'} />}
      size="side"
      onClose={props.onClose}
    >
      <Facts
        facts={[
          ['User', <Text value={client.user} />],
          ['Address', <Text value={client.address} />],
          ['Library', <Text value={client.software || '–'} />],
          ['Connections', count(client.connections)],
          ['Brokers', client.brokers.join(', ')],
          ['Last request', `${duration(client.idleMs)} ago`],
          ['Requests', rate(client.requestsRate)],
          ['Records in', rate(client.recordsInRate)],
          [
            'Mean batch',
            batchBytes === null ? '–' : `${bytes(batchBytes)}, ${plural(batchRecords!, 'record')}`,
          ],
          [
            'Last error',
            lastError ? `${lastError.error} in ${lastError.api}, ${duration(lastError.agoMs)} ago` : '–',
          ],
        ]}
      />
      {props.withTopics && (
        <Facts
          facts={[
            ['Writes', <Topics topics={client.writes} />],
            ['Reads', <Topics topics={client.reads} />],
          ]}
        />
      )}
    </Dialog>
  )
}

function Topics({ topics }: { topics: readonly string[] }) {
  return (
    <>
      {topics.slice(0, SHOWN_TOPICS).map((topic) => (
        <div key={topic}>
          <a href={href(['topics', topic])}>{topic}</a>
        </div>
      ))}
      {topics.length === 0
        ? '–'
        : topics.length > SHOWN_TOPICS && `and ${count(topics.length - SHOWN_TOPICS)} more`}
    </>
  )
}
