package state_test

import (
	"strings"
	"testing"

	"cohort/coordinator/cluster/explain"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// researchVersion registers a version through a researcher's job, and returns its number.
func (l *log) researchVersion(job, weights string) int {
	l.t.Helper()
	j := wire.Job{ID: job, Name: job, RegisterOnly: true, ByResearcher: true}
	l.must(wire.CmdSubmitJob, wire.SubmitJob{Job: j, Stages: l.lifeOf(weights)})
	return l.ends(job, weights, asIs)
}

func TestVersionNamed_LatestSkipsResearchersVersions(t *testing.T) {
	for name, c := range map[string]struct {
		prepare func(*log)
		want    int
	}{
		"unreleased":                   {func(*log) {}, 1},
		"archived":                     {func(l *log) { l.must(wire.CmdPromote, to(2, wire.Archived)) }, 1},
		"in staging":                   {func(l *log) { l.must(wire.CmdPromote, to(2, wire.Staging)) }, 2},
		"in production":                {func(l *log) { l.must(wire.CmdPromote, to(2, wire.Production)) }, 2},
		"an operator registers it too": {func(l *log) { l.version("again", "w2", asIs) }, 2},
		"a researcher repeats another": {func(l *log) { l.researchVersion("again", "w1") }, 1},
	} {
		t.Run(name, func(t *testing.T) {
			l := registryAt(t, wire.FeatureLevel)
			l.version("regular", "w1", asIs)
			l.researchVersion("trial", "w2")
			c.prepare(l)

			got, _ := l.s.Read().VersionNamed(nil, rasch, wire.Latest)
			if got.Version != c.want {
				t.Errorf("latest = %d, want %d", got.Version, c.want)
			}
			if refused := got.RefuseUnnamed(); refused != nil {
				t.Errorf("the latest version is refused: %v", refused)
			}
		})
	}
}

func TestVersionNamed_LatestFindsAResearchersOwnModelOnlyForReading(t *testing.T) {
	l := registryAt(t, wire.FeatureLevel)
	l.researchVersion("first", "w1")
	l.researchVersion("second", "w2")
	got, ok := l.s.Read().VersionNamed(nil, rasch, wire.Latest)
	if !ok || got.Version != 2 {
		t.Fatalf("latest = %+v, want version 2", got)
	}
	if got.RefuseUnnamed() == nil {
		t.Error("the version may be released without its name, want a refusal")
	}
}

func TestResearchersVersion_IsNotSuggestedForARelease(t *testing.T) {
	l := registryAt(t, wire.FeatureLevel)
	l.version("regular", "w1", asIs)
	l.researchVersion("trial", "w2")
	v := l.s.Read()
	m, _ := v.Model(nil, rasch)
	for _, version := range v.Versions(nil, rasch) {
		hasCaution := v.DeployCaution(m, version) != ""
		if want := version.Version == 2; hasCaution != want {
			t.Errorf("version %d has a caution: %t, want %t", version.Version, hasCaution, want)
		}
	}
	if items := explain.Attention(v, nil, l.now); len(items) != 1 || items[0].Version != 1 {
		t.Errorf("the overview lists %+v, want only version 1", items)
	}
}

func TestAdviseOnRelease_RefersAResearcherToAnOperator(t *testing.T) {
	l := registryAt(t, wire.FeatureLevel)
	number := l.researchVersion("trial", "w1")
	version, _ := l.s.Read().Version(nil, rasch, number)
	if got := l.s.Read().AdviseOnRelease(version, "trial"); !strings.Contains(got, "an operator must run") {
		t.Errorf("advice = %q, want it to name an operator", got)
	}
}

func TestPutToken_RefusesAResearcherDuringAnUpgrade(t *testing.T) {
	c := newTokenRecord("ben", 0)
	c.Token.Role = wire.AccessResearcher
	newLogAt(t, featurelevel.Researchers).must(wire.CmdPutToken, c)
	// The request table stores the text, so it must be that of the previous release.
	newLogAt(t, featurelevel.Researchers-1).declined(wire.CmdPutToken, c, wire.CodeInvalid, `role "researcher" is unknown`)
}
