package quality_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/dataplane"
	"cohort/dataplane/quality"
	"cohort/dataplane/settings"
	"cohort/dataplane/support/seedtest"
)

// crowd returns students who give two answers on each of days 0 to 2. Every seventh student starts on day 2.
func crowd(seed uint64, students int) (all []history) {
	r := rand.New(rand.NewPCG(seed, 0))
	for s := range students {
		id := masked(fmt.Sprint(s))
		var h history
		for k := range 6 {
			item := r.IntN(30)
			h = append(h, dataplane.Event{
				Student: id, Time: night(k / 2).Add(time.Duration(k+1) * time.Hour).UnixMicro(),
				Item: fmt.Sprint(item), Skill: fmt.Sprint(item % 4), Correct: r.IntN(40) > item, Elapsed: 1 + r.Int64N(9000),
			})
		}
		if s%7 == 6 {
			h = h[4:]
		}
		all = append(all, h)
	}
	return all
}

// changeSome returns a copy of a log in which every tenth history is changed, starting with the first.
func changeSome(all []history, change func(history) history) []history {
	all = slices.Clone(all)
	for k := 0; k < len(all); k += 10 {
		all[k] = change(slices.Clone(all[k]))
	}
	return all
}

// partCase is a pair of datasets, and whether the first check of some of their parts makes a wrong assumption.
type partCase struct {
	accepted, now []history
	isMisjudged   bool
}

func partCases(seed uint64) map[string]partCase {
	many := crowd(seed, 4500) // more than each of the samples holds
	all := many[:200]
	accepted := until(all, night(2))
	toOrder := func(e *dataplane.Event) { e.Time = (e.Time - start.UnixMicro()) / 1e6 }
	undated := func(all []history) []history { return corrupt(all, night(0), night(3), toOrder) }
	repeatLast := func(h history) history { return append(h, h[len(h)-1]) }
	skewLast := func(h history) history {
		h[len(h)-1].Time = night(4).UnixMicro()
		return h
	}
	undateFirst := func(h history) history {
		h[0].Time = 1
		return h
	}
	misleading := changeSome(all, undateFirst)
	return map[string]partCase{
		"many students":    {accepted: until(many, night(2)), now: many},
		"missing students": {accepted: accepted, now: all[50:]},
		"duplicates":       {accepted: accepted, now: changeSome(all, repeatLast)},
		"skewed times":     {accepted: accepted, now: changeSome(all, skewLast)},
		"no dates":         {accepted: undated(accepted), now: undated(all)},
		"inverted answers": {accepted: accepted, now: corrupt(all, night(0), night(3), invert)},
		"renamed skills":   {accepted: accepted, now: corrupt(all, night(2), night(3), renameSkill)},
		"a day in another unit": {
			accepted: accepted, now: corrupt(all, night(2), night(3), func(e *dataplane.Event) { e.Time /= 1000 }), isMisjudged: true,
		},
		"a misleading first event": {accepted: until(misleading, night(2)), now: changeSome(misleading, skewLast), isMisjudged: true},
	}
}

func (c partCase) input() checkInput {
	in := against(c.accepted, night(3))
	in.Spec = settings.DefaultValidate()
	in.Columns = columns()
	return in
}

// encodeResult finishes a check, and returns its report and its profile as they are stored.
func encodeResult(t *testing.T, c *quality.Check) (report string, profile []byte) {
	t.Helper()
	r, p := c.Finish()
	data, err := r.Encode()
	if err != nil {
		t.Fatal(err)
	}
	profile, err = p.Encode()
	if err != nil {
		t.Fatal(err)
	}
	return string(data), profile
}

func TestCheck_GivesTheSameResultForAnyNumberOfParts(t *testing.T) {
	for name, c := range partCases(seedtest.Seed(t)) {
		t.Run(name, func(t *testing.T) {
			// The reference knows the facts, so it does not depend on Misjudged.
			whole := checkParts(t, c.input(), c.now, 1)
			whole.checkPart(0)
			wantReport, wantProfile := encodeResult(t, whole.merge())

			for _, parts := range []int{1, dataplane.Parts} {
				checks := checkParts(t, c.input(), c.now, parts)
				if got := checks.repeated > 0; got != c.isMisjudged {
					t.Errorf("%d of %d parts were misjudged, want any: %t", checks.repeated, parts, c.isMisjudged)
				}
				report, profile := encodeResult(t, checks.merge())
				if diff := cmp.Diff(wantReport, report); diff != "" {
					t.Errorf("report of %d parts (-want +got):\n%s", parts, diff)
				}
				if !bytes.Equal(profile, wantProfile) {
					t.Errorf("the profile of %d parts differs from that of the whole dataset", parts)
				}
			}
		})
	}
}

func TestCheck_FindsThePartsWithQuarantinedEvents(t *testing.T) {
	all := crowd(1, 100)
	all[0] = append(all[0], all[0][5])
	c := checkParts(t, checkInput{Input: input(0)}, all, dataplane.Parts).merge()
	for k := range dataplane.Parts {
		want := k == dataplane.StudentShard(all[0][0].Student, dataplane.Parts)
		if got := c.Quarantines(k); got != want {
			t.Errorf("Quarantines(%d) = %t, want %t", k, got, want)
		}
	}
}

func TestBootstrap_GivesTheSameReportInPartsOnOtherWorkers(t *testing.T) {
	all := crowd(seedtest.Seed(t), 100)
	in := input(0)
	in.At = night(3).UnixMilli()
	_, in.Reference = check(t, in, all[:80])
	in.HasBaseline = true
	withBaseline := checkInput{Input: in, accepted: all[:80]}
	want, _ := checkAgainst(t, withBaseline, all)
	if len(want.Drift.Statistics) == 0 {
		t.Fatalf("the profiles were not compared: %s", want.Drift.Why)
	}
	got, _, err := checkParts(t, withBaseline, all, 1).merge().FinishWith(resampleInParts)
	if diff := cmp.Diff(want, got); err != nil || diff != "" {
		t.Errorf("error %v (-alone +in parts):\n%s", err, diff)
	}
}

// resampleInParts runs all parts of a copy of the bootstrap, which it encodes and decodes.
func resampleInParts(b *quality.Bootstrap) (all []quality.Replicate, err error) {
	text, err := json.Marshal(b)
	if err != nil {
		return nil, err
	}
	var received quality.Bootstrap
	if err := json.Unmarshal(text, &received); err != nil {
		return nil, err
	}
	for k := range dataplane.Parts {
		all = append(all, received.Run(k, dataplane.Parts)...)
	}
	return all, nil
}
