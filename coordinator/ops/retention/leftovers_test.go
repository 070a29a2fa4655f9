package retention

import (
	"context"
	"io/fs"
	"log/slog"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/cluster/blobs"
	"cohort/coordinator/service"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

func TestLeftovers_DelayNextSearchUntilExpiryOrStateChange(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		change func(c *cluster, newest string)
		grace  time.Duration
		want   bool
	}{
		"nothing changed":        {func(*cluster, string) {}, time.Hour, true},
		"only the older expired": {func(*cluster, string) {}, 15 * time.Minute, true},
		"the newest expired":     {func(*cluster, string) {}, 5 * time.Minute, false},
		"the newest was used":    {func(c *cluster, newest string) { c.files.held[newest] = lake.Usage{Last: time.Now()} }, time.Hour, false},
		"another erasure ended":  {func(c *cluster, _ string) { c.eraseAt("ben", time.Now()) }, time.Hour, false},
		"a job was submitted": {func(c *cluster, _ string) {
			c.must(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: "j", Name: "j"}, Stages: []wire.Stage{{Name: "s", Kind: stagekind.Import, Tasks: 1}}})
		}, time.Hour, false},
	} {
		c, now := newCluster(t), time.Now()
		older, newest := c.write("older"), c.write("newest")
		c.write("stored after the erasure")
		c.files.held[older], c.files.held[newest] = lake.Usage{Last: now.Add(-20 * time.Minute)}, lake.Usage{Last: now.Add(-10 * time.Minute)}
		found, err := Find(t.Context(), c.files, c.files, now.Add(-time.Hour), c.state.Read)
		if err != nil {
			t.Fatal(err)
		}
		c.eraseAt("ada", now.Add(-time.Minute-lateUploads))
		l := findLeftovers(found, c.state.Read(), c.files)
		test.change(c, newest)
		if got := l.areWaiting(c.files, c.state.Read(), test.grace); got != test.want {
			t.Errorf("%s: areWaiting() = %t, want %t", name, got, test.want)
		}
	}
}

func TestFindLeftovers_IncludesLateUploads(t *testing.T) {
	t.Parallel()
	erased := time.UnixMilli(2e12)
	for name, test := range map[string]struct {
		afterErasure time.Duration
		want         string
	}{
		"before the erasure": {afterErasure: -time.Second, want: "blob"},
		"a second later":     {afterErasure: time.Second, want: "blob"},
		"a minute later":     {afterErasure: time.Minute, want: "blob"},
		"later than that":    {afterErasure: time.Minute + time.Millisecond},
	} {
		t.Run(name, func(t *testing.T) {
			found := Found{LastUse: map[string]time.Time{"blob": erased.Add(test.afterErasure)}}
			c := newCluster(t)
			c.eraseAt("ada", erased)
			got := findLeftovers(found, c.state.Read(), c.files).newest
			if got != test.want {
				t.Errorf("newest leftover = %q, want %q", got, test.want)
			}
		})
	}
}

// eraseAt completes a student's erasure at the given time.
func (c *cluster) eraseAt(student string, at time.Time) {
	c.apply(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: wire.FeatureLevel})
	c.must(wire.CmdForgetStudents, wire.ForgetStudents{Students: []wire.ForgottenStudent{{Salt: []byte("salt"), ID: student}}})
	c.now = at.Add(-time.Minute) // each command advances the clock
	c.must(wire.CmdErase, wire.Erase{Students: []string{student}})
}

