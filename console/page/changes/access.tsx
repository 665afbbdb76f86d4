/** Users, ACLs and quotas. */
import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'

import { shellWord } from '../../../common/runtime/words.ts'
import {
  type Access,
  addUser,
  deleteUser,
  getAccess,
  type Listed,
  setPassword,
  type UserRow,
} from '../../api/access.ts'
import { managedFileAt } from '../../api/changes.ts'
import {
  type Acl,
  ask,
  Badge,
  Button,
  Card,
  type Column,
  Command,
  ConfirmByName,
  count,
  Dialog,
  Empty,
  href,
  Loaded,
  may,
  Notice,
  Page,
  plural,
  route,
  session,
  Table,
  Tabs,
  Text,
  TextField,
  toast,
  useAllows,
  useLoad,
  visible,
} from '../kit/index.ts'
import { type Closing, Opener } from './preview.tsx'
import { QuotaDialog, Quotas } from './quotas.tsx'
import { AddRulesDialog, Rules } from './rules.tsx'

export interface Editing {
  readonly access: Access
  readonly reload: () => void
}

export function AccessView() {
  const load = useLoad(getAccess, {}, 5000)
  const { data, reload } = load
  const allows = useAllows()
  const tab = route.value.path[1] ?? 'users'
  const tabOf = (title: string, list: Listed<unknown> | undefined) => {
    const name = title.toLowerCase()
    return {
      title,
      href: href(['access', name]),
      isCurrent: tab === name,
      count: list?.missing ? undefined : list?.rows.length,
    }
  }
  const add = (label: string, Shown: (props: Closing & Editing) => ComponentChildren, acl?: Acl) => {
    return (
      data && (
        <Opener
          key={label}
          right="access"
          acl={acl}
          kind="primary"
          icon="plus"
          dialog={(onClose) => <Shown access={data} reload={reload} onClose={onClose} />}
        >
          {label}
        </Opener>
      )
    )
  }
  const [action, List, list, noun] =
    tab === 'acls'
      ? [data?.hasAuthorizer && add('Add ACLs', AddRulesDialog), Rules, data?.rules, 'ACLs']
      : tab === 'quotas'
        ? [add('Add a quota', QuotaDialog, 'Cluster alterConfigs'), Quotas, data?.quotas, 'quotas']
        : [add('Add a user', PasswordDialog), Users, data?.users, 'users']
  return (
    <Page title="Access" actions={action}>
      <Tabs
        label="Access"
        tabs={[
          tabOf('Users', data?.users),
          tabOf('ACLs', data?.rules),
          ...(allows('Cluster describeConfigs') ? [tabOf('Quotas', data?.quotas)] : []),
        ]}
      />
      <Loaded load={load}>
        {(access) => (
          <>
            {!access.hasAuthorizer && tab === 'users' && (
              <Notice tone="warning">
                The brokers have no authorizer, so each client may do everything.
                {session.value?.place === 'hosts' &&
                  ` To require authentication and ACLs, run: ${session.value.provision} secure`}
              </Notice>
            )}
            {list?.missing && list.rows.length > 0 && (
              <Notice tone="warning">
                <Text value={list.missing} />
              </Notice>
            )}
            {list?.missing && list.rows.length === 0 ? (
              <Card>
                <Empty
                  icon="lock"
                  title={list.isForbidden ? `You may not see ${noun}` : `The ${noun} could not be loaded`}
                >
                  <Text value={list.missing} />
                </Empty>
              </Card>
            ) : (
              <List access={access} reload={reload} />
            )}
          </>
        )}
      </Loaded>
    </Page>
  )
}

