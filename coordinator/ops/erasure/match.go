package erasure

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/service"
	"cohort/coordinator/wire"
	"cohort/dataplane/table"
	"cohort/dataplane/table/schema"
)

// match is a student to erase, identified by the full ID.
type match struct {
	wire.StudentToForget
	accountName string // the requested ID, if it matched the name of an xAPI account; otherwise empty
}

// matchStudents validates an erasure request, and finds the student that each ID means. It returns an error rather than a
// guess, because an erasure cannot be undone.
func (s *Service) matchStudents(ctx context.Context, v *state.View, q wire.ForgetStudentsRequest) ([]match, error) {
	for _, student := range q.Students {
		service.NoteStudents(ctx, student.Student)
	}
	if err := s.checkRequest(v, q); err != nil {
		return nil, err
	}
	sites := surveySites(v)
	unknownKeys := s.datasetsWithUnknownKey(v)
	candidates := make([][]wire.StudentToForget, len(q.Students))
	for k, student := range q.Students {
		var err error
		candidates[k], err = candidatesOf(student, sites, unknownKeys)
		if err != nil {
			return nil, err
		}
	}
	found, err := s.find(ctx, slices.Concat(candidates...))
	if err != nil {
		return nil, err
	}

	matches := make([]match, len(q.Students))
	for k, student := range q.Students {
		count := len(candidates[k])
		matches[k], err = chooseCandidate(student, existingIDs(found[:count]), sites)
		if err != nil {
			return nil, err
		}
		found = found[count:]
		if matches[k].accountName != "" {
			service.NoteStudents(ctx, matches[k].Student)
		}
	}
	return matches, nil
}

// candidatesOf returns the students that a requested ID may mean. It returns nil if the ID needs no search, because it can
// only mean itself. unknownKeys is the result of datasetsWithUnknownKey.
func candidatesOf(student wire.StudentToForget, sites siteSurvey, unknownKeys []*wire.Dataset) ([]wire.StudentToForget, error) {
	if student.Exact || sites.isEmpty() {
		return nil, nil
	}
	candidates := []wire.StudentToForget{student}
	for _, id := range table.FullIDs(&sites.known, student.Student) {
		candidate := withFullID(student, id)
		unsearchable := findUnsearchable(unknownKeys, candidate)
		if unsearchable == nil {
			candidates = append(candidates, candidate)
		} else if mayBePartial(student) {
			return nil, service.Conflict("dataset %s (%s) cannot be searched for account names because the coordinators do not have its "+
				"mask key: %s", unsearchable.ID, unsearchable.Name, askForFullID)
		}
	}
	return candidates, nil
}

func withFullID(student wire.StudentToForget, id string) wire.StudentToForget {
	return wire.StudentToForget{Student: id, Masked: student.MaskedFullIDs[id]}
}

// mayBePartial reports whether a requested ID may be only one part of a full ID.
func mayBePartial(student wire.StudentToForget) bool {
	return !student.Exact && !strings.Contains(student.Student, schema.NameSeparator)
}

// existingIDs returns the IDs of the students who have data or are erased. Erased students count, so that a repeated request
// never erases a namesake.
func existingIDs(found []wire.FoundStudent) (ids []string) {
	for _, f := range found {
		if f.Attempts > 0 || len(f.Datasets) > 0 || f.Forgotten {
			ids = append(ids, f.Student)
		}
	}
	return ids
}

const askForFullID = `pass the full id, such as "SITE / NAME" with the account's homePage as the site, or add --exact if the id is complete`

// chooseCandidate returns the student that a requested ID means, given the IDs of the candidates who exist.
func chooseCandidate(student wire.StudentToForget, existing []string, sites siteSurvey) (match, error) {
	switch {
	case len(existing) > 1:
		return match{}, service.Conflict("%q matches %d students: %s; repeat the request with one of these ids and --exact",
			student.Student, len(existing), quoteAll(existing))
	case mayBePartial(student) && sites.unknownIn != "":
		return match{}, service.Conflict("%s has student ids that include a site, but its sites are unknown: %s", sites.unknownIn, askForFullID)
	case mayBePartial(student) && sites.joinedIn != "" && len(existing) == 0:
		message := fmt.Sprintf("no data was found for student %q, but the student ids of %s may have several parts: %s",
			student.Student, sites.joinedIn, askForFullID)
		return match{}, &wire.Error{Code: wire.CodeNotFound, Message: message}
	case len(existing) == 0 || existing[0] == student.Student:
		return match{StudentToForget: student}, nil
	}
	return match{StudentToForget: withFullID(student, existing[0]), accountName: student.Student}, nil
}

func quoteAll(ids []string) string {
	quoted := make([]string, len(ids))
	for k, id := range ids {
		quoted[k] = strconv.Quote(id)
	}
	return strings.Join(quoted, ", ")
}
