package systemtest

import (
	"encoding/csv"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/cli/node"
	"cohort/coordinator/wire"
	"cohort/dataplane/mask"
	"cohort/dataplane/storage/objectstore/objectstoretest"
	"cohort/dataplane/support/poll"
)

// scoredStudents is the number of students in scoringLog. Their IDs are s0, s1, and so on.
const scoredStudents = 160

// scoringLog returns an event log that ends a day ago. It has pauses, multi-skill answers and simultaneous answers.
// Student s0's history is longer than the ReKT model's memory.
func scoringLog() string {
	random := rand.New(rand.NewPCG(1, 2))
	var b strings.Builder
	b.WriteString("student,id,item,skill,correct,time,elapsed\n")
	for student := range scoredStudents {
		answers, at := 10+random.IntN(40), time.Now().Add(-24*time.Hour).Unix()
		if student == 0 {
			answers = 1100
		}
		for k := answers; k > 0; k-- {
			item, correct := random.IntN(12), 0
			skill := []string{"add", "sub", "mul", "add;sub"}[item%4]
			if random.IntN(100) < 30+min(student%3, 1)*65 {
				correct = 1
			}
			fmt.Fprintf(&b, "s%d,a%d-%d,q%d,%s,%d,%d,%d\n", student, student, k, item, skill, correct, at, 1000+random.IntN(9000))
			at -= []int64{0, 20, 40, 90, 7200, 90000}[random.IntN(6)]
		}
	}
	return b.String()
}

const scoringColumns = `{student: student, id: id, item: item, skill: skill, correct: correct, time: time, time_unit: s, elapsed: elapsed, skill_separator: ";"}`

// scoringCluster is a cluster whose pipeline "weekly" has deployed the model "tutor", and has written scores to a bucket.
type scoringCluster struct {
	t        *testing.T
	cluster  *node.Cluster
	bucket   *objectstoretest.S3
	at       string // a time in the future
	jobFile  string
	pipeline wire.JobView
}

func startScoringCluster(t *testing.T, workers int, log, multiSkill, model string) *scoringCluster {
	t.Helper()
	s := &scoringCluster{t: t, bucket: objectstoretest.StartS3(t), at: time.Now().Add(72 * time.Hour).UTC().Format(time.DateOnly)}
	s.cluster = startClusterOf(t, node.Config{Workers: workers, MaskKey: []byte(mask.DefaultKey), Retention: wire.Retention{Grace: time.Second}})
	s.jobFile = write(t, "job.yaml", fmt.Sprintf(`name: weekly
kind: pipeline
data: {events: %q, columns: %s, window: 16, multi_skill: %s}
validate: {duplicates: 1}
split: {test: 0.1, valid: 0.6}
train: {epochs: 4}
%s
gates: {auc: 0, accuracy: 0.01, improvement: 0, quality: false}
register: {model: tutor, promote: true}
deploy: {replicas: 1}
score: {at: %s, to: %q}
`, write(t, "events.csv", log), scoringColumns, multiSkill, model, s.at, s.bucket.URL("scores/tutor.csv")))
	s.pipeline = final(t, s.run("job", "run", s.jobFile, "-o", "json"))
	return s
}

func (s *scoringCluster) try(args ...string) outcome {
	return cohort(s.t, "", nil, append(args, "--addr", s.cluster.URL())...)
}

func (s *scoringCluster) run(args ...string) outcome {
	s.t.Helper()
	o := s.try(args...)
	if o.code != 0 {
		s.t.Fatalf("%v: exit code %d: %s", args, o.code, o.err)
	}
	return o
}

// score runs "model score" and returns the file's content and the job's ID.
func (s *scoringCluster) score(events, name string, more ...string) (content, job string) {
	s.t.Helper()
	path := filepath.Join(s.t.TempDir(), name)
	j := final(s.t, s.run(append([]string{"model", "score", "tutor", "--events", events, "--at", s.at, "--to", path, "-o", "json"}, more...)...))
	text, err := os.ReadFile(path)
	if err != nil {
		s.t.Fatal(err)
	}
	return string(text), j.ID
}

func (s *scoringCluster) dataset() string {
	return "dataset:" + outputOf(s.pipeline, "validate", "dataset")
}

