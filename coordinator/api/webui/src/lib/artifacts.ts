// Reads the files of a run or a logged model. Their content is untrusted, and must never become a document of this
// origin. A blob: URL has the origin of the page, so no blob gets a type that a browser would render.

import { download, readPrefix } from './api'
import { callPath } from './mlflow'
import {
  binaryFile,
  imageTypeOf,
  isBinary,
  largeImage,
  maxImageBytes,
  maxTextBytes,
  type Preview,
  previewText,
} from './preview'
import { save, saveURL } from './save'
import { hasToken } from './token'

// ArtifactRoot has the API paths of the directories and files of a run or a logged model.
export interface ArtifactRoot {
  list: (directory: string) => string
  file: (path: string) => string
}

export function runRoot(id: string): ArtifactRoot {
  return {
    list: (path) => callPath('artifacts/list', { run_id: id, path }),
    file: (path) => `/get-artifact?${new URLSearchParams({ run_id: id, path })}`,
  }
}

export function modelRoot(id: string): ArtifactRoot {
  const at = `logged-models/${encodeURIComponent(id)}/artifacts`
  return {
    list: (path) => callPath(`${at}/directories`, { artifact_directory_path: path }),
    file: (path) => callPath(`${at}/files`, { artifact_file_path: path }),
  }
}

export function baseName(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1)
}

export function parentOf(path: string): string {
  return path.slice(0, Math.max(0, path.lastIndexOf('/')))
}

// readPreview reads as much of a file as its preview needs. size is undefined for a file that is generated on request.
export async function readPreview(
  url: string,
  path: string,
  size: number | undefined,
  signal: AbortSignal,
): Promise<Preview> {
  if (isBinary(path)) return binaryFile
  const type = imageTypeOf(path)
  if (type && (size ?? 0) > maxImageBytes) return largeImage
  const limit = type ? maxImageBytes : maxTextBytes
  const content = await readPrefix(url, limit + 1, signal) // the extra byte shows whether the file continues
  const truncated = content.size > limit
  if (!type) return previewText(path, new Uint8Array(await content.slice(0, limit).arrayBuffer()), truncated)
  return truncated ? largeImage : { kind: 'image', url: await dataURL(new Blob([content], { type })) }
}

// dataURL returns a data: URL. Its origin is opaque, even if a user opens an SVG image in a new tab.
function dataURL(content: Blob): Promise<string> {
  return new Promise((resolve, reject) => {
    const reader = new FileReader()
    reader.onload = () => resolve(String(reader.result))
    reader.onerror = () => reject(reader.error)
    reader.readAsDataURL(content)
  })
}

// saveArtifact downloads a file. The browser streams it to disk, unless the request needs a token, which a link cannot send.
export async function saveArtifact(url: string, path: string): Promise<void> {
  if (hasToken()) save(baseName(path), await download(url))
  else saveURL(baseName(path), url)
}
