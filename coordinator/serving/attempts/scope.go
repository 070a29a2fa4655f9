package attempts

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/student/advice"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/support/lru"
	"cohort/dataplane/table/value"
)

// Scope is the part of the attempt log that a model version sees. It never changes. A nil Scope includes every attempt.
type Scope struct {
	wire.CourseSettings
	model  string
	skills *Skills        // nil if the version's skills are not available; every skill then counts as known
	policy *advice.Course // nil if skills is nil
	key    string

	multiSkill       string // see wire.ModelManifest
	reportsMastery   bool
	confirmsProgress bool // see wire.ModelManifest
}

// NewScope returns a scope without a list of the model's skills, in which every skill counts as known. model may be
// empty.
func NewScope(model string, c wire.CourseSettings) *Scope {
	key := fmt.Sprintf("%s\x00%s\x00%t", model, c.Course, c.KeepHistory)
	return &Scope{CourseSettings: c, model: model, key: key}
}

// withManifest returns a copy of the scope that has a version's skills and curriculum.
func (s Scope) withManifest(m *wire.ModelManifest, hash string) *Scope {
	s.skills = NewSkills(m.Skills)
	s.skills.acceptsAll = m.Spec.Describe().Untrained
	s.policy = advice.NewCourse(m.Skills, m.Curriculum)
	s.reportsMastery = m.Spec.Describe().Mastery
	s.multiSkill = m.MultiSkill
	s.confirmsProgress = m.ConfirmsProgress
	s.key += "\x00" + hash
	return &s
}

// Key identifies the scope: scopes with the same key include the same attempts.
func (s *Scope) Key() string {
	if s == nil {
		return ""
	}
	return s.key
}

// Skills returns the skills that the version knows, or nil if they are not available.
func (s *Scope) Skills() *Skills {
	if s == nil {
		return nil
	}
	return s.skills
}

// Policy returns the version's data for the policy that chooses the next question. If the version's skills are not
// available, the result has only the default parameters.
func (s *Scope) Policy() *advice.Course {
	if s == nil || s.policy == nil {
		return advice.NewCourse(nil, nil)
	}
	return s.policy
}

// ConfirmsProgress returns wire.ModelManifest.ConfirmsProgress, or false if the manifest is not available.
func (s *Scope) ConfirmsProgress() bool { return s != nil && s.confirmsProgress }

// ReportsMastery reports whether the version has a mastery and a prediction for every practised skill, even outside its vocabulary.
func (s *Scope) ReportsMastery() bool { return s != nil && s.reportsMastery }

// InputSkill returns the name by which the version's network knows an answer or a question. If the list of skills is not empty,
// skill must be their combined name.
func (s *Scope) InputSkill(skill string, skills wire.SkillList) string {
	if skills == "" || s == nil || (s.multiSkill != lake.First && s.multiSkill != lake.Repeat) {
		return skill
	}
	if !s.confirmsProgress && s.skills.Has(skill) {
		return skill // the version was trained when the log had only combined names
	}
	return slices.Min(skills.Names()) // a dataset sorts the skills of an answer, so training took this skill as the first
}

// Reader returns the value that selects the resolutions of the scope's answers.
func (s *Scope) Reader() state.AnswerReader {
	if s == nil {
		return state.AnswerReader{}
	}
	return state.ServingReader(s.model, s.CourseSettings)
}

func (s *Scope) course() string {
	if s == nil {
		return ""
	}
	return s.Course
}

// Includes reports whether the version sees an attempt.
func (s *Scope) Includes(a *wire.Attempt) bool {
	return s.includes(destination{model: a.Model, course: a.Course}, a.Skill, a.Skills)
}

func (s *Scope) includesEntry(e *entry) bool { return s.includes(e.destination, e.Skill, e.Skills) }

// includes reports whether the version sees an attempt on a skill that was sent to the given destination. An attempt
// has no model if it was recorded below featurelevel.Courses or without a scope.
func (s *Scope) includes(to destination, skill string, listed wire.SkillList) bool {
	if s == nil {
		return true
	}
	isForThisModel := to.model == s.model
	hasNoModel := to.model == ""
	if s.Course == "" {
		// Attempts that were sent to this model count regardless of their course. Otherwise a rollback to a version
		// without a course would hide answers.
		return hasNoModel || isForThisModel || (to.course == "" && anySkill(skill, listed, s.knows))
	}
	if to.course == s.Course {
		return true
	}

	// Attempts from outside the course count only as history that the version keeps.
	if !s.KeepHistory {
		return false
	}
	return isForThisModel || (hasNoModel && anySkill(skill, listed, s.accepts))
}

