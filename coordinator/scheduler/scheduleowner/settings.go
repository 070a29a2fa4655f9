package scheduleowner

import (
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"cohort/coordinator/jobfile"
	"cohort/dataplane/lake"
)

const (
	uploadPrefix    = "sha256:"
	maxShownChanges = 10
	maxShownLength  = 80 // bytes of a value
)

// compareFiles describes each setting in which a submitted job file differs from a stored one, in the order of the keys. It
// skips the ignored keys and sections.
func compareFiles(ctx context.Context, uploads lake.Blobs, stored, submitted string, ignored ...string) (changes []string, err error) {
	after, err := readSettings(submitted)
	if err != nil {
		return nil, err
	}
	before, err := readSettings(stored)
	if err != nil {
		return []string{"the stored file is invalid in this release"}, nil //nolint:nilerr // such a schedule must remain replaceable
	}
	all := maps.Clone(before)
	maps.Copy(all, after)
	for _, key := range slices.Sorted(maps.Keys(all)) {
		a, b := before[key], after[key]
		section, _, _ := strings.Cut(key, ".")
		isIgnored := slices.Contains(ignored, key) || slices.Contains(ignored, section)
		if !isIgnored && !reflect.DeepEqual(a, b) && !holdSameFiles(ctx, uploads, a, b) {
			changes = append(changes, describeChange(key, a, b))
		}
	}
	return changes, nil
}

// readSettings returns a job file's settings with their defaults, by their dotted keys. The names of uploaded files are not settings.
func readSettings(text string) (map[string]any, error) {
	spec, err := jobfile.ParseStored("job file", text)
	if err != nil {
		return nil, err
	}
	filled := spec.WithCurrentRules().Filled()
	filled.Mask = spec.Mask // a schedule without a key gets the cluster's key, and not the public one
	filled.Data.EventsName = ""
	filled.Data.Lookup.FileName = ""
	filled.Split.FileName = ""
	complete, err := filled.Text()
	if err != nil {
		return nil, err
	}
	var root map[string]any
	if err := yaml.Unmarshal([]byte(complete), &root); err != nil {
		return nil, fmt.Errorf("read job file: %w", err)
	}
	settings := map[string]any{}
	for key, value := range root {
		addSettings(settings, key, value)
	}
	return settings, nil
}

// addSettings adds a value, or the values inside it. Stages and their inputs are addressed by name, as in --set.
func addSettings(settings map[string]any, key string, value any) {
	switch v := value.(type) {
	case map[string]any:
		for name, inner := range v {
			addSettings(settings, key+"."+name, inner)
		}
	case []any:
		if key != "stages" && !strings.HasSuffix(key, ".exec.inputs") {
			settings[key] = v
			return
		}
		for _, element := range v {
			named, _ := element.(map[string]any)
			addSettings(settings, fmt.Sprintf("%s.%v", key, named["name"]), named)
		}
	default:
		settings[key] = v
	}
}

func describeChange(key string, before, after any) string {
	a, showsBefore := formatValue(before)
	b, showsAfter := formatValue(after)
	if !showsBefore || !showsAfter {
		return key + " differs"
	}
	return fmt.Sprintf("%s: %s instead of %s", key, b, a)
}

// formatValue returns a value as text, and whether an error may show it. Errors end up in the logs of CI. Lists are never shown, because
// filters may name students, and a command's arguments and environment may hold secrets. So may a URL's user and query.
func formatValue(value any) (text string, isShown bool) {
	switch v := value.(type) {
	case nil:
		return "none", true
	case []any:
		return "", false
	case string:
		if v == "" {
			return "none", true
		}
		mayHoldSecret := strings.Contains(v, "://") && strings.ContainsAny(v, "@?")
		return fmt.Sprintf("%q", v), !mayHoldSecret && !strings.HasPrefix(v, uploadPrefix) && len(v) <= maxShownLength
	}
	return fmt.Sprint(value), true
}

func summarizeChanges(changes []string) string {
	if more := len(changes) - maxShownChanges; more > 0 {
		return fmt.Sprintf("%s; and %d more", strings.Join(changes[:maxShownChanges], "; "), more)
	}
	return strings.Join(changes, "; ")
}
