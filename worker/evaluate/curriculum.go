package evaluate

import (
	"context"
	"encoding/json"
	"fmt"

	"cohort/coordinator/student/curriculum"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/worker/cores"
	"cohort/worker/task"
)

// curriculumFile is the name of the baseline stage's output, and of the register stage's input.
const curriculumFile = "curriculum"

// storeCurriculum fits a dataset's curriculum, and returns the hash of its file. It leaves the idle cores to the training.
func storeCurriculum(ctx context.Context, b lake.Blobs, dataset string) (hash string, err error) {
	fitted, err := curriculum.Fit(ctx, b, dataset, 1)
	if err != nil {
		return "", err
	}
	text, err := json.Marshal(fitted)
	if err == nil {
		hash, err = lake.Write(ctx, b, text)
	}
	if err != nil {
		return "", fmt.Errorf("store the curriculum: %w", err)
	}
	return hash, nil
}

// loadCurriculum returns the curriculum of a stage's dataset. It fits the curriculum, unless an earlier stage has done so.
func loadCurriculum(ctx context.Context, env task.Env, in map[string]string) (*wire.Curriculum, error) {
	hash := in[curriculumFile]
	if !lake.ValidHash(hash) {
		return curriculum.Fit(ctx, env.Blobs, in["dataset"], env.Threads(cores.All))
	}
	fitted := &wire.Curriculum{}
	text, err := lake.Read(ctx, env.Blobs, hash)
	if err == nil {
		err = json.Unmarshal(text, fitted)
	}
	if err != nil {
		return nil, fmt.Errorf("read the curriculum: %w", err)
	}
	return fitted, nil
}
