package cuda

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestCache_HitsOnlyForSameSourceAndDriver(t *testing.T) {
	t.Parallel()
	c := cubinCache{filepath.Join(t.TempDir(), "kernels"), 90, 12020}
	m, cubin := module{file: "ptx/a.sm_90.ptx", text: []byte("add")}, []byte("\x7fELF\x00code")
	if got := c.get(m); got != nil {
		t.Errorf("at first: %q", got)
	}
	if err := c.put(m, cubin); err != nil || !bytes.Equal(c.get(m), cubin) {
		t.Fatalf("%q, %v", c.get(m), err)
	}
	for what, got := range map[string][]byte{
		"another driver": cubinCache{c.dir, 90, 12030}.get(m),
		"another GPU":    cubinCache{c.dir, 100, 12020}.get(m),
		"other kernels":  c.get(module{file: m.file, text: []byte("sub")}),
	} {
		if got != nil {
			t.Errorf("%s: %q", what, got)
		}
	}
	whole, err := os.ReadFile(c.pathOf(m))
	if err != nil {
		t.Fatal(err)
	}
	for k := range whole {
		flipped := slices.Clone(whole)
		flipped[k] ^= 1
		for _, corrupt := range [][]byte{flipped, whole[:k]} {
			if err := os.WriteFile(c.pathOf(m), corrupt, 0o600); err != nil || c.get(m) != nil {
				t.Errorf("of %q: %q, %v", corrupt, c.get(m), err)
			}
		}
	}
	c.driver++
	if err := c.put(m, cubin); err != nil {
		t.Fatal(err)
	}
	if files, err := os.ReadDir(c.dir); err != nil || len(files) != 1 {
		t.Errorf("after an update of the driver: %v, %v", files, err)
	}
}
