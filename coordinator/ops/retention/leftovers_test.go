package retention

import (
	"testing"
	"time"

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
		l := findLeftovers(found, c.state.Read(), now.Add(-time.Minute-lateUploads).UnixMilli())
		test.change(c, newest)
		if got := l.areWaiting(c.files, c.state.Read(), test.grace); got != test.want {
			t.Errorf("%s: areWaiting() = %t, want %t", name, got, test.want)
		}
	}
}

func TestFindLeftovers_IncludesLateUploads(t *testing.T) {
	t.Parallel()
	erased := time.UnixMilli(1_000_000_000)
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
			got := findLeftovers(found, newCluster(t).state.Read(), erased.UnixMilli()).newest
			if got != test.want {
				t.Errorf("newest leftover = %q, want %q", got, test.want)
			}
		})
	}
}
