import { path, write } from '../lib/api'
import { useOnce } from '../lib/live'
import type { Deployment, Model, ModelView } from '../lib/types'
import { Ask } from '../ui/ask'

// nextShare returns the percentage of students that the new version gets in the next canary step.
export function nextShare(d: Deployment): number {
  const now = d.routes?.find((r) => r.version === d.next)?.percent ?? 0
  return d.spec.canary.find((step) => step > now) ?? 100
}

// routesTo returns routes that give the new version `percent` of the traffic. The rest goes to the other
// version that currently has the most traffic.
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

// defaultRequest returns the request that makes a deployed model the default. The request starts no rollout,
// because it names a version that is already deployed. It fails if the deployment has changed since it was
// read.
export function defaultRequest(d: Deployment): object {
  return { version: d.next || d.routes?.[0]?.version, default: true, check_index: d.modify_index }
}

// rollbackOf returns the request that restores a model's previous production version, and a text that
// describes the effect on traffic. If replicas of that version still run, one write moves both production and
// traffic.
export function rollbackOf(m: Model, deployments: Deployment[]) {
  const d = deployments.find((d) => d.model === m.name && d.status !== 'ended')
  if (d && !d.next && d.previous === m.previous) {
    return {
      path: path('deployments', m.name, 'rollback'),
      body: { check_index: d.modify_index },
      traffic: `Version ${m.previous} will serve all students again.`,
    }
  }
  return { path: path('models', m.name, 'rollback'), body: {}, traffic: d ? describeTraffic(m, d) : '' }
}

// describeTraffic says how a rollback in the registry affects a deployment.
function describeTraffic(m: Model, d: Deployment): string {
  if (d.next === m.production) {
    const base = d.routes?.find((r) => r.version !== d.next)
    const serving = base ? `version ${base.version} will serve all students` : 'no version will be serving'
    return `The rollout of version ${d.next} will be cancelled, and ${serving}.`
  }
  const stays = d.routes?.some((r) => r.version !== m.previous && r.percent > 0)
  return stays ? 'Traffic does not change. You can move it on the Serving page.' : ''
}

// DeployActions shows the actions that are available in a deployment's current state.
export function DeployActions({ deployment: d, versions }: { deployment: Deployment; versions: number }) {
  const share = nextShare(d)
  const send = (verb: string, body: object) => write(path('deployments', d.model, verb), body)
  return (
    <span class="actions">
      {d.default === false && (
        <Ask
          label="Make default"
          of={d.model}
          title={`Make ${d.model} the default model?`}
          text="The default model serves requests that do not name a model. The change takes effect once this model has traffic, and also applies to its later versions."
          run={() => send('start', defaultRequest(d))}
        />
      )}
      {d.next ? (
        <>
          {share < 100 && (d.routes ?? []).length > 0 && (
            <Ask
              label={`Route ${share} % to @${d.next}`}
              of={`of ${d.model}`}
              title={`Route ${share} % of students to ${d.model}@${d.next}?`}
              text="The rollout will no longer advance automatically. You must move the remaining traffic manually."
              run={() => send('traffic', { routes: routesTo(d, share) })}
            />
          )}
          <Ask
            label="Move all traffic"
            of={`of ${d.model}`}
            title={`Route all students to ${d.model}@${d.next}?`}
            text="If its gates pass, this version receives all traffic and is promoted to production."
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
          title={`Roll back ${d.model}?`}
          text={
            d.previous && !d.next
              ? `Version ${d.previous} will serve all students again.`
              : 'The previous version will serve all students again.'
          }
          fields={[{ name: 'reason', label: 'Reason' }]}
          run={({ reason }) => send('rollback', { reason })}
        />
      ) : null}
    </span>
  )
}

// Deploy lets the user choose a version and deploys it with the current deployment's settings.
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
      title={`Deploy a version of ${model}`}
      text="The replicas start first. The version receives traffic only if it passes its gates. It is rolled back automatically if its error rate or latency is too high, or if the previous version predicts the same answers better."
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
                label: 'Strategy',
                value: d.spec.strategy,
                choices: [
                  ['blue-green', 'Blue-green: all traffic as soon as the version is ready'],
                  ['canary', `Canary: ${steps}, then all traffic`],
                ] as [string, string][],
              },
            ]
          : []),
      ]}
      run={start}
    />
  )
}
