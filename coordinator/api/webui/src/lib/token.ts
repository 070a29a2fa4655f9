// The token of the person who uses the page. It stays in this tab of the browser and ends with it.

const key = 'cohort.token'
const changed = new EventTarget()

export function bearer(): Record<string, string> {
  const token = sessionStorage.getItem(key)
  return token ? { Authorization: `Bearer ${token}` } : {}
}

export function keepToken(token: string): void {
  refused = ''
  sessionStorage.setItem(key, token)
  changed.dispatchEvent(new Event('change'))
}

let refused = ''

// forgetToken logs out. why says, for the person, what was wrong with the token.
export function forgetToken(why = ''): void {
  if (!hasToken()) return
  refused = why
  sessionStorage.removeItem(key)
  changed.dispatchEvent(new Event('change'))
}

// refuse keeps why a login did not work.
export function refuse(why: string): void {
  refused = why
}

// whyRefused returns what was wrong with the last token or login, if anything.
export function whyRefused(): string {
  return refused
}

export function hasToken(): boolean {
  return sessionStorage.getItem(key) !== null
}

// onToken calls back when the token changes, until the function that it returns is called.
export function onToken(f: () => void): () => void {
  changed.addEventListener('change', f)
  return () => changed.removeEventListener('change', f)
}
