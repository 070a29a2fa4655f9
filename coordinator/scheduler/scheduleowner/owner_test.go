package scheduleowner_test

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/scheduleowner"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

const (
	head   = "name: weekly\nkind: pipeline\nschedule: '@weekly'\n"
	weekly = head + "source: {kind: lake, lake: {url: /logs}}\n"
	edited = weekly + "train: {epochs: 1}\n"
)

func TestChoose_GivesTheScheduleToWhoeverChangesIt(t *testing.T) {
	type edit = scheduleowner.Edit
	ownedBy := func(owner string) *wire.Schedule { return &wire.Schedule{Name: "weekly", Spec: weekly, Owner: owner} }
	for name, c := range map[string]struct {
		stored *wire.Schedule
		edit   edit
		want   string
	}{
		"new schedule":            {nil, edit{User: "ben", Text: weekly}, "ben"},
		"owner's change":          {ownedBy("ana"), edit{User: "ana", Text: edited}, "ana"},
		"same file":               {ownedBy("ana"), edit{User: "ben", Text: weekly}, "ana"},
		"same file, released":     {ownedBy("ana"), edit{User: "ben", Text: weekly, Release: true}, "ana"},
		"released change":         {ownedBy("ana"), edit{User: "ben", Text: edited, Release: true}, "ben"},
		"no owner, same file":     {ownedBy(""), edit{User: "ben", Text: weekly}, ""},
		"no owner, change":        {ownedBy(""), edit{User: "ben", Text: edited}, "ben"},
		"stored file has a fault": {&wire.Schedule{Spec: "gone: 1", Owner: "ana"}, edit{User: "ben", Text: weekly, Release: true}, "ben"},
	} {
		got, err := scheduleowner.Choose(t.Context(), nil, c.stored, c.edit)
		if err != nil || got != c.want {
			t.Errorf("%s: owner = %q, %v; want %q", name, got, err, c.want)
		}
	}
}

// differenceOf returns the difference for which a colleague's file is refused, or "" if the file is accepted.
func differenceOf(t *testing.T, uploads lake.Blobs, stored, submitted string) string {
	t.Helper()
	schedule := &wire.Schedule{Name: "weekly", Spec: stored, Owner: "ana"}
	_, err := scheduleowner.Choose(t.Context(), uploads, schedule, scheduleowner.Edit{User: "ben", Text: submitted})
	if err == nil {
		return ""
	}
	if refusal, ok := errors.AsType[*wire.Error](err); !ok || refusal.Code != wire.CodeConflict {
		t.Fatalf("error = %v, want a conflict", err)
	}
	difference := strings.TrimPrefix(err.Error(), "ana last changed schedule weekly, and this file differs from it (")
	return strings.TrimSuffix(difference, "): to try this file once, pass --set schedule=null; to replace the schedule, pass --release")
}

func TestChoose_ComparesSettingsAndHidesSecrets(t *testing.T) {
	spec, err := jobfile.ParseSpec("weekly.yaml", []byte(weekly))
	if err != nil {
		t.Fatal(err)
	}
	fromCLI, err := spec.Text()
	if err != nil {
		t.Fatal(err)
	}
	command := func(keys string) string { return weekly + "stages: [{name: fit, kind: exec, exec: {" + keys + "}}]" }
	upload := func(name string) string {
		return head + "data: {events: 'sha256:" + strings.Repeat("a", 64) + "', events_name: " + name + "}"
	}
	for name, c := range map[string]struct{ stored, submitted, want string }{
		"another client":  {fromCLI, "# a comment\n" + weekly, ""},
		"written default": {weekly, strings.Replace(weekly, "'@weekly'", "{cron: '@weekly', zone: UTC}", 1) + "model: {kind: dkt}", ""},
		"current rule":    {weekly, weekly + "train: {batch_scaling: early}", ""},
		"renamed upload":  {upload("log.csv"), upload("copy.csv"), ""},
		"setting":         {weekly + "train: {epochs: 2}", edited, "train.epochs: 1 instead of 2"},
		"earlier rule":    {weekly, weekly + "train: {batch_scaling: large}", `train.batch_scaling: "large" instead of "early"`},
		"public mask key": {weekly, weekly + "mask: {key: public}", `mask.key: "public" instead of none`},
		"filter":          {weekly, weekly + "data: {filter: [{column: email, drop: [kim@example.org]}]}", "data.filter differs"},
		"environment":     {command("command: [sh], env: [T=one]"), command("command: [sh], env: [T=two]"), "stages.fit.exec.env differs"},
		"arguments":       {command("command: [sh, one]"), command("command: [sh, two]"), "stages.fit.exec.command differs"},
		"URL with a query": {
			weekly, strings.Replace(weekly, "/logs", "'s3://logs/?endpoint=secret'", 1), "source.lake.url differs",
		},
	} {
		t.Run(name, func(t *testing.T) {
			if got := differenceOf(t, nil, c.stored, c.submitted); got != c.want {
				t.Errorf("difference = %q, want %q", got, c.want)
			}
		})
	}
}

