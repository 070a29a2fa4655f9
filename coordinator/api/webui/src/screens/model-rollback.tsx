import { path, write } from '../lib/api'
import { useLive } from '../lib/live'
import type { Deployment, Model } from '../lib/types'
import { Ask } from '../ui/ask'

// RollBack cancels a model's canary, or else returns its previous version to production.
export function RollBack({ model: m }: { model: Model }) {
  const deployments = useLive<Deployment[]>('/v1/deployments').value
  const d = deployments?.find((d) => d.model === m.name)
  const plan = deployments && planRollback(m, d)
  if (!plan) return null
  return (
    <Ask
      key={plan.title} // closes the dialog after somebody else's rollback, so that it does not go further back
      label="Roll back"
      bad
      title={plan.title}
      text={plan.text}
      fields={[{ name: 'reason', label: 'Reason' }]}
      run={({ reason }) => write(plan.path, { ...plan.request, reason })}
    />
  )
}

interface Plan {
  title: string
  text: string
  path: string
  request: object // fails or changes nothing if somebody else has rolled back first
}

// planRollback returns undefined if there is nothing to roll back.
export function planRollback(m: Model, d: Deployment | undefined): Plan | undefined {
  if (d?.routes?.some((r) => r.version === d.next)) {
    return {
      title: `Cancel the canary of ${m.name}@${d.next}?`,
      text: `Version ${d.rollback_to} will serve all students again.`,
      path: path('deployments', m.name, 'rollback'),
      request: { check_index: d.modify_index },
    }
  }
  if (!m.previous) return undefined
  return {
    title: `Roll back production to ${m.name}@${m.previous}?`,
    text: `Version ${m.production} will be removed from production, and any rollout is cancelled. If it is the serving version, all traffic moves to version ${m.previous}. Gates are not checked again.`,
    path: path('models', m.name, 'rollback'),
    request: { version: m.previous },
  }
}
