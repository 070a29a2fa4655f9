import { path } from '../lib/api'
import { moment } from '../lib/format'
import { useOnce } from '../lib/live'
import { link } from '../lib/route'
import type { VersionView } from '../lib/types'

// Histories says up to when a version's students' answers have been read, and why newer data is waiting.
export function Histories({ of: h }: { of: VersionView['histories'] }) {
  if (!h) return null
  return (
    <>
      {h.job && h.read_until_ms ? (
        <p>
          Students' histories have the answers that <a href={link(['jobs', h.job])}>{h.job}</a> read up to{' '}
          {moment(h.read_until_ms)}, and all recorded attempts.
        </p>
      ) : (
        <p>Students' histories have only the recorded attempts.</p>
      )}
      <WaitingData of={h} />
    </>
  )
}

function WaitingData({ of: h }: { of: VersionView['histories'] }) {
  return h?.waiting ? <p class="note wait">Newer data is not served, because {h.waiting}.</p> : null
}

// ServedHistories warns if a serving version's newer data is waiting. It does not follow changes, because a screen may
// have more models than the browser has connections.
export function ServedHistories({ model, version }: { model: string; version: number }) {
  const loaded = useOnce<VersionView>(path('models', model, 'versions', version))
  return <WaitingData of={loaded.value?.histories} />
}
