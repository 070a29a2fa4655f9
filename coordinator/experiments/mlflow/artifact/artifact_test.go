package artifact_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/iotest"

	"cohort/coordinator/experiments/mlflow/artifact"
	"cohort/dataplane/lake"
)

func TestRead_ReturnsAnyRangeOfWrittenFile(t *testing.T) {
	t.Parallel()
	content := make([]byte, 2*artifact.PartSize+3)
	_, _ = rand.NewChaCha8([32]byte{}).Read(content)
	for size, count := range map[int]int{0: 0, 1: 1, artifact.PartSize: 1, artifact.PartSize + 1: 2, len(content): 3} {
		blobs := lake.NewMemory()
		parts, err := artifact.Write(t.Context(), blobs, iotest.HalfReader(bytes.NewReader(content[:size])))
		if err != nil || len(parts) != count || artifact.Size(parts) != int64(size) {
			t.Fatalf("%d bytes are in %v, %v", size, parts, err)
		}
		for _, from := range []int{0, size / 2, max(0, size-5), size} {
			got, err := io.ReadAll(io.NewSectionReader(artifact.NewReader(t.Context(), blobs, parts), int64(from), 1<<40))
			if err != nil || !bytes.Equal(got, content[from:size]) {
				t.Errorf("of %d bytes from %d on: %d, %v", size, from, len(got), err)
			}
		}
	}
}

type fullDisk struct{ lake.Blobs }

func (fullDisk) Put(context.Context, io.Reader) (string, int64, error) {
	return "", 0, io.ErrShortWrite
}

func TestWrite_FailsOnTruncatedInputOrFullDisk(t *testing.T) {
	t.Parallel()
	for _, size := range []int{0, 10, artifact.PartSize} {
		broken := io.MultiReader(bytes.NewReader(make([]byte, size)), iotest.ErrReader(io.ErrUnexpectedEOF))
		if parts, err := artifact.Write(t.Context(), lake.NewMemory(), broken); !errors.Is(err, io.ErrUnexpectedEOF) || parts != nil {
			t.Errorf("cut off after %d bytes: %v, %v", size, parts, err)
		}
	}
	if parts, err := artifact.Write(t.Context(), fullDisk{}, strings.NewReader("a")); !errors.Is(err, io.ErrShortWrite) || parts != nil {
		t.Errorf("on a full disk: %v, %v", parts, err)
	}
}

func TestRead_RejectsBlobsThatAreNotArtifactParts(t *testing.T) {
	t.Parallel()
	blobs := lake.NewMemory()
	other, size, _ := blobs.Put(t.Context(), strings.NewReader("{}"))
	parts, err := artifact.Write(t.Context(), blobs, strings.NewReader("{}"))
	if err != nil || parts[0].Hash == other {
		t.Fatalf("%v, %v", parts, err)
	}
	for _, p := range []artifact.Part{{Hash: other, Size: size}, {Hash: parts[0].Hash, Size: 3}, {Hash: lake.Hash(nil), Size: 1}} {
		if n, err := artifact.NewReader(t.Context(), blobs, []artifact.Part{p}).ReadAt(make([]byte, 1), 0); n > 0 || err == nil || !strings.Contains(err.Error(), "part 1 of 1") {
			t.Errorf("%v gives %d bytes, %v", p, n, err)
		}
	}
}
