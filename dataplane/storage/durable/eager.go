package durable

import "os"

// eagerBytes is the size of the chunks in which an EagerWriter starts writeback.
const eagerBytes = 8 << 20

// EagerWriter writes a new file sequentially, and starts the writeback of earlier bytes while later ones are still
// being written. The file is durable only after its Sync, which then has little left to do.
type EagerWriter struct {
	file             *os.File
	written, started int64 // bytes written, and bytes whose writeback has started
}

// NewEagerWriter returns an EagerWriter for an empty file.
func NewEagerWriter(f *os.File) *EagerWriter { return &EagerWriter{file: f} }

// Write implements io.Writer.
func (w *EagerWriter) Write(p []byte) (int, error) {
	n, err := w.file.Write(p)
	w.written += int64(n)
	if w.written-w.started >= eagerBytes {
		startWriteback(w.file, w.started, eagerBytes)
		w.started += eagerBytes
	}
	return n, err
}
