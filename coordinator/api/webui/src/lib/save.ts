// save lets the browser keep data as a file.
export function save(name: string, data: Blob): void {
  const a = document.createElement('a')
  a.href = URL.createObjectURL(data)
  a.download = name
  a.click()
  URL.revokeObjectURL(a.href)
}
