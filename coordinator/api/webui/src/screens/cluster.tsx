import { path, write } from '../lib/api'
import { memory } from '../lib/format'
import { type Live, useLive } from '../lib/live'
import { link } from '../lib/route'
import { useMay } from '../lib/session'
import type { Coordinator, Node } from '../lib/types'
import { Ask } from '../ui/ask'
import { Bar } from '../ui/bar'
import { Detail, Name } from '../ui/clamp'
import { Hint, Loaded } from '../ui/hint'
import { State } from '../ui/state'
import { Table } from '../ui/table'
import { Coordinators, Outage } from './cluster-coordinators'
import { GPUs } from './cluster-gpus'
import { Rounds } from './rounds'

export function Cluster() {
  const nodes = useLive<Node[]>('/v1/nodes')
  const coordinators = useLive<Coordinator[]>('/v1/coordinators')
  return (
    <>
      <h1>Cluster</h1>
      <Outage of={coordinators.value} />
      <Workers nodes={nodes} />
      <GPUs nodes={nodes.value ?? []} />
      <Rounds />
      <Coordinators all={coordinators} />
    </>
  )
}

function Workers({ nodes }: { nodes: Live<Node[]> }) {
  const operator = useMay('operator')
  return (
    <section>
      <h2>Workers</h2>
      <Loaded live={nodes}>
        {(all) =>
          all.length === 0 ? (
            <Hint
              title="No workers have joined, so jobs cannot run"
              command="cohort operator join-token --role worker"
            />
          ) : (
            <Table
              caption="Workers, with allocated resources and machine usage"
              cards
              id={(n) => n.id}
              rows={all}
              columns={[
                { head: 'State', cell: (n) => <State of={nodes.lost ? 'unknown' : stateOf(n)} /> },
                {
                  head: 'Worker',
                  main: true,
                  cell: (n) => (
                    <>
                      <Name of={n.id} />
                      {n.pool && <Detail>pool {n.pool}</Detail>}
                      <Detail>{n.reason || <Tasks of={n} />}</Detail>
                    </>
                  ),
                },
                { head: 'CPU cores', cell: (n) => <Cores of={n} /> },
                { head: 'Memory', cell: (n) => <Memory of={n} /> },
                { head: 'GPUs', wide: true, cell: (n) => n.gpus?.length || '–' },
                { head: 'Kernels', wide: true, cell: (n) => n.kernels },
                ...(operator ? [{ head: 'Actions', cell: (n: Node) => <Drain node={n} all={all} /> }] : []),
              ]}
            />
          )
        }
      </Loaded>
      {nodes.value?.map((n) => (
        <Suspension key={n.id} of={n} />
      ))}
    </section>
  )
}

function stateOf(n: Node): string {
  if (n.status === 'down') return n.status
  if (!n.alive) return 'unresponsive'
  return n.status === 'ready' && n.health?.suspension ? 'suspended' : n.status
}

// Suspension says why a worker is suspended. The reason is too long for a cell of the table.
function Suspension({ of: n }: { of: Node }) {
  const s = n.health?.suspension
  if (!s || n.status === 'down') return null
  return (
    <p>
      Worker {n.id} is suspended{s.evidence === 'proof' && ' until it is restarted'}: {s.reason}.
    </p>
  )
}

// Tasks names the jobs whose tasks a worker runs.
function Tasks({ of: n }: { of: Node }) {
  const jobs = [...new Set(n.tasks.map((task) => task.split('/')[0] ?? ''))]
  if (jobs.length === 0) return <>no tasks</>
  return (
    <>
      {jobs.slice(0, mostNamed).map((id, k) => (
        <>
          {k > 0 && ', '}
          <a href={link(['jobs', id])}>{id}</a>
        </>
      ))}
      {jobs.length > mostNamed && ` and ${jobs.length - mostNamed} more`}
    </>
  )
}

const mostNamed = 3

// Cores shows two bars: the cores allocated to tasks, and the cores that all processes on the machine use.
function Cores({ of: n }: { of: Node }) {
  const m = n.machine
  return (
    <span class="bars">
      <Share used={n.used.cores} all={n.resources.cores} text={String} what="allocated" />
      {m && <Share used={m.cores} all={m.all_cores} text={(c) => String(Number(c.toFixed(1)))} what="busy" />}
    </span>
  )
}

function Memory({ of: n }: { of: Node }) {
  const m = n.machine
  return (
    <span class="bars">
      <Share used={n.used.memory_mb} all={n.resources.memory_mb} text={memory} what="allocated" />
      {m && (
        <Share
          used={m.memory_bytes / bytesInMB}
          all={m.all_memory_bytes / bytesInMB}
          text={(mb) => memory(Math.round(mb))}
          what="in use"
        />
      )}
    </span>
  )
}

const bytesInMB = 1 << 20

interface ShareProps {
  used: number
  all: number
  text: (n: number) => string
  what: 'allocated' | 'busy' | 'in use'
}

function Share({ used, all, text, what }: ShareProps) {
  const tone = what === 'allocated' ? 'busy' : 'good'
  return <Bar share={all > 0 ? used / all : 0} label={`${text(used)} of ${text(all)} ${what}`} tone={tone} />
}

function Drain({ node: n, all }: { node: Node; all: Node[] }) {
  if (n.status === 'down') return null
  if (n.status === 'draining') {
    return (
      <Ask
        label="Undrain"
        of={n.id}
        title={`Let ${n.id} run tasks again?`}
        run={() => write(path('nodes', n.id, 'undrain'))}
      />
    )
  }
  const effect = all.some((other) => other !== n && other.pool === n.pool && stateOf(other) === 'ready')
    ? 'The worker gets no new tasks. Training and replicas move to other workers without losing progress.'
    : 'No other worker can take over. Training pauses, new tasks wait, and replicas keep serving here.'
  return (
    <Ask
      label="Drain"
      of={n.id}
      title={`Drain ${n.id}?`}
      text={`${effect} Other stages run to their end. A restart of the worker ends the drain.`}
      run={() => write(path('nodes', n.id, 'drain'))}
    />
  )
}
