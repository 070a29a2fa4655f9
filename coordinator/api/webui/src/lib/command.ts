// Commands for a terminal, which hints show.

// quoteShell returns a text that a shell takes as one word, whatever is in it.
export function quoteShell(text: string): string {
  return `'${text.replaceAll("'", "'\\''")}'`
}

// attemptCommand returns a command that sends an answer of a student to a model; empty: the default model.
export function attemptCommand(student: string, model = ''): string {
  const query = model && `?${new URLSearchParams({ model })}`
  const url = `${location.origin}/v1/students/${encodeURIComponent(student)}/attempts${query}`
  const body = JSON.stringify({ id: `${student}-1`, skill: '1', correct: true })
  return `curl ${quoteShell(url)} -H 'Content-Type: application/json' -d ${quoteShell(body)}`
}