func (s *scoringCluster) get(path string) (status int, body []byte) {
	s.t.Helper()
	request, _ := http.NewRequestWithContext(s.t.Context(), http.MethodGet, s.cluster.URL()+path, nil)
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		s.t.Fatal(err)
	}
	defer response.Body.Close() //nolint:errcheck // read only
	if body, err = io.ReadAll(response.Body); err != nil {
		s.t.Fatal(err)
	}
	isDownload := response.StatusCode == http.StatusOK && strings.Contains(path, "/scores")
	if isDownload && !response.Uncompressed {
		s.t.Errorf("%s: got a plain response, want gzip", path)
	}
	return response.StatusCode, body
}

func maskedID(student string) string { return mask.New([]byte(mask.DefaultKey)).Mask(student) }

// scoresByStudent returns p, mastery, mastered, status, done, known and stuck from a CSV file, by student and skill.
func scoresByStudent(t *testing.T, text string) map[string]map[string][7]string {
	t.Helper()
	rows, err := csv.NewReader(strings.NewReader(text)).ReadAll()
	if err != nil || len(rows) < 2 {
		t.Fatalf("got %d rows and error %v, want scores", len(rows), err)
	}
	all := map[string]map[string][7]string{}
	for _, r := range rows[1:] {
		if all[r[0]] == nil {
			all[r[0]] = map[string][7]string{}
		}
		all[r[0]][r[1]] = [7]string(slices.Concat(r[2:5], r[11:]))
	}
	return all
}

// checkEqualsAPI checks that the students' scores in a CSV text equal the predictions of GET /v1/students/{id}.
func (s *scoringCluster) checkEqualsAPI(text string, students ...string) {
	s.t.Helper()
	all := scoresByStudent(s.t, text)
	if len(all) != len(students) {
		s.t.Errorf("got scores of %d students, want %d", len(all), len(students))
	}
	for _, student := range students {
		var view wire.StudentView
		if status, body := s.get("/v1/students/" + student + "?progress=true&at=" + s.at); json.Unmarshal(body, &view) != nil || view.Model == nil {
			s.t.Fatalf("student %s: status %d: %s", student, status, body)
		}
		want := map[string][7]string{}
		for skill := range view.Mastery { // the API may have no progress for a combination of skills
			got := all[maskedID(student)][skill]
			want[skill] = [7]string{4: got[4], got[5], got[6]}
		}
		for skill, p := range view.Progress.Skills {
			want[skill] = [7]string{4: fmt.Sprint(p.Done), fmt.Sprint(p.Known), fmt.Sprint(p.Status == wire.StatusStuck)}
		}
		for skill, row := range want {
			if p, ok := view.P[skill]; ok {
				row[0] = strconv.FormatFloat(p, 'g', -1, 64)
			}
			if m, ok := view.Mastery[skill]; ok {
				row[1], row[2] = strconv.FormatFloat(m.P, 'g', -1, 64), m.Mastered
				row[3] = m.Status
			}
			want[skill] = row
		}
		if diff := cmp.Diff(want, all[maskedID(student)]); diff != "" || len(want) == 0 {
			s.t.Errorf("student %s (-API +scores):\n%s", student, diff)
		}
	}
}

// checkPipelineScores compares the file in the bucket with the API, and returns it.
func (s *scoringCluster) checkPipelineScores() string {
	s.t.Helper()
	text := string(s.bucket.Object("scores/tutor.csv"))
	var students []string
	for k := range scoredStudents {
		students = append(students, fmt.Sprint("s", k))
	}
	s.checkEqualsAPI(text, students...)
	return text
}

// checkAttemptScores sends attempts of new students, some with a skill that the model does not know, and compares their scores with the API.
func (s *scoringCluster) checkAttemptScores() (job string) {
	s.t.Helper()
	api, students := s.cluster.Client("test"), []string{"ada", "bob"}
	defer api.Close()
	for n, student := range students {
		for k := range 20 {
			a := wire.Attempt{ID: fmt.Sprint("live", k), Item: fmt.Sprint("q", k%14), Skill: []string{"add", "mul", "new"}[k%3], Correct: k%4 != n, Elapsed: 900}
			a.Time = time.Now().Add(time.Duration(k-30) * time.Hour).UnixMicro()
			if _, err := api.SendAttempts(s.t.Context(), "", student, []wire.Attempt{a}); err != nil {
				s.t.Fatal(err)
			}
		}
	}
	text, job := s.score("attempts", "live.csv")
	s.checkEqualsAPI(text, students...)
	return job
}

