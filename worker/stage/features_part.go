package stage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"

	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dkt/feature"
	"cohort/dkt/sequence"
	"cohort/worker/task"
	"cohort/worker/team"
)

// featurePart is one part of the tables of students and of their skills.
type featurePart struct {
	users, skills    lake.TablePart
	events, students int64
	kept             int64 // students whose rows come from the earlier set
	skillNames       map[string]bool

	unknown int    // students without a fold
	example string // the masked ID of one such student
}

// featureBytesPerEvent is the memory that a part's events and tables take, if the events have dates and UUIDs.
const featureBytesPerEvent = 200

// buildStudentTables builds the tables of students and of their skills, part by part.
func (f *featureBuilder) buildStudentTables(ctx context.Context) error {
	f.set.NewTable(feature.Users, []string{"student"}, feature.UserTable(nil))
	f.set.NewTable(feature.Skills, []string{"student", "skill"}, feature.SkillTable(nil))
	parts := make([]featurePart, len(f.manifest.Parts))
	costs := make([]int64, len(parts))
	for k, p := range f.manifest.Parts {
		costs[k] = p.Events
	}
	pass := team.Pass[featureBuilder, featurePart]{
		Env: f.env, Name: "computing features", BytesPerEvent: featureBytesPerEvent,
		Compute: func(ctx context.Context, f *featureBuilder, k int) (featurePart, error) { return f.buildPart(ctx, k) },
	}
	// The stage has no team, because the item difficulties need every first attempt on one worker.
	if err := pass.Update(ctx, nil, f, costs, parts); err != nil {
		return err
	}
	return f.mergeParts(parts)
}

func (f *featureBuilder) mergeParts(parts []featurePart) error {
	unknown := 0
	example := ""
	for _, p := range parts {
		f.set.Table(feature.Users).Keep(p.users)
		f.set.Table(feature.Skills).Keep(p.skills)
		f.set.Events += p.events
		f.set.Students += p.students
		f.kept += p.kept
		maps.Copy(f.skills, p.skillNames)
		unknown += p.unknown
		example = cmp.Or(p.example, example)
	}
	if unknown > 0 {
		return task.Inputf("split: %d of %d students have no fold in the fold file, including the student with the masked ID %s", unknown,
			f.set.Students, example)
	}
	return nil
}

// buildPart builds part k of the users and skills tables. If the part's events and the cutoff time are unchanged, it
// reuses the whole part of the earlier set. Otherwise it reuses the rows of students whose events have not changed.
func (f *featureBuilder) buildPart(ctx context.Context, k int) (featurePart, error) {
	whole, err := f.isPartUnchanged(ctx, k)
	if err != nil {
		return featurePart{}, err
	}
	p := &partBuilder{features: f, users: feature.UserTable(nil), skills: feature.SkillTable(nil), whole: whole}
	p.built.skillNames = map[string]bool{}
	if f.base != nil && !whole {
		if err := p.open(ctx, k); err != nil {
			return p.built, err
		}
	}
	if err := f.manifest.ReadPartStudents(ctx, f.env.Blobs, k, p.addStudent); err != nil {
		return p.built, fmt.Errorf("dataset %s, %w", f.set.Dataset, err)
	}
	if whole {
		p.built.users = f.base.Table(feature.Users).Parts[k]
		p.built.skills = f.base.Table(feature.Skills).Parts[k]
		p.built.kept = p.built.users.Rows
		return p.built, nil
	}
	if p.built.users, err = f.set.Table(feature.Users).WritePart(ctx, f.env.Blobs, k, p.users); err != nil {
		return p.built, err
	}
	p.built.skills, err = f.set.Table(feature.Skills).WritePart(ctx, f.env.Blobs, k, p.skills)
	return p.built, err
}

// isPartUnchanged reports whether part k of the earlier set can be used as it is, and is still in
// the blob store.
func (f *featureBuilder) isPartUnchanged(ctx context.Context, k int) (bool, error) {
	if f.base == nil || f.base.Cut != f.set.Cut || f.base.Sources[k] != f.set.Sources[k] {
		return false, nil
	}
	for _, name := range []string{feature.Users, feature.Skills} {
		hash := f.base.Table(name).Parts[k].Hash
		if hash == "" {
			continue
		}
		if has, err := f.env.Blobs.Has(ctx, hash); err != nil || !has {
			return false, err
		}
	}
	return true, nil
}

