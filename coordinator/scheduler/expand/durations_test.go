package expand_test

import (
	"reflect"
	"strings"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/expand"
	"cohort/dataplane/featurelevel"
)

// listKeys returns the paths of the keys in a section and its subsections.
func listKeys(prefix string, section reflect.Type) (paths []string) {
	for field := range section.Fields() {
		key, _, _ := strings.Cut(field.Tag.Get("yaml"), ",")
		paths = append(paths, prefix+key)
		if field.Type.Kind() == reflect.Struct {
			paths = append(paths, listKeys(prefix+key+".", field.Type)...)
		}
	}
	return paths
}

// The test tries every key. A key is a duration if it accepts "36h" and rejects "36x".
func TestExpand_AcceptsDaysInEveryDuration(t *testing.T) {
	t.Parallel()
	const file = `{name: p, kind: pipeline, source: {kind: attempts}, split: {by: time, train_window: 90d},
		schedule: {cron: '@daily'}, register: {model: m, promote: true}, deploy: {replicas: 1}}`
	expandWith := func(override, value string) error {
		spec, err := jobfile.ParseSpec("p.yaml", []byte(file), strings.Replace(override, "VALUE", value, 1))
		if err == nil {
			_, err = expand.Stages(spec, expand.Run{At: 1e12, Level: featurelevel.Newest})
		}
		return err
	}
	overrides := []string{"source.from=run-VALUE", "stages=[{name: a, kind: exec, exec: {command: [ls]}, timeout: VALUE}]"}
	for _, key := range listKeys("", reflect.TypeFor[jobfile.Spec]()) {
		overrides = append(overrides, key+"=VALUE")
	}
	var found []string
	for _, override := range overrides {
		if expandWith(override, "36h") != nil || expandWith(override, "36x") == nil {
			continue
		}
		found = append(found, override)
		for _, value := range []string{"2d", "1.5d", "1d12h"} {
			if err := expandWith(override, value); err != nil {
				t.Errorf("%s with %s: %v", override, value, err)
			}
		}
	}
	if len(found) < 11 {
		t.Errorf("found only the durations %q, want at least 11", found)
	}
}
