package lake

import (
	"context"
	"fmt"
	"strings"

	"cohort/dataplane"
)

// unifyGroups makes a student's simultaneous events agree on their group values. In each group column, they all get the
// value that sorts last. The stored values then depend neither on the row order nor on which duplicate record is kept.
// The canonical event order ignores group values, so that they cannot affect a model.
func unifyGroups(rows []arrivedEvent, columns int) {
	values := make([]string, columns)
	eachRun(rows, func(a, b *arrivedEvent) bool { return a.Time == b.Time }, func(moment []arrivedEvent) {
		groups := moment[0].Groups
		for k := range moment {
			if other := moment[k].Groups; other != groups {
				for column := range values {
					values[column] = max(dataplane.GroupValue(groups, column), dataplane.GroupValue(other, column))
				}
				groups = dataplane.JoinGroups(values)
			}
		}
		for k := range moment {
			moment[k].Groups = groups
		}
	})
}

// StudentGroups assigns the students of a dataset to groups.
type StudentGroups struct {
	Columns []string            // names of the group columns; empty if the dataset has none
	Values  map[string][]string // indexed by masked student ID, then by column; "" stands for a missing value
}

// ReadStudentGroups returns the groups of the students for whom wanted returns true. In each column, a student has the
// value of the latest answer that has a value. If the dataset has no group columns, only its manifest is read.
func ReadStudentGroups(ctx context.Context, b Blobs, dataset string, wanted func(student string) bool) (*StudentGroups, error) {
	m, err := ReadManifest(ctx, b, dataset)
	if err != nil {
		return nil, err
	}
	g := &StudentGroups{Columns: m.Groups, Values: map[string][]string{}}
	if len(m.Groups) == 0 {
		return g, nil
	}
	var student string
	var values []string // the current student's values; nil if the student is not wanted
	visit := func(e *dataplane.Event) error {
		if e.Student != student {
			student = strings.Clone(e.Student)
			values = nil
			if wanted(student) {
				values = make([]string, len(m.Groups))
				g.Values[student] = values
			}
		}
		for column := range values {
			if value := dataplane.GroupValue(e.Groups, column); value != "" && value != values[column] {
				values[column] = strings.Clone(value)
			}
		}
		return nil
	}
	for k := range m.Parts {
		if err := m.readPart(ctx, b, k, eachEvent(visit)); err != nil {
			return nil, fmt.Errorf("dataset %s, %w", dataset, err)
		}
	}
	return g, nil
}
