package lake

import (
	"fmt"
	"testing"

	"github.com/apache/arrow/go/v17/parquet"
	"github.com/apache/arrow/go/v17/parquet/compress"

	"cohort/dataplane"
)

func TestFirstDifference_IgnoresTheEncoding(t *testing.T) {
	t.Parallel()
	var events []dataplane.Event
	for k := range 200 {
		events = append(events, dataplane.Event{Student: "ann", Time: int64(k), ID: fmt.Sprint("e", k), Item: "i", Skill: "s"})
	}
	b := NewMemory()
	write := func(t *testing.T, m Manifest, codec compress.Compression) string {
		t.Helper()
		data, err := encodeWithLibrary(events, false, parquet.WithCompression(codec))
		if err != nil {
			t.Fatal(err)
		}
		hash, err := Write(t.Context(), b, data)
		if err != nil {
			t.Fatal(err)
		}
		m.Parts = make([]Part, dataplane.Parts)
		m.Parts[dataplane.StudentShard("ann", dataplane.Parts)] = Part{Hash: hash, Bytes: int64(len(data)), Events: int64(len(events))}
		id, err := WriteManifest(t.Context(), b, &m)
		if err != nil {
			t.Fatal(err)
		}
		return id
	}
	was := write(t, Manifest{Mask: "m", Skills: []string{"s"}}, compress.Codecs.Zstd)

	for name, c := range map[string]struct {
		manifest Manifest
		differs  bool
	}{
		"only the encoding": {Manifest{Mask: "m", Skills: []string{"s"}}, false},
		"mask key":          {Manifest{Mask: "other", Skills: []string{"s"}}, true},
		"skills":            {Manifest{Mask: "m", Skills: []string{"s", "t"}}, true},
		"groups":            {Manifest{Mask: "m", Skills: []string{"s"}, Groups: []string{"school"}}, true},
	} {
		t.Run(name, func(t *testing.T) {
			is := write(t, c.manifest, compress.Codecs.Snappy)
			if is == was {
				t.Fatal("both datasets have the same ID, want different encodings")
			}
			d, err := FirstDifference(t.Context(), b, was, is)
			if err != nil {
				t.Fatal(err)
			}
			if got := d != nil; got != c.differs {
				t.Errorf("difference = %v, want a difference: %v", d, c.differs)
			}
		})
	}
}