func TestPlanLeftovers_SparesReferencedBlobsAndUnfinishedJobs(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	referenced := c.writeAged("referenced since it was listed", 50*time.Minute)
	c.run("done", "weekly", map[string]string{"report": referenced})
	c.now = time.Now().Add(-40 * time.Minute)
	c.run("running", "weekly", nil)
	c.eraseAt("ada", time.Now().Add(-10*time.Minute))
	c.must(wire.CmdUpdateLeftovers, wire.UpdateLeftovers{Add: []string{referenced}})
	abandoned := c.writeAged("an abandoned upload", 2*time.Hour)
	partial := c.writeAged("perhaps stored by the running job", 20*time.Minute)
	c.write("stored after the erasure")
	check := func(want wire.UpdateLeftovers) {
		t.Helper()
		found, err := Find(t.Context(), c.files, c.files, time.Now().Add(-time.Hour), c.state.Read)
		if err != nil {
			t.Fatal(err)
		}
		got := planLeftovers(c.state.Read(), found)
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("changes (-want +got):\n%s", diff)
		}
		c.must(wire.CmdUpdateLeftovers, got)
	}
	check(wire.UpdateLeftovers{Add: []string{abandoned}, Lift: []string{referenced}})
	c.must(wire.CmdStopJob, wire.StopJob{Job: "running"})
	check(wire.UpdateLeftovers{Add: []string{partial}})
}

func TestLeftovers_IncludeLaterCopiesAndStayOutOfBackups(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.eraseAt("ada", time.Now().Add(-10*time.Minute))
	c.writeAged("not listed yet", 20*time.Minute)
	copied := c.writeAged("copied after the erasure", time.Minute)
	upload := c.write("a new upload")
	c.must(wire.CmdUpdateLeftovers, wire.UpdateLeftovers{Add: []string{copied}})

	saved, err := c.forBackup()
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff([]string{upload}, saved); diff != "" {
		t.Errorf("blobs of the backup (-want +got):\n%s", diff)
	}
	saved = omitLeftovers(t.Context(), c.state.Read(), c.files, []string{copied, upload})
	if diff := cmp.Diff([]string{upload}, saved); diff != "" {
		t.Errorf("blobs of a backup with a lost manifest (-want +got):\n%s", diff)
	}
	found, err := Find(t.Context(), c.files, c.files, time.Now().Add(-time.Hour), c.state.Read)
	if err != nil {
		t.Fatal(err)
	}
	if got := findLeftovers(found, c.state.Read(), c.files).newest; got != copied {
		t.Errorf("newest leftover = %q, want the copy %q", got, copied)
	}
}

func TestSweepCutoff_ShortensGraceBeforeAnErasure(t *testing.T) {
	t.Parallel()
	now := time.UnixMilli(2e12)
	for sinceErasure, want := range map[time.Duration]time.Duration{
		time.Minute:    time.Hour,
		5 * time.Hour:  5*time.Hour - lateUploads,
		48 * time.Hour: 24 * time.Hour,
	} {
		c := newCluster(t)
		c.eraseAt("ada", now.Add(-sinceErasure))
		got := now.Sub(sweepCutoff(c.state.Read(), 24*time.Hour, now))
		if got != want {
			t.Errorf("%v after an erasure: grace = %v, want %v", sinceErasure, got, want)
		}
	}
}

// ownStore and stateList connect a cluster to a blobs.Store.
type (
	ownStore struct {
		memory
		unused
	}
	unused    struct{ blobs.Own }
	stateList struct {
		blobs.Leftovers
		cluster *cluster
	}
)

func (s ownStore) RemoveUnused(hash string, _ time.Time) (bool, error) {
	delete(s.held, hash)
	return true, nil
}

func (s ownStore) Usage(hash string) (lake.Usage, error) {
	u, ok := s.held[hash]
	if !ok {
		return u, fs.ErrNotExist
	}
	return u, nil
}

func (l stateList) Update(_ context.Context, c wire.UpdateLeftovers) error {
	return l.cluster.apply(wire.CmdUpdateLeftovers, c).Err()
}

