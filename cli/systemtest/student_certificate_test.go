package systemtest

import (
	"crypto/ed25519"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"cohort/coordinator/wire"
	"cohort/dataplane/mask"
	"cohort/dkt/simulate"
)

// certificateOf writes a signed erasure certificate for the student "ada", and a file with the matching public key.
func certificateOf(t *testing.T, models ...wire.CleanedModel) (file, keys string) {
	t.Helper()
	public, private, err := ed25519.GenerateKey(nil)
	if err != nil {
		t.Fatal(err)
	}
	salt := []byte("salt")
	s, err := wire.SignErasure(wire.ErasureCertificate{
		FormatVersion: wire.ErasureFormat, Statement: "She is forgotten.", Salt: salt, ID: wire.HashStudent(salt, "ada"), Erased: 1, Models: models,
	}, private)
	if err != nil {
		t.Fatal(err)
	}
	text := func(v any) string {
		text, err := json.MarshalIndent(v, "", " ")
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	return write(t, "certificate.json", text(s)), write(t, "keys.json", text([]wire.SigningKey{{ID: wire.KeyID(public), Public: public}}))
}

func TestErasureCertificate_IsVerifiedOffline(t *testing.T) {
	t.Parallel()
	file, keys := certificateOf(t)
	_, otherKeys := certificateOf(t)
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	altered := write(t, "altered.json", strings.Replace(string(text), "She", "He", 1))
	for _, c := range []struct {
		args string
		code int
		part string
	}{
		{file + " --id ada --key " + keys, 0, ""},
		{file + " --id bob --key " + keys, 1, "not a certificate for the student"},
		{file + " --key " + otherKeys, 1, "does not know"},
		{altered + " --key " + keys, 1, "was altered"},
		{keys + " --key " + keys, 1, "is not a certificate"},
		{file + " --key " + file, 1, "is not a list of keys"},
		{"nowhere.json --key " + keys, 4, "nowhere.json"},
		{"", 2, "requires a certificate FILE"},
	} {
		o := cohort(t, "", nil, append([]string{"student", "certificate", "verify"}, strings.Fields(c.args)...)...)
		if o.expect(t, c.code, c.part); c.code == 0 && !strings.Contains(o.out, "She is forgotten.") {
			t.Errorf("%q", o.out)
		}
	}
	cohort(t, "", nil, "student", "certificate", "ada", "--data", file).expect(t, 2, "--data applies only to")
	cohort(t, "", nil, "student", "certificate", "ada", "bob").expect(t, 2, "unexpected argument")
}

// Retraining on the remaining data gives the certified weights. Retraining on other data fails verification.
func TestErasureCertificate_IsVerifiedByRetraining(t *testing.T) {
	long(t)
	t.Parallel()
	events := simulated(t, simulate.Config{Students: 60, Skills: 5, Answers: 12, Seed: 3})
	job := pipelineOf(`data: {events: "events.csv"}`)
	made := final(t, cohort(t, strings.Replace(job, "events.csv", events, 1), nil, "job", "run", "-", "-q", "-o", "json", "--addr", startCluster(t, 1).URL()))
	current := wire.CurrentVersion{
		Version: 2, WeightsHash: hashOf(t, made), Events: 707, Students: 60, JobFile: job, Mask: mask.New([]byte(mask.DefaultKey)).Fingerprint(),
	}
	file, keys := certificateOf(t, wire.CleanedModel{Model: "dkt", Current: &current})
	cohort(t, "", nil, "student", "certificate", "verify", file, "--key", keys, "--data", events).expect(t, 0, "")
	later := current
	later.ReadingLevel = wire.FeatureLevel + 1
	laterFile, laterKeys := certificateOf(t, wire.CleanedModel{Model: "dkt", Current: &later})
	o := cohort(t, "", nil, "student", "certificate", "verify", laterFile, "--key", laterKeys, "--data", events)
	o.expect(t, 1, "the certificate's reading_level")
	// This certificate claims one student fewer than the file has, as if the file still contained the erased student.
	// Verification must fail on the counts, even though the weights match.
	current.Students, current.Events = 59, 695
	with, key := certificateOf(t, wire.CleanedModel{Model: "dkt", Current: &current})
	cohort(t, "", nil, "student", "certificate", "verify", with, "--key", key, "--data", events).expect(t, 1, "the file has 707 events of 60 students, but the certificate has 695 events of 59")

	text, err := os.ReadFile(events)
	if err != nil {
		t.Fatal(err)
	}
	rows := strings.SplitAfter(string(text), "\n")
	fewer := filepath.Join(t.TempDir(), "fewer.csv")
	if err := os.WriteFile(fewer, []byte(strings.Join(rows[:len(rows)-100], "")), 0o600); err != nil {
		t.Fatal(err)
	}
	o = cohort(t, "", nil, "student", "certificate", "verify", file, "--key", keys, "--data", fewer)
	o.expect(t, 1, "the certified weights are sha256:"+hashOf(t, made))
}

// Commands report a version whose weights were deleted as forgotten, rather than as corrupt.
func TestErasedVersion_IsNotReportedAsCorrupt(t *testing.T) {
	t.Parallel()
	v := wire.ModelVersion{Model: "dkt", Version: 1, Stage: wire.Archived, Manifest: strings.Repeat("a", 64), Remaining: &wire.RemainingData{Since: 1_766_232_000_000}}
	replies := map[string]any{
		"/v1/models/dkt/versions/1": wire.VersionView{ModelVersion: v},
		"/v1/models/dkt":            wire.ModelView{Model: wire.Model{Name: "dkt", Versions: 1}, List: []wire.ModelVersion{v}},
	}
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		reply, ok := replies[r.URL.Path]
		if !ok {
			w.WriteHeader(http.StatusNotFound)
			reply = wire.Error{Code: wire.CodeNotFound, Message: "not there"}
		}
		if err := json.NewEncoder(w).Encode(reply); err != nil {
			t.Error(err)
		}
	}))
	t.Cleanup(s.Close)
	for _, c := range []struct {
		args string
		code int
		out  string
		err  string
	}{
		{"verify dkt@1", 5, "", "dkt@1 is forgotten"},
		{"export dkt@1 --file -", 5, "", "dkt@1 is forgotten"},
		{"show dkt@1", 0, "erased since 2025-12-20T12:00:00Z", ""},
		{"list dkt", 0, "archived, forgotten", ""},
	} {
		o := cohort(t, "", nil, append(append([]string{"model"}, strings.Fields(c.args)...), "--addr", s.URL)...)
		if o.expect(t, c.code, c.err); !strings.Contains(o.out, c.out) {
			t.Errorf("%s: %q lacks %q", c.args, o.out, c.out)
		}
	}
}
