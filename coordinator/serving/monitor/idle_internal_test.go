package monitor

import (
	"fmt"
	"testing"
	"testing/synctest"

	"cohort/coordinator/wire"
)

// sealCourse seals a segment with three answers of a student in a course.
func (c *cluster) sealCourse(course, student string) {
	c.t.Helper()
	for _, a := range drawAnswers(3, 1) {
		a.ID = fmt.Sprint("answer ", c.State.Read().AttemptLog().Last)
		a.Student = student
		a.Course = course
		a.Model = course
		c.answer(a)
	}
	c.seal()
}

func (c *cluster) sumsOf(course string) wire.QuestionSums {
	sums, _ := c.State.Read().ItemSums(course, 1)
	return *sums
}

func TestLearnRound_LeavesAnIdleCourseAlone(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.deployCourse("idle")
	c.sealCourse("idle", "ben")
	c.learnRound(t.Context())
	want := c.sumsOf("idle")
	blobs := countingBlobs{Blobs: c.Blobs, reads: map[string]int{}}
	c.Blobs = blobs

	for range 3 {
		c.sealCourse("busy", "ben")
		c.learnRound(t.Context())
		c.learnRound(t.Context())
	}
	if got := c.sumsOf("idle"); got != want {
		t.Errorf("got %+v, want the unchanged record %+v", got, want)
	}
	if got, sealed := c.CurrentThrough(&want), c.State.Read().AttemptLog().Sealed; got != sealed {
		t.Errorf("the statistics are current through %d, want %d", got, sealed)
	}
	for hash, reads := range blobs.reads {
		if reads > 1 || hash == want.Counts {
			t.Errorf("blob %s was read %d times, want only one read of each new segment", hash, reads)
		}
	}

	want.Until = c.State.Read().AttemptLog().Last
	c.restoreWith(map[string]any{"question_sums": want})
	c.learnRound(t.Context())
	if got := c.sumsOf("idle"); got.HasUncounted() {
		t.Errorf("after the traffic has ended: got %+v, want all attempts counted", got)
	}
}

func TestLearnRound_SkipsTheSameSegmentsOnEveryLeader(t *testing.T) {
	t.Parallel()
	play := func(afterSegment func(*cluster)) wire.QuestionSums {
		c := newCluster(t)
		c.deployCourse("rare")
		for _, course := range []string{"busy", "rare", "busy", "busy", "rare", "busy"} {
			c.sealCourse(course, "ben")
			afterSegment(c)
		}
		c.learnRound(t.Context())
		sums := c.sumsOf("rare")
		sums.Meta = wire.Meta{}
		return sums
	}
	atOnce := play(func(*cluster) {})
	oneLeader := play(func(c *cluster) { c.learnRound(t.Context()) })
	newLeaders := play(func(c *cluster) { New(c.Config).learnRound(t.Context()) })
	if atOnce.Position != 15 || oneLeader != atOnce || newLeaders != atOnce {
		t.Errorf("got\n%+v\n%+v\n%+v\nwant equal records at position 15", atOnce, oneLeader, newLeaders)
	}
}

func TestNeedsSegment_IncludesTheEndOfEachRange(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.deployCourse("idle")
	scope, err := c.ScopeOf(t.Context(), "idle", 1)
	c.check(err)
	l := &learner{round: newRound(), stored: new(c.sumsOf("idle"))}
	l.round.decoded.Put("busy", []wire.Attempt{{Student: "ben", Course: "busy", Model: "busy"}})
	for seq, want := range map[uint64]bool{1: false, roundAttempts - 1: false, roundAttempts: true, roundAttempts + 1: false, 2 * roundAttempts: true} {
		got, err := c.needsSegment(t.Context(), l, scope, wire.AttemptSegment{Hash: "busy", First: seq, Last: seq})
		if got != want || err != nil {
			t.Errorf("attempt %d: got %t, %v; want %t", seq, got, err, want)
		}
	}
}

func TestSubtract_MatchesReplayAcrossSkippedSegments(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newErasing(t)
		before := c.sums()
		c.sealCourse("busy", "ada")
		c.learnNow()
		if got := c.sums(); got != before {
			t.Fatalf("got %+v, want the unchanged record %+v", got, before)
		}
		c.sealCourse("", "ada") // the erasure empties this segment
		c.learnNow()
		c.request()
		c.lead(t.Context())
		c.checkEqualsReplay()
	})
}