// anySkill reports whether an attempt's skill, or any skill in its list, passes a test.
func anySkill(skill string, listed wire.SkillList, test func(string) bool) bool {
	return test(skill) || slices.ContainsFunc(listed.Names(), test)
}

// accepts is like Skills.Accepts, but returns true if the version's skills are not available.
func (s *Scope) accepts(skill string) bool { return s.skills == nil || s.skills.Accepts(skill) }

// knows is like Skills.Has, but returns true if the version's skills are not available.
func (s *Scope) knows(skill string) bool { return s.skills == nil || s.skills.Has(skill) }

// Skills is the set of skills that a model knows.
type Skills struct {
	names      *value.Vocabulary
	acceptsAll bool
}

// NewSkills returns the set of the given skills.
func NewSkills(names []string) *Skills { return &Skills{names: value.NewVocabulary(names)} }

// Accepts reports whether the model can use answers on a skill. A trained model accepts the skills that it knows. An
// untrained model accepts every skill. It knows none, so that it claims no attempts of other models.
func (s *Skills) Accepts(name string) bool { return s.acceptsAll || s.Has(name) }

// Has reports whether the model knows a skill. It accepts the same spellings as a replica.
func (s *Skills) Has(name string) bool {
	if s.hasSpelling(name) {
		return true
	}

	// The training data may spell the skill 12 as 12.0.
	isWholeNumber := value.WithoutDecimals(name+".0") == name
	if isWholeNumber && s.hasSpelling(name+".0") {
		return true
	}

	// The name may list several skills, which the model knows as one combined skill.
	if !strings.Contains(name, dataplane.SkillsBetween) {
		return false
	}
	parts := strings.Split(name, dataplane.SkillsBetween)
	return s.hasSpelling(dataplane.CombineSkills(parts))
}

func (s *Skills) hasSpelling(name string) bool {
	_, ok := s.names.Find(name)
	return ok
}

const (
	cachedSkills    = 1_000_000        // maximum total number of skills and items in the cached scopes
	manifestTimeout = 2 * time.Second  // timeout for reading a manifest
	manifestRetry   = 10 * time.Second // delay before a failed read is retried
)

// loadedScope is the result of reading a version's manifest.
type loadedScope struct {
	scope    *Scope
	size     int // number of skills and items
	err      error
	failedAt time.Time
}

func newScopeCache() *lru.Cache[string, *loadedScope] {
	const overhead = 100 // the fixed cost of a scope, counted as this many skills
	return lru.New(cachedSkills, func(_ string, s *loadedScope) int64 { return int64(overhead + s.size) })
}

// ScopeOf returns the scope of a model version. If the version does not exist, the scope has no course. If the version
// has no weights or no manifest, the scope lacks the skills.
//
// If the manifest cannot be read, ScopeOf returns the error together with a scope that lacks the skills, so that
// attempts can still be stored in the right course. That result is cached for manifestRetry.
func (l *Log) ScopeOf(ctx context.Context, model string, version int) (*Scope, error) {
	view := l.State.Read()
	v, ok := view.Version(nil, model, version)
	if !ok {
		return NewScope(model, wire.CourseSettings{}), nil
	}
	if !v.HasWeights() || v.Manifest == "" || view.IsWrittenOff(v.Manifest) {
		return NewScope(model, v.CourseSettings), nil
	}

	loaded := l.scopes.Get(v.Manifest)
	isRetryDue := loaded != nil && loaded.err != nil && time.Since(loaded.failedAt) > manifestRetry
	if loaded == nil || isRetryDue {
		loaded = l.loadScope(ctx, v)
		l.scopes.Put(v.Manifest, loaded)
	}
	return loaded.scope, loaded.err
}

// loadScope builds a version's scope from its manifest. If that fails, the result has a scope without the skills.
func (l *Log) loadScope(ctx context.Context, v *wire.ModelVersion) *loadedScope {
	// The result is shared, so a client that disconnects must not cancel the read.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), manifestTimeout)
	defer cancel()

	scope := NewScope(v.Model, v.CourseSettings)
	manifest, err := l.readManifest(ctx, v.Manifest)
	if err != nil {
		err = fmt.Errorf("read the manifest of %s@%d: %w", v.Model, v.Version, err)
		return &loadedScope{scope: scope, err: err, failedAt: time.Now()}
	}
	scope = scope.withManifest(manifest, v.Manifest)
	return &loadedScope{scope: scope, size: scope.policy.Size()}
}

func (l *Log) readManifest(ctx context.Context, hash string) (*wire.ModelManifest, error) {
	text, err := lake.Read(ctx, l.Blobs, hash)
	if err != nil {
		return nil, err
	}
	var manifest wire.ModelManifest
	if err := json.Unmarshal(text, &manifest); err != nil {
		return nil, err
	}
	return &manifest, nil
}
