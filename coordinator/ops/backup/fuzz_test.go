package backup_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"testing"

	"github.com/klauspost/compress/zstd"

	"cohort/coordinator/ops/backup"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

// files is an in-memory Reader that maps file names to contents.
type files map[string][]byte

func (f files) Open(_ context.Context, name string) (io.ReadCloser, error) {
	text, ok := f[name]
	if !ok {
		return nil, fs.ErrNotExist
	}
	return io.NopCloser(bytes.NewReader(text)), nil
}

func (f files) List(_ context.Context, _ string, visit func(name string, size int64)) error {
	for name, text := range f {
		visit(name, int64(len(text)))
	}
	return nil
}

// FuzzRead checks that an arbitrary manifest and blob list with valid checksums cause no panic, and no error other than
// ErrCorrupt or a wire.Error.
func FuzzRead(f *testing.F) {
	f.Add([]byte(`{"format":1,"state":{"parts":["x"]}}`), []byte("x 1\n"))
	f.Add([]byte(`{"format":2}`), []byte(""))
	f.Add([]byte(`{"format":1,"blobs":-1}`), []byte(lake.Hash(nil)+" 0\n"))
	z, err := zstd.NewWriter(nil)
	if err != nil {
		f.Fatal(err)
	}
	f.Fuzz(func(t *testing.T, manifest, blobs []byte) { readAny(t, z, manifest, blobs) })
}

// readAny reads a snapshot whose manifest and list of blobs are the given texts.
func readAny(t *testing.T, z *zstd.Encoder, manifest, blobs []byte) {
	t.Helper()
	var m map[string]any
	if json.Unmarshal(manifest, &m) != nil || m == nil {
		return
	}
	packed := z.EncodeAll(blobs, nil)
	hash := lake.Hash(packed)
	m["blob_list"] = backup.Text{SHA256: lake.Hash(blobs), Bytes: int64(len(blobs)), Parts: []string{hash}}
	manifest, err := json.Marshal(m)
	if err != nil {
		t.Fatal(err)
	}
	name := "20260101T000000.000Z-" + lake.Hash(manifest)[:16]
	place := files{"snapshots/" + name + ".json": manifest, "parts/" + hash[:2] + "/" + hash: packed}
	read, err := backup.Read(t.Context(), place, name)
	if err == nil {
		err = backup.Check(t.Context(), place, read, nil)
	}
	if _, refused := errors.AsType[*wire.Error](err); err != nil && !refused && !errors.Is(err, backup.ErrCorrupt) {
		t.Errorf("%v", err)
	}
}
