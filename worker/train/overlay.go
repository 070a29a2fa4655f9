package train

import (
	"context"
	"encoding/json"
	"fmt"

	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/worker/task"
)

// overlaySettings returns s with the values that a hyperparameter search chose. chosen maps setting paths, such as
// "train.lr", to JSON values.
func overlaySettings(s wire.TrainSettings, chosen map[string]json.RawMessage) (wire.TrainSettings, error) {
	merged, err := s.Overlay(chosen)
	if err != nil {
		return s, inputf("cannot apply the search's chosen settings: %v", err)
	}
	return merged, nil
}

// readBestSettings reads the settings that a hyperparameter search chose from the stage's input "best". It returns nil
// if there is no such input.
func readBestSettings(ctx context.Context, blobs lake.Blobs, in map[string]string) (map[string]json.RawMessage, error) {
	hash := in["best"]
	if hash == "" {
		return nil, nil
	}
	text, err := lake.Read(ctx, blobs, hash)
	if err != nil {
		return nil, fmt.Errorf("read the search's chosen settings: %w", err)
	}
	var chosen map[string]json.RawMessage
	if err := json.Unmarshal(text, &chosen); err != nil {
		return nil, inputf("the file with the search's chosen settings (blob %s) is corrupt: %v", hash, err)
	}
	return chosen, nil
}

// TunedSettings returns s with the settings from the stage's input "best" applied on top.
func TunedSettings(
	ctx context.Context, env task.Env, in map[string]string, s wire.TrainSettings,
) (wire.TrainSettings, error) {
	chosen, err := readBestSettings(ctx, env.Blobs, in)
	if err != nil {
		return s, err
	}
	return overlaySettings(s, chosen)
}
