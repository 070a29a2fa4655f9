package chaos

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/wire"
)

// keptCourses holds, for each of keptCourseLevels, an archive of a cluster that runs a course, and a JSON file of its
// expected contents. To add a level of keptReleases, list it and run the tests with COHORT_UPDATE=1.
const keptCourses = "testdata/courses"

var keptCourseLevels = []int{16, 24, 27, 29}

// Names and secrets in the kept courses.
const (
	courseSchedule = "course"
	maskKeyFile    = "mask.key"
	viewerToken    = "the-secret-of-a-viewer-in-a-kept-course"
	revokedToken   = "the-revoked-secret-in-a-kept-course"
)

// laterErasedStudent is erased after the upgrade.
const laterErasedStudent = "pupil-03"

func coursePath(level int, extension string) string {
	return filepath.Join(keptCourses, fmt.Sprintf("level-%d.%s", level, extension))
}

// courseContents is what the recording release reported about a course.
type courseContents struct {
	Serving            int            `json:"serving"`        // the version that the erasure has retrained
	ErasedVersion      int            `json:"erased_version"` // a version whose weights the erasure has deleted
	Predictions        []string       `json:"predictions"`
	HalfTrainedJob     string         `json:"half_trained_job"`
	HalfTrainedWeights string         `json:"half_trained_weights"` // hash of the weights with which the job ended
	Responses          map[string]any `json:"responses"`            // by API route
}

// The current binary continues a course that was stored at an old feature level.
func TestStoredCourse_ContinuesAfterUpgrade(t *testing.T) {
	t.Parallel()
	needProcesses(t)
	for _, level := range keptCourseLevels {
		t.Run(fmt.Sprintf("level-%d", level), func(t *testing.T) {
			s, want := unpackCourse(t, level)
			s.start("c1")
			s.awaitLeader()
			s.wantResponses(want.Responses, "before the workers start")
			s.finishUpgradeFrom(level)
			_, err := s.API.Clean(s.ctx, wire.CleanRequest{}) // deletes every old file whose reference is not understood
			s.must(err)

			s.start("w1", "w2")
			s.awaitVersion(want.Serving)
			s.wantResponses(want.Responses, "after the upgrade is finished")
			if diff := cmp.Diff(want.Predictions, s.predictions()); diff != "" {
				t.Errorf("the predictions differ (-want +got):\n%s", diff)
			}
			s.wantResumed(want.HalfTrainedJob, want.HalfTrainedWeights)
			s.do("model", "verify", fmt.Sprintf("%s@%d", served, want.Serving))
			s.do("model", "reproduce", fmt.Sprintf("%s@%d", served, want.Serving), "-q")
			s.refused(5, "model", "verify", fmt.Sprintf("%s@%d", served, want.ErasedVersion))

			s.do("deploy", "stop", served) // the replaced version would keep its weights while it stands by for a minute
			s.eraseStudent(laterErasedStudent)
			s.refused(5, "model", "verify", fmt.Sprintf("%s@%d", served, want.Serving))

			s.writeWeek(recordedWeeks + 1) // it has new answers of the erased students too
			s.wantAnswers(s.runSchedule(), recordedWeeks+1, erasedStudent, laterErasedStudent)
			s.do("operator", "verify")
			s.wantNoLoggedErrors()
			s.wantTokens()
		})
	}
}

// unpackCourse configures a cluster of the current binary on a kept course. It starts no process.
func unpackCourse(t *testing.T, level int) (s *site, want courseContents) {
	t.Helper()
	s = configureSite(t, binary(t), keptLayout, t.TempDir())
	s.must(unpackDirs(coursePath(level, "tar.gz"), s.Dir))
	s.configureCourse()
	text, err := os.ReadFile(coursePath(level, "json"))
	s.must(err)
	s.must(json.Unmarshal(text, &want))
	return s, want
}

// configureCourse gives the coordinator the course's mask key, and keeps the jobs from expiring.
func (s *site) configureCourse() {
	s.t.Helper()
	s.editConfig("c1", func(text string) string { return text + keepJobs + "mask: {key: file:" + maskKeyFile + "}\n" })
}

// awaitVersion waits until a version serves requests.
func (s *site) awaitVersion(version int) {
	s.t.Helper()
	s.await(live(version))
	s.awaitPrediction()
}

// runSchedule triggers the course's schedule, waits until the run has succeeded, and returns the run's ID.
func (s *site) runSchedule() string {
	s.t.Helper()
	run, err := s.API.TriggerSchedule(s.ctx, courseSchedule)
	s.must(err)
	s.awaitWeights(run.ID)
	return run.ID
}

// wantResumed checks that a job ends with the wanted weights, and that it has not trained them from scratch.
func (s *site) wantResumed(job, want string) {
	s.t.Helper()
	if got := s.awaitWeights(job); got != want {
		s.t.Errorf("weights of the half-trained job = %s, want %s", got, want)
	}
	hasResumed := func(id string) bool {
		log, err := os.ReadFile(s.LogFile(id))
		s.must(err)
		return slices.ContainsFunc(strings.Split(string(log), "\n"), func(line string) bool {
			return strings.Contains(line, "resumed") && strings.Contains(line, job)
		})
	}
	if !hasResumed("w1") && !hasResumed("w2") {
		s.t.Errorf("no worker has resumed job %s from its checkpoint", job)
	}
}

// wantTokens restarts the coordinator with authentication, and checks the stored tokens. The cluster creates its
// certificate authority only now, because a stored certificate would expire.
func (s *site) wantTokens() {
	s.t.Helper()
	s.Close()
	s.editConfig("c1", func(text string) string { return text + "tls: {mode: on, plain_api: true}\n" })
	s.start("c1")
	s.poll("a response for the viewer's token", func() bool { return s.statusWith(viewerToken, "/v1/jobs") == http.StatusOK })
	if got := s.statusWith(viewerToken, "/v1/tokens"); got != http.StatusForbidden {
		s.t.Errorf("status of an admin's route with the viewer's token = %d, want %d", got, http.StatusForbidden)
	}
	if got := s.statusWith(revokedToken, "/v1/jobs"); got != http.StatusUnauthorized {
		s.t.Errorf("status with the revoked token = %d, want %d", got, http.StatusUnauthorized)
	}
}

// statusWith returns the status of a GET request with a token, or 0 if the coordinator does not respond.
func (s *site) statusWith(token, route string) int {
	s.t.Helper()
	request, err := http.NewRequestWithContext(s.ctx, http.MethodGet, s.client.Base+route, nil)
	s.must(err)
	request.Header.Set("Authorization", "Bearer "+token)
	response, err := s.client.HTTP.Do(request)
	if err != nil {
		return 0
	}
	s.must(response.Body.Close())
	return response.StatusCode
}
