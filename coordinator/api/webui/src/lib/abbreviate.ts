// Abbreviations that keep the parts in which a name differs from its peers.

const maxIdLength = 20
const idStartLength = 8
const idPartLength = 4

// maxHeaderLength is the number of characters that fit into two lines of a grid's header.
export const maxHeaderLength = 24

// findDifferences returns the positions at which a name first differs from each of its peers.
function findDifferences(parts: string[], peers: string[][]): number[] {
  const positions = peers.map((peer) => parts.findIndex((part, k) => part !== peer[k]))
  return [...new Set(positions)].filter((k) => k >= 0)
}

// elideParts replaces each run of parts that are not kept with an ellipsis.
function elideParts(parts: string[], isKept: (position: number) => boolean): string {
  return parts
    .map((part, k) => (isKept(k) ? part : '…'))
    .join('')
    .replace(/…+/g, '…')
}

// abbreviateIds returns a function that shortens any of the IDs to its start, its end and its distinctive parts.
export function abbreviateIds(ids: string[]): (id: string) => string {
  const peers = ids.map((id) => [...id])
  return (id) => {
    const letters = [...id]
    if (letters.length <= maxIdLength) return id
    const differences = findDifferences(letters, peers).filter((k) => k >= idStartLength)
    const starts = [...differences, letters.length - idPartLength]
    return elideParts(
      letters,
      (k) => k < idStartLength || starts.some((start) => k >= start && k < start + idPartLength),
    )
  }
}

function splitWords(name: string): string[] {
  return name.split(/(?<=[\s_.:/-])/)
}

// abbreviateHeader omits the words that a long header shares with its peers, which would otherwise fill both lines.
export function abbreviateHeader(name: string, peers: string[]): string {
  const words = splitWords(name)
  const differences = findDifferences(words, peers.map(splitWords))
  const last = Math.max(0, ...differences)
  const differsEarly = words.slice(0, last + 1).join('').length <= maxHeaderLength
  if (differsEarly) return name
  return elideParts(words, (k) => k === 0 || k >= last || differences.includes(k))
}

// distinctPartOf returns the words that tell a name from its peers, unless its beginning already does.
export function distinctPartOf(name: string, peers: string[]): string | undefined {
  const abbreviated = abbreviateHeader(name, peers)
  if (abbreviated === name) return undefined
  const letters = [...abbreviated.slice(abbreviated.lastIndexOf('…'))]
  return elideParts(letters, (k) => k < maxHeaderLength)
}
