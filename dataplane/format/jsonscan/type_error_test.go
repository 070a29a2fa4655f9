package jsonscan_test

import (
	"encoding/json"
	"encoding/json/jsontext"
	"errors"
	"testing"

	"cohort/dataplane/format/jsonscan"
)

type neverValid struct{}

func (*neverValid) UnmarshalJSONFrom(d *jsontext.Decoder) error {
	if err := d.SkipValue(); err != nil {
		return err
	}
	return jsonscan.NewTypeError[string](d, "array")
}

func TestNewTypeError_MatchesTheErrorForAPlainType(t *testing.T) {
	text := []byte(`{"items": [{}, {"skill": [1, 2]}]}`)
	var plain map[string][]map[string]string
	var custom map[string][]map[string]neverValid

	want, _ := errors.AsType[*json.UnmarshalTypeError](json.Unmarshal(text, &plain))
	got, ok := errors.AsType[*json.UnmarshalTypeError](json.Unmarshal(text, &custom))

	if !ok || got.Field != want.Field || got.Value != want.Value || got.Type != want.Type {
		t.Errorf("got the error %v, want %v", got, want)
	}
}
