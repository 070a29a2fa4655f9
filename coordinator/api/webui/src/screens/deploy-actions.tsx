import { path, write } from '../lib/api'
import { useOnce } from '../lib/live'
import type { Deployment, Model, ModelView } from '../lib/types'
import { Ask } from '../ui/ask'

// nextShare returns the share of the students that a new version gets after its present one.
export function nextShare(d: Deployment): number {
  const now = d.routes?.find((r) => r.version === d.next)?.percent ?? 0
  return d.spec.canary.find((step) => step > now) ?? 100
}

// routesTo returns a division of the traffic in which the new version has a share, and the version that has
// most of it now gets the rest.
export function routesTo(d: Deployment, percent: number): Deployment['routes'] {
  const others = (d.routes ?? []).filter((r) => r.version !== d.next)
  const most = others.reduce(
    (a, b) => (b.percent > a.percent ? b : a),
    others[0] ?? { version: 0, percent: 0 },
  )
  return [
    { version: d.next ?? 0, percent },
    { version: most.version, percent: 100 - percent },
  ]
}

// defaultRequest returns the request that makes a deployed model the default. It starts nothing, since it names
// a version that is deployed, and is refused if the deployment has changed.
export function defaultRequest(d: Deployment): object {
  return { version: d.next || d.routes?.[0]?.version, default: true, check_index: d.modify_index }
}

// rollbackOf returns the request that puts a model's version before back into production, and what becomes of the
// traffic: both move in one write where replicas of that version still run.
export function rollbackOf(m: Model, deployments: Deployment[]) {
  const d = deployments.find((d) => d.model === m.name && d.status !== 'ended')
  if (d && !d.next && d.previous === m.previous) {
    return {
      path: path('deployments', m.name, 'rollback'),
      body: { check_index: d.modify_index },
      traffic: `Version ${m.previous} answers all students again.`,
    }
  }
  const stays = d?.routes?.some((r) => r.version !== m.previous && r.percent > 0)
  return {
    path: path('models', m.name, 'rollback'),
    body: {},
    traffic: stays ? 'Traffic stays as it is: it moves on the screen Serving.' : '',
  }
}

// DeployActions are what may be done with a deployment as it stands.
export function DeployActions({ deployment: d, versions }: { deployment: Deployment; versions: number }) {
  const share = nextShare(d)
  const send = (verb: string, body: object) => write(path('deployments', d.model, verb), body)
  return (
    <span class="actions">
      {d.default === false && (
        <Ask
          label="Make default"
          of={d.model}
          title={`Let ${d.model} answer requests that name no model?`}
          text="It does so once it has traffic, and under its later versions, too."
          run={() => send('start', defaultRequest(d))}
        />
      )}
      {d.next ? (
        <>
          {share < 100 && (d.routes ?? []).length > 0 && (
            <Ask
              label={`Give @${d.next} ${share} %`}
              of={`of the students of ${d.model}`}
              title={`Let ${d.model}@${d.next} answer ${share} % of the students?`}
              text="From then on its traffic moves only when somebody moves it."
              run={() => send('traffic', { routes: routesTo(d, share) })}
            />
          )}
          <Ask
            label="Move all traffic"
            of={`of ${d.model}`}
            title={`Let ${d.model}@${d.next} answer all students?`}
            text="It goes into production with the traffic, if its gates pass."
            run={() => send('promote', {})}
          />
        </>
      ) : (
        <Deploy key={versions} model={d.model} deployment={d} />
      )}
      {d.next || d.previous ? (
        <Ask
          label="Roll back"
          of={d.model}
          bad
          title={`Roll ${d.model} back?`}
          text={
            d.previous && !d.next
              ? `Version ${d.previous} answers all students again.`
              : 'The version before answers all students again.'
          }
          fields={[{ name: 'reason', label: 'Reason' }]}
          run={({ reason }) => send('rollback', { reason })}
        />
      ) : null}
    </span>
  )
}

// Deploy starts replicas of a version that a person chooses, with the settings of the deployment so far.
export function Deploy({ model, deployment: d }: { model: string; deployment?: Deployment }) {
  const view = useOnce<ModelView>(path('models', model)).value
  const serving = new Set(d?.routes?.map((r) => r.version))
  const versions = (view?.list ?? []).filter((v) => !v.external && !serving.has(v.version)).toReversed()
  if (versions.length === 0) return null
  const start = ({ version, strategy }: Record<string, string>) =>
    write(path('deployments', model, 'start'), {
      version: Number(version),
      auto: true,
      ...(d && { spec: { ...d.spec, strategy } }),
    })
  const steps = d?.spec.canary.map((s) => `${s} %`).join(', ')
  return (
    <Ask
      label="Deploy a version"
      of={`of ${model}`}
      title={`Which version of ${model} is to answer?`}
      text="Its replicas start first. It takes students only if it passes its gates, and goes back by itself where errors, latency or calibration get bad."
      fields={[
        {
          name: 'version',
          label: 'Version',
          choices: versions.map((v) => [
            String(v.version),
            `${v.version}, ${v.stage}${v.auc ? `, AUC ${v.auc.toFixed(4)}` : ''}`,
          ]),
        },
        ...(d
          ? [
              {
                name: 'strategy',
                label: 'Students',
                value: d.spec.strategy,
                choices: [
                  ['blue-green', 'All at once, as soon as it is ready'],
                  ['canary', `Step by step: ${steps}, then all`],
                ] as [string, string][],
              },
            ]
          : []),
      ]}
      run={start}
    />
  )
}