function Users(props: Editing) {
  const [open, setOpen] = useState<{ user: UserRow; Shown: typeof DeleteUserDialog }>()
  const rules = Map.groupBy(props.access.rules.rows, ({ principal }) => principal)
  const buttons = (user: UserRow) =>
    user.keeper !== 'service' && (
      <div class="row">
        {user.mechanisms.length > 0 && (
          <Button
            right="access"
            small
            kind="quiet"
            icon="refresh"
            label={`New password for ${visible(user.name)}`}
            onClick={() => setOpen({ user, Shown: PasswordDialog })}
          />
        )}
        <Button
          right="access"
          small
          kind="quiet"
          icon="trash"
          label={`Delete ${visible(user.name)}`}
          onClick={() => setOpen({ user, Shown: DeleteUserDialog })}
        />
      </div>
    )
  const columns: Column<UserRow>[] = [
    { title: 'User', cell: ({ name }) => <Text value={name} />, sort: ({ name }) => name },
    {
      title: 'Password',
      optional: true,
      cell: ({ mechanisms }) => <span class="muted">{mechanisms.join(', ') || 'none'}</span>,
    },
    {
      title: 'Kept by',
      optional: true,
      width: 150,
      cell: ({ keeper }) =>
        keeper && <Badge>{keeper === 'file' ? managedFileAt(session.value?.place) : 'a service'}</Badge>,
    },
    {
      title: 'ACLs',
      numeric: true,
      width: 70,
      cell: ({ name }) => count(rules.get(`User:${name}`)?.length ?? 0),
    },
    ...(may('access') ? [{ title: '', numeric: true, width: 96, cell: buttons }] : []),
  ]
  return (
    <>
      <Table
        label="users"
        rows={props.access.users.rows}
        columns={columns}
        rowKey={({ name }) => name}
        href={({ name }) => href(['access', 'acls'], { principal: `User:${name}` })}
        filter={({ name }) => name}
        address=""
        empty={
          <Empty icon="shield" title="No users">
            No user has a SCRAM password or an ACL.
          </Empty>
        }
      />
      {open && <open.Shown {...props} user={open.user} onClose={() => setOpen(undefined)} />}
    </>
  )
}

/** Without `user`, it adds one. */
function PasswordDialog({ user, reload, onClose }: Closing & Editing & { user?: UserRow }) {
  const [name, setName] = useState(user?.name ?? '')
  const [password, show] = useState<string>()
  const run = async (): Promise<void> => {
    show((await ask(user ? setPassword : addUser, { user: name })).password)
    reload()
  }
  if (password !== undefined) {
    const login = `org.apache.kafka.common.security.scram.ScramLoginModule required username=${JSON.stringify(name)} password="${password}";`
    return (
      <Dialog
        key="shown"
        title={
          <>
            The password of <Text value={name} />
          </>
        }
        onClose={onClose}
        submit={{ label: 'I have copied it', run: onClose }}
      >
        <Notice tone="warning">
          Copy the password now. Nothing stores it, so you see it only this once.
        </Notice>
        <Command text={password} />
        <p class="muted">For a Java client, or Kafka’s tools:</p>
        <Command text={`sasl.mechanism=SCRAM-SHA-512\nsasl.jaas.config=${login}`} />
      </Dialog>
    )
  }
  return user ? (
    <Dialog
      title={
        <>
          New password for <Text value={name} />
        </>
      }
      onClose={onClose}
      submit={{ label: 'Replace the password', run, danger: true }}
    >
      <p>
        The old password and its delegation tokens stop working at once. Each client of this user needs the
        new one.
      </p>
    </Dialog>
  ) : (
    <Dialog
      title="Add a user"
      onClose={onClose}
      submit={{ label: 'Add the user', run, disabled: name === '' }}
    >
      <TextField
        label="Name"
        mono
        value={name}
        onChange={(text) => setName(text.trim())}
        hint="The console generates a password, and shows it once. ACLs then say what the user may do."
      />
    </Dialog>
  )
}

function DeleteUserDialog({
  user: { name, keeper },
  access,
  reload,
  onClose,
}: Closing & Editing & { user: UserRow }) {
  const title = (
    <>
      Delete <Text value={name} max={80} />
    </>
  )
  if (keeper === 'file')
    return (
      <Dialog title={title} onClose={onClose}>
        <p>
          {managedFileAt(session.value?.place)} has this user. This command removes the user from the file and
          from the cluster:
        </p>
        <Command text={`npm run provision -- remove-user ${shellWord(name)}`} />
      </Dialog>
    )
  const run = async (): Promise<void> => {
    await ask(deleteUser, { user: name })
    onClose()
    toast('Deleted the user.')
    reload()
  }
  const rules = access.rules.rows.filter(({ principal }) => principal === `User:${name}`)
  return (
    <ConfirmByName title={title} name={name} label="Delete user" run={run} onClose={onClose}>
      <p>
        The user loses the password and {plural(rules.length, 'ACL')}, so the user’s clients stop working.
        Topics and groups stay.
      </p>
    </ConfirmByName>
  )
}
