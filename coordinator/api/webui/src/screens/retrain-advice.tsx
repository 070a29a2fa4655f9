import { path } from '../lib/api'
import { useOnce } from '../lib/live'

// RetrainAdvice says why a version should be retrained. It shows nothing if there is no such need.
export function RetrainAdvice({ model, version }: { model: string; version: number }) {
  const advice = useOnce<{ retrain?: string }>(path('models', model, 'versions', version, 'advice')).value
  return advice?.retrain ? <p class="note wait">{advice.retrain}</p> : null
}
