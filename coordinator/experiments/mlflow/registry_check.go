package mlflow

import (
	"regexp"
	"strings"
	"unicode"

	"cohort/coordinator/experiments/mlflow/search"
	"cohort/coordinator/experiments/mlflow/tracking"
	"cohort/coordinator/service"
	"cohort/coordinator/wire"
)

// Limits of the registry, in characters.
const (
	maxModelNameLen   = 256
	maxAliasLen       = 255
	maxRegistryTagLen = 100_000

	// ownTags is the key prefix of the tags that cohort sets on versions.
	ownTags = "cohort."
)

var (
	aliasForm     = regexp.MustCompile(`^[\pL\pN_-]+$`)
	reservedAlias = regexp.MustCompile(`(?i)^(latest|v\d+)$`)
)

// checkModelName accepts the same names as MLflow, but rejects control characters, because names are printed to users'
// terminals.
func checkModelName(field, name string) error {
	switch {
	case strings.TrimSpace(name) == "":
		return missingField(field)
	case strings.ContainsAny(name, "/:") || strings.ContainsFunc(name, unicode.IsControl) || !isPlainPath(name):
		return service.Invalid("Invalid model name %.300q: it must not contain '/', ':' or control characters, equal '.', or begin with '..'", name)
	}
	return checkCharacters(field, name, maxModelNameLen)
}

func checkAliasForm(alias string) error {
	switch {
	case alias == "":
		return missingField("alias")
	case !aliasForm.MatchString(alias):
		return service.Invalid("Invalid alias name %.300q: use only letters, digits, '_' and '-'", alias)
	}
	return checkCharacters("alias", alias, maxAliasLen)
}

func checkNewAlias(alias string) error {
	if reservedAlias.MatchString(alias) {
		return service.Invalid("alias %.300q is reserved", alias)
	}
	return checkAliasForm(alias)
}

func checkRegistryKey(key string) error {
	if strings.HasPrefix(key, ownTags) {
		return service.Invalid("tag %.300q is read-only: tags that begin with %q are set by cohort", key, ownTags)
	}
	return checkKey("key", key)
}

func checkRegistryTag(key, value string) error {
	if key == search.PromptTag && strings.EqualFold(value, "true") {
		return &wire.Error{Code: wire.CodeMethod, Message: "cohort's registry stores models, not prompts"}
	}
	if err := checkRegistryKey(key); err != nil {
		return err
	}
	return checkCharacters("value", value, maxRegistryTagLen)
}

// parseRegistryTags validates tags. If a key occurs more than once, the last value wins.
func parseRegistryTags(list tracking.Pairs) (map[string]string, error) {
	tags := map[string]string{}
	for _, tag := range list {
		if err := checkRegistryTag(tag.Key, tag.Value); err != nil {
			return nil, err
		}
		tags[tag.Key] = tag.Value
	}
	return tags, nil
}

// parseDescription returns the request's description, or "" if it has none.
func parseDescription(q *request) (string, error) {
	if q.Description == nil {
		return "", nil
	}
	return *q.Description, checkCharacters("description", *q.Description, service.MaxNotesBytes)
}

func parseStage(name string) (wire.ModelStage, error) {
	for stage, known := range stageNames {
		if strings.EqualFold(name, known) {
			return stage, nil
		}
	}
	return "", service.Invalid("Invalid Model Version stage %.100q; known: None, Staging, Production, Archived", name)
}
