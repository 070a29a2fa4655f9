import { path, read, write } from '../lib/api'
import type { Deployment, Model } from '../lib/types'
import { Ask } from '../ui/ask'

// RollBack returns a model's previous version to production. The coordinator decides whether traffic moves.
export function RollBack({ model: m }: { model: Model }) {
  return (
    <Ask
      key={m.previous} // closes the dialog after somebody else's rollback, so that it does not go further back
      label="Roll back"
      bad
      title={`Roll back production to ${m.name}@${m.previous}?`}
      text={`Version ${m.production} will be removed from production. If it is the serving version, all traffic moves to version ${m.previous}, and any rollout is cancelled. Gates are not checked again.`}
      fields={[{ name: 'reason', label: 'Reason' }]}
      run={({ reason }) => rollBackModel(m, reason)}
    />
  )
}

// rollBackModel rolls a model back to the version that the dialog names.
export async function rollBackModel(m: Model, reason: string | undefined) {
  const request = { version: m.previous, reason }
  await write(path('models', m.name, 'rollback'), request)

  // During a rolling upgrade, a leader of release 1.30 changes only the registry.
  const deployments = await read<Deployment[]>('/v1/deployments')
  const d = deployments.value.find((d) => d.model === m.name)
  if (!d || d.returning || !d.routes?.some((r) => r.version === m.production)) return
  const rollback = path('deployments', m.name, 'rollback')
  if (d.next) await write(rollback, { reason, check_index: d.modify_index }) // cancels the rollout
  await write(rollback, request)
}
