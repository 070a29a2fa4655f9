package consensus

import (
	"bytes"
	"encoding/json"
	"errors"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/hashicorp/raft"
)

func sampleEntry(t testing.TB) (raft.Log, []byte) {
	t.Helper()
	entry := raft.Log{Index: 7, Term: 2, Data: []byte("bob")}
	text, err := encodeEntry(&entry)
	if err != nil {
		t.Fatal(err)
	}
	return entry, text
}

func TestDecodeEntry_DetectsEveryFlippedBit(t *testing.T) {
	t.Parallel()
	_, text := sampleEntry(t)
	for bit := range 8 * len(text) {
		flipped := bytes.Clone(text)
		flipped[bit/8] ^= 1 << (bit % 8)
		if err := decodeEntry(flipped, 7, &raft.Log{}); !errors.Is(err, ErrCorrupt) {
			t.Errorf("bit %d: got %v, want ErrCorrupt", bit, err)
		}
	}
}

// Earlier releases store an entry as plain JSON.
func TestEntries_AreCompatibleWithEarlierReleases(t *testing.T) {
	t.Parallel()
	want, text := sampleEntry(t)
	plain, err := json.Marshal(want)
	var upgraded, downgraded raft.Log
	if err := errors.Join(err, decodeEntry(plain, 7, &upgraded), json.Unmarshal(text, &downgraded)); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff([]raft.Log{want, want}, []raft.Log{upgraded, downgraded}); diff != "" {
		t.Error(diff)
	}
}

func FuzzDecodeEntry(f *testing.F) {
	_, text := sampleEntry(f)
	f.Add(text)
	f.Add(text[:checksumSize-1])
	f.Add([]byte(uncheckedStart))
	f.Fuzz(func(t *testing.T, text []byte) {
		var l raft.Log
		if err := decodeEntry(text, 7, &l); err != nil && !errors.Is(err, ErrCorrupt) || err == nil && l.Index != 7 {
			t.Errorf("got entry %d and error %v", l.Index, err)
		}
	})
}

// A caller may reuse a variable that has received an entry from Raft's cache, and that shares its bytes with the cache.
func TestDecodeEntry_LeavesTheTargetsEarlierBytesUnchanged(t *testing.T) {
	text, err := encodeEntry(&raft.Log{Index: 8, Data: []byte("command")})
	if err != nil {
		t.Fatal(err)
	}
	cached := raft.Log{Index: 7, Type: raft.LogConfiguration, Data: []byte("configuration")}
	reused := cached
	if err := decodeEntry(text, 8, &reused); err != nil {
		t.Fatal(err)
	}
	if string(cached.Data) != "configuration" || string(reused.Data) != "command" {
		t.Errorf("the cached entry has %q and the decoded entry %q, want each to have its own data", cached.Data, reused.Data)
	}
}
