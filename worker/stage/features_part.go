package stage

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dkt/feature"
)

// buildStudentTables builds the tables of students and of their skills, part by part.
func (f *featureBuilder) buildStudentTables(ctx context.Context) error {
	f.set.NewTable(feature.Users, []string{"student"}, feature.UserTable(nil))
	f.set.NewTable(feature.Skills, []string{"student", "skill"}, feature.SkillTable(nil))
	for k := range f.manifest.Parts {
		if err := f.buildPart(ctx, k); err != nil {
			return err
		}
	}
	if f.unknown > 0 {
		return inputf("split: %d of %d students have no fold in the fold file, including the student with the masked ID %s", f.unknown,
			f.set.Students, f.example)
	}
	return nil
}

// buildPart builds part k of the users and skills tables. If the part's events and the cutoff time are unchanged, it
// reuses the whole part of the earlier set. Otherwise it reuses the rows of students whose events have not changed.
func (f *featureBuilder) buildPart(ctx context.Context, k int) error {
	users := f.set.Table(feature.Users)
	skills := f.set.Table(feature.Skills)
	whole, err := f.isPartUnchanged(ctx, k)
	if err != nil {
		return err
	}
	p := &partBuilder{features: f, users: feature.UserTable(nil), skills: feature.SkillTable(nil), whole: whole}
	if f.base != nil && !whole {
		if err := p.open(ctx, k); err != nil {
			return err
		}
	}
	if err := f.visitStudents(ctx, k, p.addStudent); err != nil {
		return err
	}
	if whole {
		users.Keep(f.base.Table(feature.Users).Parts[k])
		skills.Keep(f.base.Table(feature.Skills).Parts[k])
		f.kept += users.Parts[k].Rows
		return nil
	}
	if err := users.Write(ctx, f.env.Blobs, p.users); err != nil {
		return err
	}
	return skills.Write(ctx, f.env.Blobs, p.skills)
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

// visitStudents calls visit for each student of part k, with the events before the cutoff time. visit must not retain
// the slice.
func (f *featureBuilder) visitStudents(
	ctx context.Context, k int, visit func(student string, events []dataplane.Event),
) error {
	var events []dataplane.Event
	end := func() {
		if len(events) > 0 {
			visit(events[0].Student, events)
		}
		events = events[:0]
	}
	err := f.manifest.ReadPart(ctx, f.env.Blobs, k, func(e dataplane.Event) error {
		if f.read%reportRows == 0 {
			f.env.Progress(wire.Progress{Message: "computing features", Done: f.read, Total: f.manifest.Events})
		}
		f.read++
		if !f.isBeforeCutoff(&e) {
			return nil
		}
		if len(events) > 0 && events[0].Student != e.Student {
			end()
		}
		events = append(events, e)
		return nil
	})
	if err != nil {
		return fmt.Errorf("dataset %s, %w", f.set.Dataset, err)
	}
	end()
	return ctx.Err()
}

// partBuilder builds one part of the users and skills tables. It reuses rows from the same part of the earlier feature
// set.
type partBuilder struct {
	features      *featureBuilder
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

// addStudent counts a student's events and adds the student's rows to the tables. events must not be empty.
func (p *partBuilder) addStudent(id string, events []dataplane.Event) {
	f := p.features
	f.set.Events += int64(len(events))
	f.set.Students++
	for k := range events {
		if skill := events[k].Skill; !f.skills[skill] {
			f.skills[strings.Clone(skill)] = true
		}
	}
	if f.isTraining(id) {
		f.items.Add(id, events)
	}
	if p.whole || p.reuseRows(id, events) {
		return
	}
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
	p.features.kept++
	return true
}
