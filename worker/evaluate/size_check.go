package evaluate

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"cohort/coordinator/wire"
	"cohort/dkt/sequence"
	"cohort/worker/model"
	"cohort/worker/task"
	"cohort/worker/train"
)

// CheckSize skips the training if the split leaves too little data to train a model and to compare it with the starter.
func CheckSize(ctx context.Context, env task.Env, a wire.Assignment) (r wire.TaskResult, err error) {
	s, err := train.SettingsOf[wire.TestSettings](a.Stage)
	if err != nil {
		return r, err
	}
	data, err := loadTestData(ctx, env, a.Stage.Inputs, s)
	if empty, ok := errors.AsType[*model.InputError](err); ok { // the earlier stages have checked everything but the sizes
		r.Skip = "too little data: " + empty.Text
		return r, nil
	}
	if err != nil {
		return r, err
	}
	if lack := describeTooLittleData(data); lack != "" {
		r.Skip = "too little data: " + lack
	}
	return r, nil
}

// describeTooLittleData says which part of the split is too small. It returns "" if there is enough data.
func describeTooLittleData(data *train.Corpus) string {
	answers := data.Parts[sequence.Test].Answers()
	if answers < wire.MinTestAnswers || data.Tested.Len() < minTestStudents {
		return fmt.Sprintf("the test set is too small (answers: %d, students: %d); a comparison needs %d answers from %d students",
			answers, data.Tested.Len(), wire.MinTestAnswers, minTestStudents)
	}
	for part, set := range data.Parts {
		right := set.Right()
		if !slices.Contains(right, 0) || !slices.Contains(right, 1) {
			return fmt.Sprintf("the %s part of the split needs both correct and wrong answers", sequence.Part(part))
		}
	}
	return ""
}
