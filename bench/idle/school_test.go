package idle

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"cohort/bench/chaos"
	"cohort/coordinator/client"
	"cohort/dataplane/mask"
	"cohort/dataplane/support/sleep"
)

const (
	leaderID = "c1"
	workerID = "w1"

	schoolStudents = 500
	schoolDays     = 20
	dailyAnswers   = 4 // per student
	lookupsInRound = 1_000
)

// schoolJob is formatted with the lake's directory and the first day that is read.
const schoolJob = `name: weekly
kind: pipeline
schedule: {cron: "0 0 29 2 *"}
source: {kind: lake, lake: {url: "file://%s", pattern: "*.csv"}, from: %s}
data:
  columns: {student: student, item: item, skill: skill, correct: correct, time: time}
model: {kind: rekt}
train: {epochs: 1}
register: {model: tutor, promote: true}
deploy: {replicas: 1}
gates: {auc: 0, accuracy: 0, improvement: 0}
`

// school is a cluster of one coordinator and one worker, with a small pipeline.
type school struct {
	*chaos.Cluster
	b    *testing.B
	lake string
}

func schoolDay(day int) time.Time { return time.Date(2026, time.March, 1+day, 0, 0, 0, 0, time.UTC) }

// startSchool starts a cluster, and trains its first version.
func startSchool(ctx context.Context, b *testing.B, binary string) *school {
	b.Helper()
	cluster, err := chaos.Configure(binary, b.TempDir(), 1) //nolint:contextcheck // it finds free ports, which takes no time
	s := &school{Cluster: cluster, b: b, lake: b.TempDir()}
	s.check(err)
	b.Cleanup(s.Close)
	s.check(s.Start(leaderID, workerID))
	s.check(s.PollUntil(ctx, "the worker", func() (bool, error) {
		nodes, _ := s.API.Nodes(ctx) // an error means that there is no leader yet
		return len(nodes) > 0, nil
	}))
	s.writeAnswers()
	s.runPipeline(ctx, 0)
	return s
}

func (s *school) check(err error) {
	s.b.Helper()
	if err != nil {
		s.b.Fatal(err)
	}
}

func (s *school) writeAnswers() {
	random := rand.New(rand.NewPCG(1, 2))
	var log strings.Builder
	log.WriteString("student,item,skill,correct,time\n")
	for day := range schoolDays {
		for k := range schoolStudents * dailyAnswers {
			student := k % schoolStudents
			item := random.IntN(40)
			isCorrect := random.Float64() < 0.2+float64(student%10)/25+float64(item)/100
			fmt.Fprintf(&log, "s%d,q%d,k%d,%t,%d\n", student, item, item%4, isCorrect, schoolDay(day).Unix()+int64(30*k))
		}
	}
	s.check(os.WriteFile(filepath.Join(s.lake, "answers.csv"), []byte(log.String()), 0o600))
}

func (s *school) runPipeline(ctx context.Context, firstDay int) {
	path := filepath.Join(s.Dir, "job.yaml")
	text := fmt.Sprintf(schoolJob, s.lake, schoolDay(firstDay).Format(time.DateOnly))
	s.check(os.WriteFile(path, []byte(text), 0o600))
	_, err := s.Command(ctx, "job", "run", path)
	s.check(err)
}

// eraseAccounts erases inactive accounts, as the manual describes, and waits for the certificates of all of them.
func (s *school) eraseAccounts(ctx context.Context, count int) {
	if count == 0 {
		return
	}
	var ids strings.Builder
	for k := range count {
		fmt.Fprintf(&ids, "closed-account-%05d\n", k)
	}
	path := filepath.Join(s.Dir, "inactive.txt")
	s.check(os.WriteFile(path, []byte(ids.String()), 0o600))
	_, err := s.Command(ctx, "student", "forget", "--file", path, "--unseen", "--yes")
	s.check(err)
	for id := range strings.FieldsSeq(ids.String()) {
		s.check(s.PollUntil(ctx, "the certificates", func() (bool, error) {
			_, err := s.API.Erasure(ctx, id)
			return err == nil, nil
		}))
	}
}

// measureLookup returns the leader's CPU milliseconds per feature lookup.
func (s *school) measureLookup(ctx context.Context) float64 {
	masker := mask.New([]byte(mask.DefaultKey))
	before := s.CPU(leaderID)
	for k := range lookupsInRound {
		student := masker.Mask(fmt.Sprint("s", k%schoolStudents))
		_, err := s.API.FeaturesOf(ctx, client.FeatureQuery{Set: "weekly", Student: student})
		s.check(err)
	}
	used := s.CPU(leaderID) - before
	return 1000 * used.Seconds() / lookupsInRound
}

// measureRetraining returns the CPU seconds of both nodes for a run that lacks the answers before firstDay. The run compares each
// student who has lost an answer with the erased students.
func (s *school) measureRetraining(ctx context.Context, firstDay int) float64 {
	before := s.CPU(leaderID) + s.CPU(workerID)
	s.runPipeline(ctx, firstDay)
	sleep.For(ctx, time.Second) // includes the work that the job's end causes
	used := s.CPU(leaderID) + s.CPU(workerID) - before
	return used.Seconds()
}
