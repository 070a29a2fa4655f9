package extract

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
	"cohort/dataplane/settings"
	"cohort/dataplane/support/seedtest"
	"cohort/dataplane/support/tiertest"
	"cohort/worker/team/teamtest"
)

// erasedIDs is a dataplane.Forgotten for the default mask key. It has the ID of each erased student, by masked ID.
type erasedIDs map[string]string

func maskedID(student string) string { return mask.New([]byte(mask.DefaultKey)).Mask(student) }

func (e erasedIDs) Has(student string) bool            { return e[maskedID(student)] != "" }
func (e erasedIDs) FindMasked(_, masked string) string { return e[masked] }

// erase erases a student from the stored answers, and from later reads.
func (p *revisedSeries) erase(student string) {
	p.t.Helper()
	if p.erased == nil {
		p.erased = erasedIDs{}
		p.env.Forgotten = func(context.Context) (dataplane.Forgotten, error) { return p.erased, nil }
	}
	p.erased[maskedID(student)] = student
	successor, err := lake.NewEraser(p.env.Blobs, p.erased).Extraction(p.t.Context(), p.stored.Hash)
	p.mustSucceed(err)
	p.stored.Hash = successor
}

// term takes a pipeline that reads a lake through random weeks, and compares it with the model and the truth.
type term struct {
	*revisedSeries
	truth *truth
	model *model
	names map[string]string // by masked ID

	files             [][]row // nil for a file that has expired
	hasExpired        bool
	knowsTruth        bool // the pipeline has stored every row that matters
	hasWarnedOfTries  bool
	hasWarnedOfTies   bool
	dataset, warnings string
}

func newTerm(t *testing.T, chance *rand.Rand, r rendering) *term {
	m := &term{revisedSeries: newRevisedSeries(t, "lake", "updated"), truth: newTruth(chance, r), model: newModel(), knowsTruth: true}
	m.names = map[string]string{}
	for _, student := range m.truth.students {
		m.names[maskedID(student)] = student
	}
	return m
}

func (m *term) addWeek() {
	m.truth.week()
	rows := m.truth.takeRows(m.truth.chance.IntN(2) == 0)
	var text strings.Builder
	text.WriteString("user,id,problem,school,skill,correct,time,updated\n")
	for _, r := range rows {
		fmt.Fprintf(&text, "%s,%s,%s,%s,%s,%s,%d,%d\n", r.student, r.id, r.item, r.school, r.skill, r.grade, r.time, r.revision)
	}
	if m.truth.export.hasOneName {
		m.files = nil
		m.hasExpired = true
		m.knowsTruth = m.knowsTruth && m.settings.Filter == nil
		m.model.overwrite(rows)
	}
	writeLakeFile(m.t, m.settings, 100+len(m.files), text.String())
	m.files = append(m.files, rows)
	m.readInModel(rows)
}

func (m *term) readInModel(rows []row) {
	m.model.read(slices.DeleteFunc(slices.Clone(rows), func(r row) bool { return m.erased.Has(r.student) }))
}

// expire deletes a file, which the pipeline has read, but not the newest file.
func (m *term) expire() {
	k := m.truth.chance.IntN(len(m.files))
	if k == len(m.files)-1 || m.files[k] == nil {
		return
	}
	m.mustSucceed(os.Remove(filepath.Join(m.settings.Source.Lake.URL, fmt.Sprintf("part%d.csv", 100+k))))
	m.files[k] = nil
	m.hasExpired = true
	m.knowsTruth = m.knowsTruth && m.settings.Filter == nil
}

// toggleFilter adds a filter, or removes it. Either makes the run read the whole source.
func (m *term) toggleFilter() {
	filters := []struct {
		column, value string
		of            func(row) string
	}{
		{"user", "u1", func(r row) string { return r.student }},
		{"problem", "p1", func(r row) string { return r.item }},
		{"skill", "s1", func(r row) string { return r.skill }},
		{"school", "school1", func(r row) string { return r.school }},
	}
	if m.hasExpired {
		filters = filters[:3] // the school of an expired answer is unknown
	}
	f := filters[m.truth.chance.IntN(len(filters))]
	if m.settings.Filter == nil {
		m.settings.Filter = []settings.Filter{{Column: f.column, Drop: []string{f.value}}}
		m.model.excludes = func(r row) bool { return f.of(r) == f.value }
		m.model.bySkill = f.column == "skill"
	} else {
		m.settings.Filter = nil
		m.model.excludes = func(row) bool { return false }
	}
	m.readInModel(slices.Concat(m.files...))
}

func (m *term) eraseStudent() {
	isExact := m.settings.Filter == nil && slices.Equal(m.model.events(), m.truth.events()) && len(m.truth.unsent) == 0
	m.knowsTruth = m.knowsTruth && isExact && m.isDeclared()
	if len(m.truth.students) < 5 {
		return
	}
	student := m.truth.students[m.truth.chance.IntN(len(m.truth.students))]
	if !slices.ContainsFunc(m.model.events(), func(event string) bool { return !strings.HasPrefix(event, student+" ") }) {
		return // a wrong id_unique has given all answers to the student, so the erasure would delete the pipeline's stored answers
	}
	m.truth.erase(student)
	m.model.erase(student)
	m.erase(student)
}

func (m *term) isDeclared() bool {
	return m.model.idUnique != nil && *m.model.idUnique == m.truth.isIDUnique()
}

