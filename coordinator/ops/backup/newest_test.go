package backup_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"cohort/coordinator/ops/backup"
	"cohort/coordinator/wire"
	"cohort/dataplane/atrest"
)

// planned describes a snapshot to save. Its Raft index grows with its jobs.
type planned struct {
	cluster   string
	jobs      int
	keys      atrest.Keys
	isCorrupt bool
}

// saveAll saves snapshots in order, and returns their directory and their names.
func saveAll(t *testing.T, all []planned) (dir string, names []string) {
	t.Helper()
	dir = t.TempDir()
	for k, p := range all {
		c := newCluster(t)
		c.name = p.cluster
		c.taken += int64(k)
		c.jobs(0, p.jobs)
		saved, err := backup.SaveTo(t.Context(), c, dir, p.keys, nil)
		if err == nil && p.isCorrupt {
			err = os.WriteFile(filepath.Join(dir, "snapshots", saved.Name+".json"), []byte("{"), 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
		names = append(names, saved.Name)
	}
	return dir, names
}

func TestCheckNewest_RefusesOnlyDoubtfulSnapshots(t *testing.T) {
	t.Parallel()
	old, current := newKeys(t), newKeys(t)
	const accepted = -1
	for name, test := range map[string]struct {
		saved []planned
		keys  atrest.Keys
		named int // the snapshot that the refusal must name
	}{
		"newer needs a key":       {saved: []planned{{}, {keys: current}}, named: 1},
		"newer needs another key": {saved: []planned{{keys: old}, {keys: current}}, keys: old, named: 1},
		"older needs another key": {saved: []planned{{keys: old}, {keys: current}}, keys: current, named: accepted},
		"encryption was dropped":  {saved: []planned{{keys: old}, {}}, named: accepted},
		"replacement":             {saved: []planned{{cluster: "a", jobs: 2}, {cluster: "a", jobs: 3}, {cluster: "b", jobs: 1}}, named: 1},
		"two replacements":        {saved: []planned{{cluster: "a", jobs: 3}, {cluster: "b", jobs: 1}, {cluster: "c", jobs: 2}}, named: 0},
		"encrypted replacement":   {saved: []planned{{cluster: "a", jobs: 2}, {cluster: "b", keys: current}}, keys: current, named: 0},
		"just restored":           {saved: []planned{{cluster: "a", jobs: 2}, {cluster: "b", jobs: 2}}, named: accepted},
		"restored and continued":  {saved: []planned{{cluster: "a", jobs: 2}, {cluster: "b", jobs: 3}}, named: accepted},
		"same cluster":            {saved: []planned{{cluster: "a", jobs: 2}, {cluster: "a", jobs: 1}}, named: accepted},
		"older is corrupt":        {saved: []planned{{cluster: "a", isCorrupt: true}, {cluster: "a"}}, named: accepted},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir, names := saveAll(t, test.saved)
			from, err := backup.Open(t.Context(), dir, test.keys)
			if err != nil {
				t.Fatal(err)
			}
			defer from.Close() //nolint:errcheck // read only
			newest, err := backup.Read(t.Context(), from, "")
			if err != nil {
				t.Fatal(err)
			}
			err = backup.CheckNewest(t.Context(), from, newest)
			if test.named == accepted {
				if err != nil {
					t.Errorf("got %v, want no error", err)
				}
				return
			}
			if refusal, ok := errors.AsType[*wire.Error](err); !ok || refusal.Code != wire.CodeConflict {
				t.Fatalf("got %v, want a conflict", err)
			}
			if !strings.Contains(err.Error(), names[test.named]) {
				t.Errorf("got %v, want the name %s", err, names[test.named])
			}
		})
	}
}

func TestFindNewestOf_CountsOnlyOwnSnapshots(t *testing.T) {
	t.Parallel()
	dir, names := saveAll(t, []planned{{cluster: "a"}, {cluster: "a"}, {cluster: "b"}})
	for cluster, want := range map[string]string{"a": names[1], "b": names[2], "c": ""} {
		m, err := backup.FindNewestOf(t.Context(), cluster, dir, nil)
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		if m != nil {
			got = m.Name
		}
		if got != want {
			t.Errorf("cluster %s: got %q, want %q", cluster, got, want)
		}
	}
}

func TestSchedule_ContinuesOnlyExistingUnencryptedBackups(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		saved []planned
		want  error
	}{
		"empty":       {want: backup.ErrKeyRequired},
		"encrypted":   {saved: []planned{{keys: newKeys(t)}}, want: backup.ErrKeyRequired},
		"unencrypted": {saved: []planned{{}}},
	} {
		dir, _ := saveAll(t, test.saved)
		if err := backup.CheckContinues(backup.Schedule{To: dir}, t.Context()); !errors.Is(err, test.want) {
			t.Errorf("%s: got %v, want %v", name, err, test.want)
		}
	}
}

func TestPrune_IgnoresUnreadableForeignDirectory(t *testing.T) {
	t.Parallel()
	dir, _ := saveAll(t, []planned{{}})
	root, err := os.OpenRoot(dir)
	if err != nil {
		t.Fatal(err)
	}
	tooLong := strings.Repeat("/"+strings.Repeat("x", 250), 20) // even root cannot open this path
	if err := errors.Join(root.MkdirAll("lost+found"+tooLong, 0o700), root.Close()); err != nil {
		t.Fatal(err)
	}
	if _, err := backup.Prune(t.Context(), dir, nil, backup.MinKeep, false); err != nil {
		t.Errorf("got %v, want no error", err)
	}
}