func TestModelScore_EqualsAPIForDKT(t *testing.T) {
	long(t)
	t.Parallel()
	s := startScoringCluster(t, 1, scoringLog(), "repeat", "model: {embed: 8, hidden: 8, inputs: [difficulty, elapsed]}")
	want := s.checkPipelineScores()
	s.checkAttemptScores()

	s.bucket.Remove("scores/tutor.csv")
	s.run("job", "run", s.jobFile, "--set", "train.seed=2", "--set", "gates.improvement=0.9")
	if got := string(s.bucket.Object("scores/tutor.csv")); got != want {
		t.Errorf("a run that promoted nothing wrote %.300q, want the scores of the production version", got)
	}
	if got, _ := s.score(s.dataset()[:20], "prefix.csv"); got != want {
		t.Errorf("the dataset's ID prefix: got %.300q, want the pipeline's scores", got)
	}
	s.try("model", "score", "tutor", "--events", "dataset:none", "--to", "none.csv").expect(t, 4, "--events")
}

func TestModelScore_EqualsAPIForReKTAndHonoursErasure(t *testing.T) {
	long(t)
	t.Parallel()
	log := scoringLog()
	s := startScoringCluster(t, 3, log, "combine", "model: {kind: rekt}\nmastered: {right: 0.7}")
	want := s.checkPipelineScores()
	if !strings.Contains(want, ","+wire.Mastered+",") || !strings.Contains(want, ","+wire.NotMastered+",") {
		t.Errorf("got no mastered or no unmastered skill, want both: %.500s", want)
	}
	downloaded := s.checkAttemptScores()

	later := write(t, "later.csv", log+fmt.Sprintf("s1,x,q1,sub,0,%[1]d,5\nlate,y,q1,sub,0,%[1]d,5\n", time.Now().Unix()))
	s.at = time.Now().Add(-time.Hour).UTC().Format(time.RFC3339)
	before, job := s.score(s.dataset(), "before.csv")
	if got, _ := s.score(later, "later.csv", "--set", "data.columns="+scoringColumns); got != before {
		t.Errorf("answers after --at changed the scores: %s", cmp.Diff(before, got))
	}
	if status, got := s.get("/v1/jobs/" + job + "/scores?format=parquet"); status != http.StatusOK || !strings.HasPrefix(string(got), "PAR1") {
		t.Errorf("got status %d and %.20q, want a Parquet file", status, got)
	}
	s.try("model", "score", "tutor", "--events", s.dataset(), "--at", "2001-01-01", "--to", filepath.Join(t.TempDir(), "none.csv")).expect(t, 8, "score.at")
	if trail := s.run("audit", "tail", "--since", "1h").out; !strings.Contains(trail, "record_download") {
		t.Errorf("the audit trail has no download: %.2000s", trail)
	}
	s.checkErasure(downloaded)
}

// checkErasure tests erasure after the attempt log was scored. It deletes the scoring job with the given ID, and then
// erases a student who appears only in the attempt log.
func (s *scoringCluster) checkErasure(downloaded string) {
	s.t.Helper()
	uploaded := final(s.t, s.run("model", "score", "tutor", "--events", "attempts", "--to", s.bucket.URL("live"), "-o", "json")).ID
	s.run("job", "delete", downloaded)
	s.run("student", "forget", "ada")
	s.checkRemainingScores(uploaded)
	s.run("student", "forget", "ada", "--wait")
	s.checkRemainingScores(uploaded)
	api := s.cluster.Client("test")
	defer api.Close()
	var c wire.ErasureCertificate
	poll.Until(s.t, "a certificate", func() bool {
		signed, err := api.Erasure(s.t.Context(), "ada")
		return err == nil && json.Unmarshal(signed.Certificate, &c) == nil
	})
	got := map[string]string{}
	for _, e := range c.Exports {
		got[e.Job] += e.Location
	}
	if diff := cmp.Diff(map[string]string{downloaded: wire.Download, uploaded: "s3://lake/live/" + uploaded + ".parquet"}, got); diff != "" {
		s.t.Errorf("exports in the certificate (-want +got):\n%s", diff)
	}
	if text, _ := s.score("attempts", "after.csv"); strings.Contains(text, maskedID("ada")) || !strings.Contains(text, maskedID("bob")) {
		s.t.Errorf("got scores %q after the erasure, want only those of the other student", text)
	}
}

