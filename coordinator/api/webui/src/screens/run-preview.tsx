import { useEffect, useRef, useState } from 'preact/hooks'
import { ApiError } from '../lib/api'
import { baseName, readPreview, saveArtifact } from '../lib/artifacts'
import { fileSize, plural } from '../lib/format'
import type { Live } from '../lib/live'
import type { Artifact } from '../lib/mlflow'
import { extensionOf, maxTextBytes, type Preview } from '../lib/preview'
import { Act } from '../ui/act'
import { Loaded } from '../ui/hint'
import { Scroll } from '../ui/scroll'

// FilePreview shows an artifact and offers it for download. It reads the file again only if its content changes, because
// the audit log records every read.
export function FilePreview({ url, file }: { url: string; file: Artifact }) {
  const [preview, setPreview] = useState<Live<Preview>>({})
  const [saving, setSaving] = useState(false)
  const box = useRef<HTMLDivElement>(null)
  const name = baseName(file.path)
  useEffect(() => {
    const end = new AbortController()
    readPreview(url, file.path, file.file_size, end.signal).then(
      (value) => end.signal.aborted || setPreview({ value }),
      (err) => end.signal.aborted || setPreview({ error: new ApiError('internal', err.message) }),
    )
    return () => end.abort()
  }, [url, file.revision])
  const loaded = preview.value !== undefined
  useEffect(() => {
    box.current?.scrollIntoView({ block: 'nearest' })
  }, [loaded])
  const download = async () => {
    if (saving) return
    setSaving(true)
    await saveArtifact(url, file.path).finally(() => setSaving(false))
  }
  return (
    <div class="preview" ref={box}>
      <div class="title">
        <h3>{name}</h3>
        <span class="actions">
          <Act run={download}>{saving ? 'Downloading…' : 'Download'}</Act>
        </span>
      </div>
      <Loaded live={preview}>{(p) => <Content name={name} preview={p} />}</Loaded>
    </div>
  )
}

function Content({ name, preview: p }: { name: string; preview: Preview }) {
  switch (p.kind) {
    case 'none':
      return <p class="dim">{p.reason} Download the file to open it.</p>
    case 'image':
      return <Picture key={p.url} name={name} url={p.url} />
    case 'table':
      return (
        <>
          <Cells name={name} columns={p.columns} rows={p.rows} />
          <p class="dim">
            {p.truncated && 'The preview is limited to '}
            {plural(p.rows.length, 'row')} and {plural(p.columns.length, 'column')}.
            {p.truncated && ' Download the file to see the rest.'}
          </p>
        </>
      )
    case 'text':
      if (!p.text) return <p class="dim">The file is empty.</p>
      return (
        <>
          {/^x?html?$/.test(extensionOf(name)) && (
            <p class="dim">HTML is shown as source code, so that its scripts cannot run.</p>
          )}
          <Scroll label={`Content of ${name}`} tall>
            <pre>{p.text}</pre>
          </Scroll>
          {p.truncated && (
            <p class="dim">
              The preview is limited to the first {fileSize(maxTextBytes)}. Download the file to see the rest.
            </p>
          )}
        </>
      )
  }
}

function Picture({ name, url }: { name: string; url: string }) {
  const [broken, setBroken] = useState(false)
  if (broken) return <p class="dim">The browser cannot decode this image.</p>
  return <img src={url} alt={name} onError={() => setBroken(true)} />
}

// Cells is not a Table, because the names of uploaded columns may be empty or repeated.
function Cells({ name, columns, rows }: { name: string; columns: string[]; rows: string[][] }) {
  return (
    <Scroll label={`Content of ${name}`} tall>
      <table aria-label={name}>
        <thead>
          <tr>
            {columns.map((head, k) => (
              <th key={k} scope="col">
                {head.trim() || <span class="unseen">Column {k + 1}</span>}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((row, r) => (
            <tr key={r}>
              {row.map((cell, k) => (
                <td key={k}>
                  <div>{cell}</div>
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </Scroll>
  )
}