// partBuilder builds one part of the users and skills tables. It reuses rows from the same part of the earlier feature
// set.
type partBuilder struct {
	features      *featureBuilder
	built         featurePart
	users, skills *dataplane.Table
	whole         bool // the earlier set's part is reused unchanged, so no rows are built

	oldUsers, oldSkills *dataplane.Table // the earlier set's tables, or nil
	nextUser, nextSkill int              // cursors into oldUsers and oldSkills
}

// open reads part k of the earlier set. If the part is missing or corrupt, all of its students are recomputed.
func (p *partBuilder) open(ctx context.Context, k int) error {
	users, err := p.features.base.Table(feature.Users).Read(ctx, p.features.env.Blobs, k)
	if err != nil {
		return p.skipBase(err)
	}
	skills, err := p.features.base.Table(feature.Skills).Read(ctx, p.features.env.Blobs, k)
	if err != nil {
		return p.skipBase(err)
	}
	if users.SameColumns(p.users) && skills.SameColumns(p.skills) {
		p.oldUsers = users
		p.oldSkills = skills
	}
	return nil
}

// skipBase handles an error from reading the earlier set. If that set is missing or corrupt, it logs a warning and
// returns nil, so that the part is built from scratch.
func (p *partBuilder) skipBase(err error) error {
	if !errors.Is(err, lake.ErrNotFound) && !errors.Is(err, lake.ErrCorrupt) {
		return fmt.Errorf("read the earlier feature set: %w", err)
	}
	p.features.env.Logger.Warn("a part of the earlier feature set is not used: its students are computed", "error", err)
	return nil
}

// addStudent counts a student's events before the cutoff time, and adds the student's rows to the tables.
func (p *partBuilder) addStudent(events []dataplane.Event) error {
	for len(events) > 0 && !p.features.isBeforeCutoff(&events[len(events)-1]) {
		events = events[:len(events)-1]
	}
	if len(events) == 0 {
		return nil
	}
	id := events[0].Student
	p.countStudent(id, events)
	if !p.whole && !p.reuseRows(id, events) {
		p.computeRows(id, events)
	}
	return nil
}

func (p *partBuilder) countStudent(id string, events []dataplane.Event) {
	built := &p.built
	built.events += int64(len(events))
	built.students++
	for k := range events {
		skill := events[k].Skill
		isRepeated := k > 0 && skill == events[k-1].Skill
		if !isRepeated && !built.skillNames[skill] {
			built.skillNames[strings.Clone(skill)] = true
		}
	}
	f := p.features
	switch part, ok := f.partOf(id); {
	case !ok:
		built.unknown++
		built.example = strings.Clone(id)
	case part == sequence.Train:
		f.mu.Lock()
		defer f.mu.Unlock()
		f.items.Add(id, events)
	}
}

func (p *partBuilder) computeRows(id string, events []dataplane.Event) {
	f := p.features
	s := feature.NewStudent(id, f.settings)
	for _, e := range events {
		s.Add(e)
	}
	users := feature.UserTable([]feature.UserRow{s.Row(f.s.Cut)})
	skills := feature.SkillTable(s.Skills())
	p.users.Append(users, 0, users.Rows())
	p.skills.Append(skills, 0, skills.Rows())
}

// reuseRows copies a student's rows from the earlier set, if they were computed from the same
// events. It reports whether it did.
func (p *partBuilder) reuseRows(id string, events []dataplane.Event) bool {
	if p.oldUsers == nil {
		return false
	}
	ids := p.oldUsers.Columns[0].Texts
	for p.nextUser < len(ids) && ids[p.nextUser] < id {
		p.nextUser++
	}
	if p.nextUser == len(ids) || ids[p.nextUser] != id || p.oldUsers.Column(feature.HistoryColumn).Texts[p.nextUser] != feature.Digest(events) {
		return false
	}
	at := p.users.Rows()
	p.users.Append(p.oldUsers, p.nextUser, p.nextUser+1)
	feature.Recut(p.users, at, p.features.settings, p.features.s.Cut)
	ids = p.oldSkills.Columns[0].Texts
	for p.nextSkill < len(ids) && ids[p.nextSkill] < id {
		p.nextSkill++
	}
	from := p.nextSkill
	for p.nextSkill < len(ids) && ids[p.nextSkill] == id {
		p.nextSkill++
	}
	p.skills.Append(p.oldSkills, from, p.nextSkill)
	p.built.kept++
	return true
}
