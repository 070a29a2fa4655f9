package state

import (
	"strings"
	"testing"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// The model m moves from the course "old" to "new" with its history. Each resolution's item names its model and its course.
func TestResolutions_FollowTheAnswers(t *testing.T) {
	t.Parallel()
	s := New()
	txn := s.db.Txn(true)
	for k, course := range []wire.CourseSettings{{Course: "old"}, {Course: "new", KeepHistory: true}, {Course: "fresh"}} {
		if err := txn.Insert(tableVersions, &wire.ModelVersion{Model: "m", Version: k + 1, Manifest: course.Course, Created: int64(k), CourseSettings: course}); err != nil {
			t.Fatal(err)
		}
	}
	txn.Commit()
	apply := func(n wire.Number, body any) {
		env := must(Envelope(n, body, "test", ""))
		env.Time = 1 // before the version in the course "fresh"
		if out := s.Apply(s.Read().Index()+1, env); out.Code != wire.OK {
			t.Fatal(out)
		}
	}
	check := func(reader AnswerReader, want string) {
		t.Helper()
		var items []string
		for _, r := range s.Read().Resolutions(nil, reader) {
			items = append(items, r.Item)
		}
		if got := strings.Join(items, " "); got != want {
			t.Errorf("%+v: got %q, want %q", reader, got, want)
		}
	}
	apply(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: featurelevel.InheritedResolutions - 1})
	for _, item := range []string{"m/deleted", "m/old", "n/old", "m/new", "n/new", "n/other", "n/"} {
		model, course, _ := strings.Cut(item, "/")
		apply(wire.CmdResolveItem, wire.ResolveItem{Resolution: wire.ItemResolution{Model: model, Course: course, Item: item, Verdict: wire.VerdictWrongKey}})
	}
	check(s.Read().VersionReader("m", 2), "m/new n/new")

	apply(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: featurelevel.InheritedResolutions})
	const all = "m/deleted m/old n/old m/new n/new"
	check(s.Read().VersionReader("m", 1), "m/old n/old m/new")
	check(s.Read().VersionReader("m", 2), all)
	check(s.Read().VersionReader("m", 3), "")
	check(ServingReader("m", wire.CourseSettings{}), all)
	check(JobReader("m", wire.CourseSettings{}), "")
	check(JobReader("m", wire.CourseSettings{Course: "next", KeepHistory: true}), all)
	check(JobReader("m", wire.CourseSettings{Course: "new"}), "m/new n/new")
	check(JobReader("stranger", wire.CourseSettings{Course: "new", KeepHistory: true}), "m/new n/new")
}