func TestRemoveLeftovers_ListsAtOnceAndRemovesWhenSafe(t *testing.T) {
	t.Parallel()
	type result struct{ isListed, isStored, isClean bool }
	for name, test := range map[string]struct {
		age, hold time.Duration
		isEmpty   bool
		want      result
	}{
		"old":                     {age: 2 * time.Hour, want: result{isListed: true, isClean: true}},
		"recent":                  {age: time.Minute, want: result{isListed: true, isStored: true}},
		"during a backup":         {age: 2 * time.Hour, hold: time.Hour, want: result{isListed: true, isStored: true}},
		"during a restore":        {age: time.Minute, isEmpty: true, want: result{isStored: true}},
		"old in an empty cluster": {age: 2 * time.Hour, isEmpty: true, want: result{isListed: true, isClean: true}},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t)
			if !test.isEmpty {
				c.run("done", "weekly", map[string]string{"report": c.write("report")})
			}
			hash := c.writeAged("an abandoned upload", test.age)
			c.eraseAt("ada", time.Now())
			members := func() []blobs.Member { return []blobs.Member{{Voter: true}} }
			s := New(Config{
				Core:      service.Core{State: c.state, Blobs: c.files, Now: time.Now, Log: slog.New(slog.DiscardHandler)},
				Rules:     wire.Retention{Grace: 24 * time.Hour},
				Files:     blobs.New(blobs.Config{Own: ownStore{memory: c.files}, Members: members, Leftovers: stateList{cluster: c}}),
				IsCurrent: func(time.Duration) bool { return true },
				IsSettled: func() bool { return true },
			})
			s.Hold(test.hold)
			err := s.RemoveLeftovers(t.Context(), c.state.Read())
			_, isStored := c.files.held[hash]
			got := result{isListed: c.state.Read().IsLeftover(hash), isStored: isStored, isClean: err == nil}
			if got != test.want {
				t.Errorf("got %+v (%v), want %+v", got, err, test.want)
			}
		})
	}
}

func TestRemoveUnused_KeepsFilesOfAJobThatWasJustReplayed(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.now = time.Now().Add(-5 * time.Hour)
	hash := c.writeAged("stored by the running job", 2*time.Hour)
	replay := sync.OnceFunc(func() { c.run("running", "weekly", nil) })
	members := func() []blobs.Member { return []blobs.Member{{Voter: true}} }
	s := New(Config{
		Core:  service.Core{State: c.state, Blobs: c.files, Now: time.Now, Log: slog.New(slog.DiscardHandler)},
		Files: blobs.New(blobs.Config{Own: ownStore{memory: c.files}, Members: members, Leftovers: stateList{cluster: c}}),
		IsCurrent: func(time.Duration) bool {
			replay()
			return true
		},
		IsSettled: func() bool { return true },
	})
	if _, err := s.removeUnused(t.Context(), time.Hour); err != nil {
		t.Fatal(err)
	}
	if _, isStored := c.files.held[hash]; !isStored {
		t.Error("the running job's file was removed, want it kept")
	}
}

// A coordinator that deletes a leftover without listing it copies it back after a restart.
func TestRemoveUnused_ListsLeftoversUntilAllDisksAreClean(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		clean      []string
		wantListed bool
	}{
		"only this disk":      {clean: []string{"c1"}, wantListed: true},
		"only the other disk": {clean: []string{"c2"}, wantListed: true},
		"both disks":          {clean: []string{"c1", "c2"}},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t)
			hash := c.writeAged("the predictions of old weights", 2*time.Hour)
			c.eraseAt("ada", time.Now())
			through := c.state.Read().ErasedThrough()
			for _, id := range test.clean {
				c.must(wire.CmdCleanedDisk, wire.CleanedDisk{Coordinator: id, Through: through})
			}
			members := func() []blobs.Member { return []blobs.Member{{ID: "c1", Voter: true}, {ID: "c2"}} }
			s := New(Config{
				Core:      service.Core{ID: "c1", State: c.state, Blobs: c.files, Now: time.Now, Log: slog.New(slog.DiscardHandler)},
				Files:     blobs.New(blobs.Config{ID: "c1", Own: ownStore{memory: c.files}, Members: members, Leftovers: stateList{cluster: c}}),
				IsCurrent: func(time.Duration) bool { return true },
			})
			if _, err := s.removeUnused(t.Context(), time.Hour); err != nil {
				t.Fatal(err)
			}
			if got := c.state.Read().IsLeftover(hash); got != test.wantListed {
				t.Errorf("IsLeftover() = %t, want %t", got, test.wantListed)
			}
		})
	}
}