func (s *scoringCluster) checkRemainingScores(job string) {
	s.t.Helper()
	status, body := s.get("/v1/jobs/" + job + "/scores?format=csv")
	for student, want := range map[string]bool{"ada": false, "bob": true} {
		if got := strings.Contains(string(body), maskedID(student)); got != want {
			s.t.Errorf("the scores (status %d) have %s = %t, want %t", status, student, got, want)
		}
	}
}

func TestModelScore_ReadsFileAsTheTrainingJobDid(t *testing.T) {
	long(t)
	t.Parallel()
	const key = "a-key-that-only-this-test-knows"
	url, out := startCluster(t, 1).URL(), filepath.Join(t.TempDir(), "scores.csv")
	log := write(t, "log.csv", strings.Replace(scoringLog(), "student,", "pupil_no,", 1))
	job := fmt.Sprintf(`{name: j, kind: pipeline, data: {events: %q, columns: %s}, mask: {key: "file:%s"}, validate: {duplicates: 1},
		model: {kind: rekt}, train: {epochs: 1}, gates: {auc: 0, accuracy: 0, improvement: 0, quality: false}, register: {model: tutor}}`,
		log, strings.Replace(scoringColumns, "student: student", "student: pupil_no", 1), write(t, "key", key))
	cohort(t, job, nil, "job", "run", "-", "--addr", url).expect(t, 0, "")
	cohort(t, "", nil, "model", "score", "tutor", "--events", log, "--to", log, "--addr", url).expect(t, 2, "the same file")
	cohort(t, "", nil, "model", "score", "tutor", "--events", log, "--to", out, "--addr", url).expect(t, 0, "")
	text, err := os.ReadFile(out)
	if want := mask.New([]byte(key)).Mask("s1") + ","; err != nil || !strings.Contains(string(text), want) || !strings.Contains(string(text), ",a1-") {
		t.Errorf("got %.300q and error %v, want the student %s and the IDs of answers", text, err, want)
	}
}

func TestModelScore_ErrorsNameTheFlag(t *testing.T) {
	t.Parallel()
	for args, flag := range map[string]string{
		"--to s.csv":        "--events",
		"--events attempts": "--to",
		"--events attempts --to https://lake/s.csv":  "--to",
		"--events attempts --to s.csv --at soon":     "--at",
		"--events attempts --to s.csv --zone Mars":   "--zone",
		"--events attempts --to s.csv --format json": "--format",
	} {
		cohort(t, "", nil, append([]string{"model", "score", "tutor"}, strings.Fields(args)...)...).expect(t, 2, flag)
	}
}

func TestModelScore_ReportsUnusableInput(t *testing.T) {
	t.Parallel()
	s := startScoringCluster(t, 1, scoringLog(), "combine", "model: {kind: rekt}")
	if got := s.pipeline.Result["warnings"]; got != nil {
		t.Errorf("got the warnings %s for the training data, want none", got)
	}
	score := func(rows string, flags ...string) outcome {
		events := write(t, "new.csv", "student,item,skill,correct,time\n"+rows)
		return s.try(append([]string{"model", "score", "tutor", "--events", events, "--to", s.bucket.URL("scores/tutor.csv")}, flags...)...)
	}
	const dated, undated = "a,q0,add,1,2024-01-01\na,q1,roots,0,2024-01-02\n", "a,q0,add,1,1\na,q1,sub,0,2\n"
	for want, o := range map[string]outcome{
		`warning: 1 of 2 rows are for skills that are unknown to the model, such as "roots"`: score(dated),
		"without dates, so score.at (--at) is ignored":                                       score(undated, "--at", "2024-02-01"),
		"without dates, so pauses are ignored":                                               score(undated),
	} {
		if o.code != 0 || !strings.Contains(o.out, want) {
			t.Errorf("got exit code %d and %q %q, want %q", o.code, o.out, o.err, want)
		}
	}
	before := string(s.bucket.Object("scores/tutor.csv"))
	if o := score(strings.ReplaceAll(dated, "add", "powers")); o.code == 0 || !strings.Contains(o.err, `"powers"`) {
		t.Errorf("only unknown skills: got exit code %d and %q, want an error that names a skill", o.code, o.err)
	}
	if got := string(s.bucket.Object("scores/tutor.csv")); got != before {
		t.Errorf("got the file %q after the failure, want the earlier scores", got)
	}
}
