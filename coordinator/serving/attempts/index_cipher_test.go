package attempts

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"cohort/coordinator/wire"
	"cohort/dataplane/atrest"
	"cohort/dataplane/atrest/atresttest"
)

const student, skill = "student-of-the-test", "skill-of-the-test"

func indexFiles(t *testing.T, dir string) []byte {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(dir, "*"))
	if err != nil {
		t.Fatal(err)
	}
	var all []byte
	for _, path := range paths {
		data, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, data...)
	}
	return all
}

// fill opens the index in dir and adds an attempt if the index is empty. It returns the number of attempts that the
// index had before.
func fill(t *testing.T, dir string, keys *atrest.Keyring) uint64 {
	t.Helper()
	x, err := openIndex(dir, keys)
	if err != nil {
		t.Fatal(err)
	}
	before, err := x.through()
	if err != nil {
		t.Fatal(err)
	}
	if err := x.add([]wire.Attempt{{Seq: 1, Student: student, ID: "id", Skill: skill}}); err != nil {
		t.Fatal(err)
	}
	found, err := readWindow(x, student, 0, 1)
	if err != nil || found[0].Skill != skill {
		t.Errorf("%v, %v", found, err)
	}
	if err := x.close(); err != nil {
		t.Fatal(err)
	}
	return before
}

func TestEncryptedIndex_StoresNoPlaintext(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	fill(t, dir, nil)
	for _, text := range []string{student, skill} {
		if !bytes.Contains(indexFiles(t, dir), []byte(text)) {
			t.Fatalf("the search does not find %q in a plain index", text)
		}
	}
	keys := atresttest.NewKeyring(t)
	for _, step := range []struct {
		what string
		keys *atrest.Keyring
		want uint64 // number of attempts that the index should have when it is opened
	}{
		{"the plain one is made anew", keys, 0},
		{"it is kept", keys, 1},
		{"with other keys it is made anew", atresttest.NewKeyring(t), 0},
	} {
		if got := fill(t, dir, step.keys); got != step.want {
			t.Errorf("%s: it has %d attempts", step.what, got)
		}
		for _, text := range []string{student, skill} {
			if bytes.Contains(indexFiles(t, dir), []byte(text)) {
				t.Errorf("%s: %q is plain", step.what, text)
			}
		}
	}
}
