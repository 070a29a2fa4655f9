// Shell commands that the hints display.

import { hasToken } from './token'

// quoteShell quotes any text as a single shell word.
export function quoteShell(text: string): string {
  return `'${text.replaceAll("'", "'\\''")}'`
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
