package extract

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/dataplane/source/kafka/kafkatest"
	"cohort/dataplane/support/seedtest"
	"cohort/dataplane/support/tiertest"
)

// partitionLedger is the reference for a partition.
type partitionLedger struct {
	answers []int // the number of the answer at each offset
	start   int   // offset of the oldest record that has not expired
	read    int   // offset at which the last run ended
}

// gapSequence applies random operations to a pipeline and to its ledger.
type gapSequence struct {
	*topicPipeline
	chance          *rand.Rand
	partitions      [2]partitionLedger
	given           int // number of distinct answers that were sent
	want            map[string]bool
	gap, unaccepted int
}

func (s *gapSequence) sendRange(from, to int) {
	k := s.chance.Int32N(2)
	s.t.Logf("send the answers %d to %d to partition %d", from, to, k)
	s.broker.Send(s.t, "a", k, kafkatest.Attempts(from, to)...)
	for n := from; n < to; n++ {
		s.partitions[k].answers = append(s.partitions[k].answers, n)
	}
	s.given = max(s.given, to)
}

func (s *gapSequence) send()   { s.sendRange(s.given, s.given+1+s.chance.IntN(5)) }
func (s *gapSequence) resend() { s.sendRange(max(0, s.given-1-s.chance.IntN(8)), s.given) }

func (s *gapSequence) expire() {
	for k := range int32(len(s.partitions)) {
		p := &s.partitions[k]
		p.start = max(p.start, len(p.answers)-s.chance.IntN(3))
		s.t.Logf("expire partition %d below offset %d", k, p.start)
		s.broker.Retain(s.t, "a", k, int64(p.start))
	}
}

// noteRun updates the ledger, and returns the expected failure.
func (s *gapSequence) noteRun(run topicRun) string {
	for k, p := range s.partitions {
		from := max(p.start, p.read)
		s.gap += from - p.read
		s.unaccepted += from - p.read
		for _, n := range p.answers[from:] {
			s.want[fmt.Sprint(n)] = kafkatest.Answered(n).Correct
		}
		s.partitions[k].read = len(p.answers)
	}
	if run.accepts {
		s.unaccepted = 0
	}
	if s.unaccepted == 0 {
		return ""
	}
	return fmt.Sprintf(": %d records expired unread", s.unaccepted)
}

func (s *gapSequence) runAndCheck() {
	run := topicRun{accepts: s.chance.IntN(4) == 0, rereads: s.chance.IntN(4) == 0}
	s.t.Logf("run with %+v", run)
	s.expect(run, s.noteRun(run))
	if diff := cmp.Diff(s.want, s.outcomes()); diff != "" {
		s.t.Fatalf("the stored answers differ (-want +got):\n%s", diff)
	}
	if s.result.Gap != int64(s.gap) {
		s.t.Fatalf("gap = %d, want %d", s.result.Gap, s.gap)
	}
}

func TestGap_LosesOnlyExpiredRecordsInRandomSequence(t *testing.T) {
	t.Parallel()
	s := &gapSequence{topicPipeline: newTopicPipeline(t), chance: rand.New(rand.NewPCG(seedtest.Seed(t), 0)), want: map[string]bool{}}
	s.gates.Duplicates = 1
	s.sendRange(0, 10)
	s.runAndCheck()
	operations := []func(){s.send, s.send, s.resend, s.expire, s.expire, s.runAndCheck, s.runAndCheck}
	for range tiertest.Pick(80, 300) {
		operations[s.chance.IntN(len(operations))]()
	}
	s.runAndCheck()
}
