package systemtest

import (
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/cli/node"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
	"cohort/dataplane/support/seedtest"
)

// joinTrial is a cluster whose model was trained on a random export.
type joinTrial struct {
	*scoringCluster
	api      *client.Client
	form     exportForm
	students []joinedStudent
	export   string // path of the file
}

func startJoinTrial(t *testing.T, form exportForm, random *rand.Rand) *joinTrial {
	t.Helper()
	zone, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	s := &scoringCluster{t: t, at: time.Now().Add(72 * time.Hour).UTC().Format(time.DateOnly)}
	s.cluster = startClusterOf(t, node.Config{Workers: 1, MaskKey: []byte(mask.DefaultKey)})
	j := &joinTrial{scoringCluster: s, api: s.cluster.Client("test"), form: form}
	t.Cleanup(j.api.Close)
	start := time.Date(2025, time.March, 25, 0, 0, 0, 0, zone) // daylight saving time begins during the export
	for k := range 60 {
		j.students = append(j.students, drawStudent(random, fmt.Sprint("s", k), start))
	}
	j.export = write(t, "export.csv", form.csv(j.students))
	s.jobFile = write(t, "job.yaml", fmt.Sprintf(`name: weekly
kind: pipeline
data: {events: %q, columns: %s}
validate: {drift: false}
model: {kind: rekt}
train: {epochs: 1}
gates: {auc: 0, accuracy: 0, improvement: 0, quality: false}
register: {model: tutor, promote: true}
deploy: {replicas: 1}
`, j.export, form.columns(zone)))
	s.run("job", "run", s.jobFile)
	return j
}

// sendRequests sends every request, and compares some intermediate histories with the reference.
func (j *joinTrial) sendRequests(random *rand.Rand) {
	j.t.Helper()
	ctx := j.t.Context()
	for _, s := range j.students {
		for n, r := range s.requests {
			awaitNextMillisecond()
			var err error
			if r.isPut {
				_, err = j.api.CorrectAttempt(ctx, "", s.name, r.attempt())
			} else {
				_, err = j.api.SendAttempts(ctx, "", s.name, []wire.Attempt{r.attempt()})
			}
			if err == nil && random.IntN(40) == 0 {
				_, err = j.api.SealAttempts(ctx, 0)
			}
			if err != nil {
				j.t.Fatalf("student %s, request %+v: %v", s.name, r, err)
			}
			if random.IntN(3) == 0 {
				j.checkAPI(1, joinedStudent{name: s.name, exported: s.exported, requests: s.requests[:n+1]})
			}
		}
	}
}

// awaitNextMillisecond keeps the arrival times of requests apart. After an export without dates, a dataset reads the attempts
// of one millisecond as one submission; see join.NumberAfter.
func awaitNextMillisecond() {
	for start := time.Now().UnixMilli(); time.Now().UnixMilli() == start; {
		runtime.Gosched()
	}
}

func (j *joinTrial) compare(where string, s joinedStudent, got []string) {
	j.t.Helper()
	if diff := cmp.Diff(j.form.referenceHistory(s), got); diff != "" {
		j.t.Fatalf("%s, student %s (-want +got):\n%s\nexported: %v\nrequests: %v", where, s.name, diff, s.exported, s.requests)
	}
}

// checkAPI compares the histories that a version serves with the reference.
func (j *joinTrial) checkAPI(version int, students ...joinedStudent) {
	j.t.Helper()
	for _, s := range students {
		view, err := j.api.Student(j.t.Context(), "", s.name)
		if err != nil || view.Model == nil || view.Model.Version != version {
			j.t.Fatalf("got %+v and error %v, want a response of version %d", view, err, version)
		}
		var got []string
		for _, a := range slices.Backward(view.History) {
			got = append(got, fmt.Sprint(a.Item, " ", a.Correct))
		}
		j.compare(fmt.Sprint("API of version ", version), s, got)
	}
}

// checkDataset compares a dataset's histories with the reference.
func (j *joinTrial) checkDataset(where, id string) {
	j.t.Helper()
	events := map[string][]dataplane.Event{}
	err := lake.ReadEvents(j.t.Context(), j.api.Blobs(lake.ErrNotFound, lake.ErrCorrupt), id, func(e dataplane.Event) error {
		events[e.Student] = append(events[e.Student], e)
		return nil
	})
	if err != nil {
		j.t.Fatal(err)
	}
	for _, s := range j.students {
		var got []string
		for _, e := range lake.Steps(events[maskedID(s.name)], lake.Combine) {
			got = append(got, fmt.Sprint(e.Item, " ", e.Correct))
		}
		j.compare(where, s, got)
	}
}

func TestJoin_ServingScoringAndTrainingAgreeWithTheReference(t *testing.T) {
	t.Parallel()
	long(t)
	seed := seedtest.Seed(t)
	for k, form := range []exportForm{{true, "exact"}, {false, "exact"}, {true, "dates"}, {false, "dates"}, {true, "rows"}, {false, "rows"}} {
		t.Run(fmt.Sprintf("%s,ids=%t", form.times, form.hasIDs), func(t *testing.T) {
			t.Parallel()
			random := rand.New(rand.NewPCG(seed, uint64(k)))
			j := startJoinTrial(t, form, random)
			j.sendRequests(random)
			j.checkAPI(1, j.students...)

			var names []string
			for _, s := range j.students {
				names = append(names, s.name)
			}
			scores, _ := j.score(j.export, "scores.csv", "--set", "source.kind=attempts")
			j.checkEqualsAPI(scores, names...)

			retrained := final(t, j.run("job", "run", j.jobFile, "--set", "source.kind=attempts", "-o", "json"))
			j.checkDataset("training set", outputOf(retrained, "validate", "dataset"))
			j.checkAPI(2, j.students...)

			warns := strings.Contains(string(retrained.Result["dataset"]), "data.columns.id")
			if want := form != (exportForm{true, "rows"}); warns != want {
				t.Errorf("warning about the overlap: got %t, want %t: %s", warns, want, retrained.Result["dataset"])
			}
		})
	}
}
