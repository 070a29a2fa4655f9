package extract

import (
	"context"
	"errors"
	"fmt"

	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/table"
)

// foldCheck finds the students of an upload who have no fold, and so cannot be assigned to a part of the split.
type foldCheck struct {
	folds   *lake.Folds // nil without a fold file
	hash    string
	missing map[string]bool
}

// readFolds reads and stores the client's fold file, if there is one.
func (in input) readFolds(ctx context.Context) (f foldCheck, err error) {
	hash := in.files["folds"]
	if hash == "" {
		return f, nil
	}
	in.env.Progress(wire.Progress{Message: "reading " + in.s.FoldFile})
	f.missing = map[string]bool{}
	f.folds, err = table.ReadFolds(ctx, in.file(in.s.FoldFile, hash), table.FoldOptions{
		Student: in.s.FoldStudent, Column: in.s.FoldColumn, Mask: in.mask, Missing: in.s.Columns.Missing,
	})
	if err != nil {
		return f, err
	}
	if f.hash, err = lake.WriteFolds(ctx, in.env.Blobs, f.folds); err != nil {
		return f, fmt.Errorf("write folds: %w", err)
	}
	return f, nil
}

func (f foldCheck) add(students ...string) {
	if f.folds == nil {
		return
	}
	for _, student := range students {
		if _, ok := f.folds.Fold(student); !ok {
			f.missing[student] = true
		}
	}
}

// outputs returns a task's outputs, given the ID of its dataset.
func (f foldCheck) outputs(dataset string) map[string]string {
	outputs := map[string]string{"dataset": dataset}
	if f.hash != "" {
		outputs["folds"] = f.hash
	}
	return outputs
}

// refuseMissing returns an error that names the first row whose student has no fold, if there is one. It rereads the file to find
// the row, so that valid files pay nothing for tracking locations.
func (f foldCheck) refuseMissing(ctx context.Context, in input) error {
	if len(f.missing) == 0 {
		return nil
	}
	place, err := in.locate(ctx, "", func(e dataplane.Event) bool { return f.missing[e.Student] })
	if err != nil {
		return err
	}
	return &dataplane.InputError{
		File: place, Column: in.s.Columns.Student,
		Text: fmt.Sprintf("%d students have no fold in %s; this row has the first of them", len(f.missing), in.s.FoldFile),
	}
}

// errFound stops a scan once the wanted row is found.
var errFound = errors.New("the row was found")

// locate rereads the upload, and returns the location of the first event that satisfies the predicate, or "" if there is none.
// It is faster if student is the masked ID of the event's student, instead of "".
func (in input) locate(ctx context.Context, student string, is func(dataplane.Event) bool) (place string, err error) {
	mapper, err := in.newMapper(ctx, in.s.Columns, table.Bounds{})
	if err != nil {
		return "", err
	}
	mapper.OnlyStudent = student
	err = in.readUpload(ctx, &table.Reader{Mapper: mapper, Placed: func(e *dataplane.Event, at func() string) error {
		if !is(*e) {
			return nil
		}
		place = at()
		return errFound
	}})
	if errors.Is(err, errFound) {
		err = nil
	}
	return place, err
}

// scanUpload is readUpload for a reader that has no mapper yet.
func (in input) scanUpload(ctx context.Context, to *table.Reader) (err error) {
	if to.Mapper, err = in.newMapper(ctx, in.s.Columns, table.Bounds{}); err != nil {
		return err
	}
	return in.readUpload(ctx, to)
}
