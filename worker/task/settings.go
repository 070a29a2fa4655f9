package task

import (
	"encoding/json"
	"fmt"

	"cohort/coordinator/wire"
	"cohort/dataplane"
)

// Settings decodes a stage's settings.
func Settings[T any](s wire.Stage) (t T, err error) {
	if len(s.Settings) == 0 {
		return t, nil
	}
	if err := json.Unmarshal(s.Settings, &t); err != nil {
		return t, Inputf("invalid settings of stage %s: %v", s.Name, err)
	}
	return t, nil
}

// Inputf returns an input error that refers to the job file.
func Inputf(format string, args ...any) error {
	return &dataplane.InputError{File: "job file", Text: fmt.Sprintf(format, args...)}
}

// EncodeResult encodes a stage's result as the JSON object {name: v}.
func EncodeResult(name string, v any) (json.RawMessage, error) {
	b, err := json.Marshal(map[string]any{name: v})
	if err != nil {
		return nil, fmt.Errorf("encode result: %w", err)
	}
	return b, nil
}
