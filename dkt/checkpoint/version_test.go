package checkpoint

import (
	"bytes"
	"errors"
	"io"
	"strconv"
	"testing"

	"cohort/dataplane/featurelevel"
	"cohort/dataplane/lake"
)

func TestRead_TellsNewerFilesFromCorruptFiles(t *testing.T) {
	for format, read := range map[string]func(io.Reader) error{
		"cohort-state":   func(r io.Reader) error { _, err := ReadState(r); return err },
		"cohort-weights": func(r io.Reader) error { _, _, err := ReadWeights(r); return err },
	} {
		params := state().Params
		meta := map[string]string{"format": format, "version": strconv.Itoa(newestVersion + 1)}
		text, err := io.ReadAll(file(t)(newFile(splitTensors("", params.Shape, params.Data), meta)))
		if err != nil {
			t.Fatal(err)
		}
		text = bytes.ReplaceAll(text, []byte(`"F32"`), []byte(`"F16"`))
		if err := read(bytes.NewReader(text)); !errors.Is(err, featurelevel.ErrTooOld) || errors.Is(err, ErrCorrupt) {
			t.Errorf("newer %s: got %v, want only ErrTooOld", format, err)
		}
		altered := lake.Verify(io.NopCloser(bytes.NewReader(text)), lake.Hash([]byte("the original")))
		if err := read(altered); !errors.Is(err, ErrCorrupt) {
			t.Errorf("altered %s: got %v, want ErrCorrupt", format, err)
		}
	}
}
