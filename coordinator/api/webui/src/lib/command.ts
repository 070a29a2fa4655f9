// Shell commands that the hints display.

import { hasToken } from './token'

// quoteShell quotes any text as a single shell word.
export function quoteShell(text: string): string {
  return `'${text.replaceAll("'", "'\\''")}'`
}

// attemptCommand returns a curl command that sends a student's answer. An empty model means the default
// model.
export function attemptCommand(student: string, model = ''): string {
  const query = model && `?${new URLSearchParams({ model })}`
  const url = `${location.origin}/v1/students/${encodeURIComponent(student)}/attempts${query}`
  const body = JSON.stringify({ id: `${student}-1`, skill: '1', correct: true })
  return `curl ${quoteShell(url)}${loginOption()} -H 'Content-Type: application/json' -d ${quoteShell(body)}`
}

// predictionCommand returns a curl command that reads a new student's predictions, and records nothing. Unlike
// /invocations, it needs no skill names and also works with the starter model.
export function predictionCommand(model: string): string {
  const url = `${location.origin}/v1/students/new-student?${new URLSearchParams({ model })}`
  return `curl ${quoteShell(url)}${loginOption()}`
}

function loginOption(): string {
  return hasToken() ? ' -H "Authorization: Bearer $COHORT_TOKEN"' : ''
}
