import { useEffect, useRef, useState } from 'preact/hooks'
import { baseName, modelRoot, parentOf, runRoot } from '../lib/artifacts'
import { count, fileSize } from '../lib/format'
import { useOnce, usePolled } from '../lib/live'
import { type Artifact, byName, callPath } from '../lib/mlflow'
import { link } from '../lib/route'
import { Name } from '../ui/clamp'
import { Loaded } from '../ui/hint'
import { FilePreview } from './run-preview'

// Place is the artifact browser's location in the URL. Without a model, the paths refer to the run's
// artifacts.
export interface Place {
  model?: string
  folder?: string
  file?: string
}

// placeLink returns the URL of a run's screen with the artifact browser at another place.
export function placeLink(run: string, query: URLSearchParams, place: Place): string {
  const kept = [...query].filter(([name]) => !['model', 'folder', 'file'].includes(name))
  return link(['runs', run], [...kept, ...Object.entries(place).filter(([, value]) => value)])
}

// Artifacts lists the directory that the URL names, beside a preview of the selected file.
export function Artifacts({ run, query }: { run: string; query: URLSearchParams }) {
  const model = query.get('model') ?? ''
  const file = query.get('file') ?? ''
  const folder = file ? parentOf(file) : (query.get('folder') ?? '')
  const root = model ? modelRoot(model) : runRoot(run)
  const list = usePolled<{ files: Artifact[] }>(root.list(folder))
  const modelName = useOnce<{ model: { info: { name: string } } }>(
    model ? callPath(`logged-models/${encodeURIComponent(model)}`) : undefined,
  ).value?.model.info.name
  const heading = useFocusOnMove(root.list(folder))
  const to = (place: Place) => placeLink(run, query, { model, ...place })
  return (
    <section aria-label="Artifacts">
      <div class="title">
        <h2 ref={heading} tabIndex={-1}>
          {model ? `Files of the model ${modelName ?? model}` : 'Artifacts'}
          {folder && ` in ${folder}`}
        </h2>
        {folder && <a href={to({ folder: parentOf(folder) })}>Parent directory</a>}
        {model && <a href={to({ model: '' })}>Artifacts of the run</a>}
      </div>
      <Loaded live={list}>
        {({ files }) => {
          const selected = files.find((f) => f.path === file && !f.is_dir)
          if (files.length === 0 && !file) return <p class="dim">None</p>
          return (
            <div class="artifacts">
              <Files key={root.list(folder)} files={files} selected={file} to={to} />
              {selected ? (
                <FilePreview key={root.file(file)} url={root.file(file)} file={selected} />
              ) : (
                <p class="dim">
                  {file ? `The file ${file} does not exist.` : 'Select a file to preview or download it.'}
                </p>
              )}
            </div>
          )
        }}
      </Loaded>
    </section>
  )
}

// useFocusOnMove focuses an element when another directory is opened, because the link that had the focus is gone.
function useFocusOnMove(directory: string) {
  const target = useRef<HTMLHeadingElement>(null)
  const last = useRef(directory)
  useEffect(() => {
    if (last.current !== directory) target.current?.focus()
    last.current = directory
  }, [directory])
  return target
}

const filesPerPage = 500

function Files({ files, selected, to }: { files: Artifact[]; selected: string; to: (p: Place) => string }) {
  const [shown, setShown] = useState(filesPerPage)
  const sorted = files.toSorted((a, b) => Number(b.is_dir) - Number(a.is_dir) || byName(a.path, b.path))
  return (
    <ul class="files">
      {sorted.slice(0, shown).map((f) => (
        <li key={f.path}>
          <a
            href={to(f.is_dir ? { folder: f.path } : { file: f.path })}
            aria-current={f.path === selected ? 'true' : undefined}
          >
            <Name of={baseName(f.path) + (f.is_dir ? '/' : '')} />
          </a>
          {f.file_size !== undefined && <small class="dim">{fileSize(f.file_size)}</small>}
        </li>
      ))}
      {files.length > shown && (
        <li>
          <button type="button" class="quiet" onClick={() => setShown(shown + filesPerPage)}>
            Show more ({count(files.length - shown)} left)
          </button>
        </li>
      )}
    </ul>
  )
}