// packFile returns a zip archive of one file, and of empty files with the other names.
func packFile(t *testing.T, method uint16, content string, others ...string) []byte {
	t.Helper()
	var packed bytes.Buffer
	archive := zip.NewWriter(&packed)
	for _, name := range others {
		if _, err := archive.Create(name); err != nil {
			t.Fatal(err)
		}
	}
	file, err := archive.CreateHeader(&zip.FileHeader{Name: "fit.py", Method: method})
	if err != nil {
		t.Fatal(err)
	}
	_, err = file.Write([]byte(content))
	if err := errors.Join(err, archive.Close()); err != nil {
		t.Fatal(err)
	}
	return packed.Bytes()
}

func TestChoose_ComparesUploadsByTheirFiles(t *testing.T) {
	uploads, err := lake.OpenCache(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	const format = weekly + "stages: [{name: fit, kind: exec, exec: {command: [sh], inputs: [{name: src, from: 'sha256:%s'}]}}]"
	fileWith := func(content []byte) string {
		hash, _, err := uploads.Put(t.Context(), bytes.NewReader(content))
		if err != nil {
			t.Fatal(err)
		}
		return fmt.Sprintf(format, hash)
	}
	const differs = "stages.fit.exec.inputs.src.from differs"
	script := fileWith(packFile(t, zip.Deflate, "one"))
	large := strings.Repeat("x", 20<<20) // more than is kept in memory
	for name, c := range map[string]struct{ stored, submitted, want string }{
		"packed again":        {script, fileWith(packFile(t, zip.Store, "one")), ""},
		"large, packed again": {fileWith(packFile(t, zip.Deflate, large)), fileWith(packFile(t, zip.Store, large)), ""},
		"stored bytecode":     {fileWith(packFile(t, zip.Store, "one", "lib/__pycache__/fit.pyc")), script, ""},
		"removed file":        {fileWith(packFile(t, zip.Store, "one", "lib/fit.py")), script, differs},
		"edited archive":      {script, fileWith(packFile(t, zip.Deflate, "two")), differs},
		"edited file":         {fileWith([]byte("one")), fileWith([]byte("two")), differs},
		"deleted upload":      {fmt.Sprintf(format, strings.Repeat("a", 64)), script, differs},
	} {
		if got := differenceOf(t, uploads, c.stored, c.submitted); got != c.want {
			t.Errorf("%s: difference = %q, want %q", name, got, c.want)
		}
	}
}

func TestChoose_ShortensALongDifference(t *testing.T) {
	got := differenceOf(t, nil, weekly, weekly+"model: {kind: rekt}\nsplit: {seed: 1}\npriority: 1\ndata: {shards: 3}")
	if !strings.HasSuffix(got, " more") {
		t.Errorf("difference = %q, want it to end with the number of further changes", got)
	}
}

func TestCheckRun_RefusesOnlyAColleaguesEdit(t *testing.T) {
	const fresh = "fresh: true\n"
	const gap = head + "source: {kind: lake, lake: {url: /logs}, accept_gap: true}\n"
	type edit = scheduleowner.Edit
	for name, c := range map[string]struct {
		stored, owner string
		edit          edit
		wantRefusal   bool
	}{
		"fresh":                  {weekly, "ana", edit{User: "ben", Text: weekly + fresh}, false},
		"accepted gap":           {weekly, "ana", edit{User: "ben", Text: gap}, false},
		"stored file is fresh":   {weekly + fresh, "ana", edit{User: "ben", Text: gap}, false},
		"another time":           {weekly, "ana", edit{User: "ben", Text: strings.Replace(gap, "@weekly", "@daily", 1)}, false},
		"fresh edit":             {weekly, "ana", edit{User: "ben", Text: edited + fresh}, true},
		"edit that accepts gaps": {edited, "ana", edit{User: "ben", Text: gap}, true},
		"released edit":          {weekly, "ana", edit{User: "ben", Text: edited + fresh, Release: true}, false},
		"owner's edit":           {weekly, "ana", edit{User: "ana", Text: edited + fresh}, false},
		"no owner":               {weekly, "", edit{User: "ben", Text: edited + fresh}, false},
	} {
		err := scheduleowner.CheckRun(t.Context(), nil, &wire.Schedule{Name: "weekly", Spec: c.stored, Owner: c.owner}, c.edit)
		if got := err != nil; got != c.wantRefusal {
			t.Errorf("%s: error = %v, want a refusal: %t", name, err, c.wantRefusal)
		}
	}
}
