package lake

import (
	"os"
	"strings"
	"testing"
	"time"
)

// RemoveUnused must keep a blob that was stored or found by Has after the cutoff time.
func TestRemoveUnused_KeepsRecentlyUsedBlob(t *testing.T) {
	f, err := OpenDirStore(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	hash, _, err := f.Put(t.Context(), strings.NewReader("text"))
	if err != nil {
		t.Fatal(err)
	}
	now := time.Now()
	hourAgo, dayAgo := now.Add(-time.Hour), now.Add(-24*time.Hour)
	age := func() {
		t.Helper()
		if err := os.Chtimes(f.path(hash), dayAgo, dayAgo); err != nil {
			t.Fatal(err)
		}
	}
	remove := func(want bool, when string) {
		t.Helper()
		if removed, err := f.RemoveUnused(hash, hourAgo); removed != want || err != nil {
			t.Errorf("%s: removed %t, %v", when, removed, err)
		}
	}
	remove(false, "new")
	age()
	if has, err := f.Has(t.Context(), hash); !has || err != nil {
		t.Errorf("has %t, %v", has, err)
	}
	remove(false, "looked for")
	age()
	if _, _, err := f.Put(t.Context(), strings.NewReader("text")); err != nil {
		t.Fatal(err)
	}
	remove(false, "stored again")
	age()
	if u, err := f.Usage(hash); err != nil || u.Bytes != 4 || !u.Last.Before(hourAgo) {
		t.Errorf("%+v, %v: asking for the usage is none", u, err)
	}
	remove(true, "old")
	remove(false, "gone")
	if has, err := f.Has(t.Context(), hash); has || err != nil {
		t.Errorf("has %t, %v", has, err)
	}
}
