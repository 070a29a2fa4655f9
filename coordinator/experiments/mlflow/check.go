package mlflow

import (
	"cmp"
	"fmt"
	"path"
	"regexp"
	"strings"
	"unicode/utf8"

	"cohort/coordinator/experiments/mlflow/tracking"
	"cohort/coordinator/service"
)

// The limits of MLflow's server, in characters. The error messages in this file reuse MLflow's wording, because
// programs match on it.
const (
	maxKeyLen           = 250
	maxNameLen          = 500 // name of an experiment, logged model or dataset
	maxParamLen         = 6000
	maxTagLen           = 8000
	maxExperimentTagLen = 20_000
	maxSourceLen        = 65_535 // source of a dataset
	maxAddressLen       = 4096   // a version's source or link; also limits IDs and artifact paths
)

var keyForm = regexp.MustCompile(`^[\pL\pN_./ :-]+$`)

func missingField(field string) error {
	return service.Invalid("Missing value for required parameter '%s'.", field)
}

func checkGiven(field, value string) error {
	if value == "" {
		return missingField(field)
	}
	return nil
}

func checkCharacters(field, value string, limit int) error {
	if utf8.RuneCountInString(value) > limit {
		return service.Invalid("'%s' exceeds the maximum length of %d characters", field, limit)
	}
	return nil
}

func checkID(field, id string) error {
	return cmp.Or(checkGiven(field, id), checkCharacters(field, id, maxKeyLen))
}

// isPlainPath reports whether a name is safe for a client to use as a file path. Such a path cannot escape its
// directory or collide with another name.
func isPlainPath(name string) bool {
	return path.Clean(name) == name && name != "." && !strings.HasPrefix(name, "..") && !strings.HasPrefix(name, "/")
}

// checkKey checks the key of a metric, a parameter or a tag.
func checkKey(field, key string) error {
	if key != "" && (!keyForm.MatchString(key) || !isPlainPath(key)) {
		return service.Invalid("Invalid value %.300q for parameter '%s' supplied: it must be a plain relative path of letters, digits, spaces and _-.:/", key, field)
	}
	return checkID(field, key)
}

// checkPair validates a key and a value. prefix is prepended to the field names in errors.
func checkPair(prefix string, p tracking.Pair, maxValueLen int) error {
	return cmp.Or(checkKey(prefix+"key", p.Key), checkCharacters(prefix+"value", p.Value, maxValueLen))
}

func checkPairs(field string, all tracking.Pairs, maxValueLen int) error {
	if len(all) > maxPairs {
		return service.Invalid("%s has %d entries, but the maximum is %d: split them among several requests", field, len(all), maxPairs)
	}
	for k, p := range all {
		if err := checkPair(fmt.Sprintf("%s[%d].", field, k), p, maxValueLen); err != nil {
			return err
		}
	}
	return nil
}

// maxPairs is the maximum length of a list in a request, the same as MLflow's batch limit. A limit is needed because
// merging a list into a record blocks all other changes.
const maxPairs = 1000

// truncateValues truncates the values of a run's parameters or tags in place, as MLflow's server and client do.
func truncateValues(all tracking.Pairs, maxLen int) tracking.Pairs {
	for k, p := range all {
		if len(p.Value) > maxLen {
			all[k].Value = fmt.Sprintf("%.*s", maxLen, p.Value)
		}
	}
	return all
}

// cleanPath validates an artifact path and returns it in canonical form.
func cleanPath(at string) (string, error) {
	isOdd := func(r rune) bool { return r < ' ' || r == '\\' || r == utf8.RuneError }
	if strings.HasPrefix(at, "/") || strings.Contains("/"+at+"/", "/../") || strings.ContainsFunc(at, isOdd) || len(at) > maxAddressLen {
		return "", service.Invalid("Invalid path")
	}
	return path.Clean("/" + at)[1:], nil
}

// withFieldPrefix prepends prefix to the field name in a validation error.
func withFieldPrefix(err error, prefix string) error {
	text := service.APIError(err).Message
	if before, after, ok := strings.Cut(text, "parameter '"); ok {
		return service.Invalid("%sparameter '%s%s", before, prefix, after)
	}
	return service.Invalid("%s", strings.Replace(text, "'", "'"+prefix, 1))
}
