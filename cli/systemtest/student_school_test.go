package systemtest

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"cohort/cli/node"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/host"
	"cohort/dataplane/support/poll"
	"cohort/dataplane/support/sleep"
)

// recordSchoolAttempts gives ten attempts to each of count students, and returns their IDs.
func recordSchoolAttempts(t testing.TB, url string, count int) (ids []string) {
	t.Helper()
	api := client.New([]string{url}, client.Options{})
	defer api.Close()
	var senders errgroup.Group
	senders.SetLimit(16)
	for student := range count {
		id := fmt.Sprint("pupil-", student)
		ids = append(ids, id)
		var attempts []wire.Attempt
		for k := range 10 {
			attempts = append(attempts, wire.Attempt{
				ID: fmt.Sprint(id, "-", k), Skill: strconv.Itoa(k % 4), Correct: k%4 > student%3,
				Time: time.Now().Add(time.Duration(k-60) * time.Minute).UnixMicro(),
			})
		}
		senders.Go(func() error {
			_, err := api.SendAttempts(t.Context(), "", id, attempts)
			return err
		})
	}
	if err := senders.Wait(); err != nil {
		t.Fatal(err)
	}
	return ids
}

func TestStudentForget_ErasesAndCertifiesTheStudentsInAFile(t *testing.T) {
	long(t)
	t.Parallel()
	f := &forgetting{t: t}
	f.start()
	ids := recordSchoolAttempts(t, f.url, 13)
	list := strings.Join(ids[1:], "\r\n") + "\n../Unknown\nnobody\n"
	run := func(stdin string, args ...string) outcome {
		return cohort(t, stdin, nil, append(args, "--file", "-", "--addr", f.url)...)
	}
	dir := filepath.Join(t.TempDir(), "certificates")
	run(list, "student", "forget", "ada").expect(t, 2, "not both")
	run("student\n", "student", "forget").expect(t, 2, "has no student IDs")
	run(list, "student", "forget").expect(t, 4, "no data was found for 2 of 14 students")
	run(list, "student", "forget").expect(t, 4, `from stdin: "pupil-1", "pupil-2", "pupil-3", "pupil-4", "pupil-5", ..., "pupil-10"`)
	run("pupil-1|2024\n", "student", "forget", "--unseen").expect(t, 2, "stdin, line 1")
	run("stranger-1\nstranger-2\n", "student", "forget", "--unseen").expect(t, 0, "none of the 2 student IDs has any data")
	run(list, "student", "certificate").expect(t, 2, "--to DIRECTORY")
	run(list, "student", "certificate", "--to", dir).expect(t, 4, "and 4 more")
	run(list, "student", "forget", "--unseen").expect(t, 0, "14 students (2 without data, 0 already erased): 120 attempts")
	repeated := run(list, "student", "forget", "--wait")
	repeated.expect(t, 0, "replaced the files of 14 of 14 students")
	if strings.Contains(repeated.out, ids[1]) {
		t.Errorf("output = %q, want a summary", repeated.out)
	}
	poll.Until(t, "all certificates", func() bool { return run(list, "student", "certificate", "--to", dir).code == 0 })
	if got := len(must(os.ReadDir(dir))); got != 14 {
		t.Errorf("got %d files, want 14", got)
	}
	f.run("student", "certificate", "verify", filepath.Join(dir, "student-pupil-7.json"), "--id", "pupil-7")
	run(ids[0]+"\n"+list, "student", "certificate", "--to", dir).expect(t, 4, "wrote 14 certificates")
}

// BenchmarkStudentForget_School measures the CPU time of the cluster and the CLI, from the request until the certificates are in
// files. The students are in the attempt log, in an exported dataset and in a production model. A fifth as many students remain.
func BenchmarkStudentForget_School(b *testing.B) {
	for _, students := range []int{500, 5_000} {
		b.Run(strconv.Itoa(students), func(b *testing.B) {
			var total time.Duration
			for b.Loop() {
				total += measureSchoolErasure(b, students)
			}
			b.ReportMetric(total.Seconds()/float64(b.N), "cpu-s/op")
			b.ReportMetric(0, "ns/op") // it includes the setup
		})
	}
}

func measureSchoolErasure(b *testing.B, students int) time.Duration {
	b.Helper()
	url := startClusterOf(b, node.Config{Workers: 1}).URL()
	ids := recordSchoolAttempts(b, url, students+students/5)
	run := func(stdin string, args ...string) outcome {
		return cohort(b, stdin, nil, append(args, "--addr", url)...)
	}
	job := pipelineOf("source: {kind: attempts}", "register: {model: tutor, promote: true}",
		"gates: {auc: 0, accuracy: 0, improvement: 0, quality: false}")
	job = strings.Replace(job, "epochs: 2", "epochs: 2, lr: 0.05", 1) // so that the retraining passes its gate
	run("", "job", "run", write(b, "job.yaml", job)).expect(b, 0, "")
	run("", "data", "export", "weekly").expect(b, 0, "")
	if b.Failed() {
		b.FailNow()
	}
	list := strings.Join(ids[:students], "\n")
	dir := b.TempDir()
	awaitCertificates := func(list string) {
		poll.Until(b, "the certificates", func() bool {
			sleep.For(b.Context(), time.Second) // frequent requests would add to the cost
			return run(list, "student", "certificate", "--file", "-", "--to", dir).code == 0
		})
	}

	before := host.CPUTime()
	run(list, "student", "forget", "--file", "-").expect(b, 0, "")
	awaitCertificates(strings.Join(ids[:20], "\n"))
	awaitCertificates(list)
	return host.CPUTime() - before
}
