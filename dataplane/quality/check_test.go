package quality_test

import (
	"testing"

	"cohort/dataplane"
	"cohort/dataplane/quality"
)

// checkInput is the input of a check, together with the last accepted dataset.
type checkInput struct {
	quality.Input
	accepted []history
}

// splitByStudent returns a history for each run of one student's events.
func splitByStudent(logs ...history) (all []history) {
	for _, events := range logs {
		for from, to := 0, 1; from < len(events); to++ {
			if to == len(events) || events[to].Student != events[from].Student {
				all = append(all, events[from:to])
				from = to
			}
		}
	}
	return all
}

// studentPair has a student's events in the accepted and in the new dataset.
type studentPair struct{ accepted, events history }

// pairByPart divides the students of two datasets into parts.
func pairByPart(accepted, all []history, parts int) [][]studentPair {
	pairs := make([][]studentPair, parts)
	unpaired := map[string]history{}
	for _, h := range accepted {
		unpaired[h[0].Student] = h
	}
	add := func(student string, events history) {
		k := dataplane.StudentShard(student, parts)
		pairs[k] = append(pairs[k], studentPair{unpaired[student], events})
		delete(unpaired, student)
	}
	for _, h := range all {
		add(h[0].Student, h)
	}
	for _, h := range accepted {
		if unpaired[h[0].Student] != nil {
			add(h[0].Student, nil)
		}
	}
	return pairs
}

// partChecks holds the summaries of a dataset's parts.
type partChecks struct {
	t         testing.TB
	in        quality.Input
	partInput quality.PartInput
	pairs     [][]studentPair
	summaries [][]byte
	repeated  int // number of parts that were checked again with the facts
}

// checkParts checks a dataset as a validation does: it checks all parts, and then the misjudged parts again.
func checkParts(t testing.TB, in checkInput, all []history, parts int) *partChecks {
	t.Helper()
	c := &partChecks{
		t: t, in: in.Input, partInput: quality.PartInput{At: in.At, Spec: in.Spec, Parts: parts, HasBaseline: in.HasBaseline},
		pairs: pairByPart(splitByStudent(in.accepted...), splitByStudent(all...), parts), summaries: make([][]byte, parts),
	}
	for _, h := range in.accepted {
		c.partInput.BaselineEvents += int64(len(h))
	}
	c.in.BaselineEvents = c.partInput.BaselineEvents
	c.partInput.CountsCopies = in.CountsCopies
	for k := range parts {
		c.checkPart(k)
	}
	if !in.HasBaseline {
		return c
	}
	first := c.merge()
	c.partInput.Facts = first.Facts()
	for k := range parts {
		if first.Misjudged(k) {
			c.checkPart(k)
			c.repeated++
		}
	}
	return c
}

func (c *partChecks) checkPart(k int) {
	c.t.Helper()
	part, err := quality.NewPartCheck(c.partInput)
	if err != nil {
		c.t.Fatal(err)
	}
	for _, pair := range c.pairs[k] {
		if err := part.AddStudent(pair.accepted, pair.events); err != nil {
			c.t.Fatal(err)
		}
	}
	c.summaries[k] = part.Summary()
}

// merge returns a new Check that has all summaries.
func (c *partChecks) merge() *quality.Check {
	c.t.Helper()
	merged, err := quality.New(c.in)
	if err != nil {
		c.t.Fatal(err)
	}
	for _, summary := range c.summaries {
		if err := merged.Merge(summary); err != nil {
			c.t.Fatal(err)
		}
	}
	return merged
}

// checkEvents returns the unfinished Check of a dataset without a baseline.
func checkEvents(t testing.TB, in quality.Input, events []dataplane.Event) *quality.Check {
	t.Helper()
	return checkParts(t, checkInput{Input: in}, []history{events}, 1).merge()
}

// check runs all gates on a dataset with the given histories.
func check(t testing.TB, in quality.Input, all []history) (*quality.Report, *quality.Profile) {
	t.Helper()
	return checkAgainst(t, checkInput{Input: in}, all)
}

// checkAgainst is like check, with an accepted dataset.
func checkAgainst(t testing.TB, in checkInput, all []history) (*quality.Report, *quality.Profile) {
	t.Helper()
	return checkParts(t, in, all, 1).merge().Finish()
}

func newFilter(t *testing.T, in quality.Input, c *quality.Check) *quality.Filter {
	t.Helper()
	f, err := quality.NewFilter(in.At, in.Spec, c.IsClock())
	if err != nil {
		t.Fatal(err)
	}
	return f
}