// step changes the source or the job, and returns the name of the change.
func (m *term) step() string {
	switch m.truth.chance.IntN(9) {
	case 0, 1:
		m.expire()
		m.addWeek()
		return "expiry and week"
	case 2, 3:
		m.toggleFilter()
		return fmt.Sprint("filter ", m.settings.Filter)
	case 4, 5:
		m.declare(declarations()[m.truth.chance.IntN(3)])
		return "id_unique " + describeDeclaration(m.model.idUnique)
	case 6:
		m.eraseStudent()
		m.addWeek()
		return "erasure and week"
	}
	m.addWeek()
	return "week"
}

// extractAsAdvised extracts, and follows the advice of a run that stops because the job does not declare its IDs correctly.
func (m *term) extractAsAdvised() wire.TaskResult {
	m.t.Helper()
	r, err := m.tryExtract()
	switch {
	case err == nil:
		return r
	case m.isDeclared():
		m.t.Fatalf("extraction with the correct id_unique: %v", err)
	case strings.Contains(err.Error(), "would lose all their answers"),
		strings.Contains(err.Error(), "no events") && len(m.model.events()) == 0:
		m.declare(new(m.truth.isIDUnique()))
		return m.extract()
	}
	m.expectError(err, "would count twice")
	m.hasWarnedOfTies = true
	m.settings.Source.AcceptGap = true
	defer func() { m.settings.Source.AcceptGap = false }()
	return m.extract()
}

func (m *term) declare(idUnique *bool) {
	m.model.idUnique = idUnique
	m.settings.Columns.IDUnique = idUnique
}

// run extracts, and checks the dataset.
func (m *term) run() {
	m.t.Helper()
	r := m.extractAsAdvised()
	m.dataset = r.Outputs["dataset"]
	if !strings.Contains(string(r.Result), `"stored":true`) {
		m.warnings = joinedWarnings(m.t, r, nil)
	}
	m.hasWarnedOfTries = m.hasWarnedOfTries || strings.Contains(m.warnings, "second try")
	m.hasWarnedOfTies = m.hasWarnedOfTies || strings.Contains(m.warnings, "the same revision")
	var got []string
	m.mustSucceed(lake.ReadEvents(m.t.Context(), m.env.Blobs, m.dataset, func(e dataplane.Event) error {
		got = append(got, describeEvent(m.names[e.Student], e.Item, e.Skill, e.Correct, e.Time/1e6))
		return nil
	}))
	slices.Sort(got)
	if diff := cmp.Diff(m.model.events(), got); diff != "" {
		m.t.Fatalf("events (-model +got):\n%s", diff)
	}
	if strings.Contains(m.warnings, "were dropped") {
		m.t.Fatalf("warnings = %q, want no lost answers", m.warnings)
	}
	isComplete := m.knowsTruth && m.settings.Filter == nil && len(m.truth.unsent) == 0 && !m.hasWarnedOfTries
	isSilent := m.model.idUnique == nil && !strings.Contains(m.warnings, "id_unique")
	want := m.truth.events()
	if m.hasWarnedOfTies { // the dataset keeps both forms of some answers
		got = slices.DeleteFunc(got, func(event string) bool { return !slices.Contains(want, event) })
		got = slices.Compact(got)
		want = slices.Compact(want)
	}
	if diff := cmp.Diff(want, got); isComplete && (m.isDeclared() || isSilent) && diff != "" {
		m.t.Fatalf("events (-truth +got):\n%s", diff)
	}
}

// play runs the pipeline after each of some random steps.
func (m *term) play(steps int) {
	t := m.t
	m.addWeek()
	m.run()
	for range steps {
		t.Log(m.step())
		m.run()
		if m.truth.chance.IntN(3) > 0 {
			continue
		}
		reread := m.reread()
		if got := reread.Outputs["dataset"]; got != m.dataset {
			t.Fatalf("a reread gives the dataset %s, want %s", got, m.dataset)
		}
		m.stored.Hash = reread.Outputs["extraction"]
		t.Log("reread")
	}
	m.addWeek()
	before := m.stored
	m.run()
	m.stored = before
	m.settings.Source.AcceptGap = m.truth.export.hasOneName
	together, err := teamtest.StartTeam(t, 3, m.env, m.extraction(), Tasks().Run).Finish()
	m.mustSucceed(err)
	if got := together.Outputs["dataset"]; got != m.dataset {
		t.Errorf("three workers give the dataset %s, want %s", got, m.dataset)
	}
}

func TestTerm_EqualsModelAfterEveryStep(t *testing.T) {
	t.Parallel()
	seed := seedtest.Seed(t)
	for n := range tiertest.Pick[uint64](8, 80) {
		t.Run(fmt.Sprint("term ", n), func(t *testing.T) {
			t.Parallel()
			chance := rand.New(rand.NewPCG(seed, n))
			m := newTerm(t, chance, max(rendering(n%8)-3, changeFeed)) // most kinds of change occur only in a change feed
			m.play(12)
		})
	}
}

func TestTerm_OfSnapshotsEqualsModelAfterEveryStep(t *testing.T) {
	t.Parallel()
	seed := seedtest.Seed(t)
	renderings := []rendering{changeFeed, changeFeed, teamRows, sharedQuizIDs, attemptNumbers}
	for n := range tiertest.Pick[uint64](8, 160) {
		e := export{isSnapshot: true, isRolling: n&1 != 0, hasOneName: n&2 != 0, keepsRevisions: n&4 != 0}
		t.Run(fmt.Sprintf("term %d", n), func(t *testing.T) {
			t.Parallel()
			t.Logf("%+v", e)
			chance := rand.New(rand.NewPCG(seed, n))
			m := newTerm(t, chance, renderings[int(n/8)%len(renderings)])
			m.truth.export = e
			m.declare(declarations()[chance.IntN(3)])
			m.play(8)
		})
	}
}
