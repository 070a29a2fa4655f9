// Each state is shown with text, a colour and a symbol, so that colour-blind users can tell states apart.

const looks: Record<string, [tone: string, sign: string]> = {
  pending: ['wait', '○'],
  scheduled: ['wait', '○'],
  waiting: ['wait', '○'],
  starting: ['wait', '○'],
  warned: ['wait', '!'],
  draining: ['wait', '◐'],
  running: ['busy', '◐'],
  training: ['busy', '◐'],
  shifting: ['busy', '◐'],
  staging: ['busy', '◐'],
  acknowledged: ['busy', '◐'],
  done: ['good', '✓'],
  finished: ['good', '✓'],
  live: ['good', '✓'],
  ready: ['good', '✓'],
  production: ['good', '✓'],
  passed: ['good', '✓'],
  failed: ['bad', '✕'],
  firing: ['bad', '!'],
  suspended: ['bad', '!'],
  stalled: ['bad', '!'],
  'no quorum': ['bad', '!'],
  down: ['bad', '✕'],
  lost: ['bad', '✕'],
  missed: ['bad', '✕'],
  stuck: ['bad', '!'],
  'in progress': ['busy', '○'],
  'due for review': ['wait', '↻'],
  released: ['wait', '↩'],
  retry: ['still', '↩'],
  'rolled back': ['bad', '↩'],
}

// look returns a state's colour class and symbol.
export function look(state: string): [tone: string, sign: string] {
  return looks[state] ?? ['still', '■']
}

export function State({ of, text }: { of: string; text?: string }) {
  const [tone, sign] = look(of)
  return (
    <span class={`state ${tone}`}>
      <span aria-hidden="true">{sign}</span> {text ?? of}
    </span>
  )
}
