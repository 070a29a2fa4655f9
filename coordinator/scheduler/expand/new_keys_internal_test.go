package expand

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/dataplane/featurelevel"
)

// releasedKeysFile has the feature level of the latest release on its first line, and then that release's keys of the job file.
const releasedKeysFile = "testdata/released_keys.txt"

const ungatedKeyAdvice = `the job file's key %[1]s is new, but a cluster at feature level %[2]d accepts it. During an upgrade, an older
worker would ignore the key, and produce other weights. To refuse it:
  1. Add a constant with the value %[3]d to dataplane/featurelevel/featurelevel.go, and make sure that Newest is %[3]d.
  2. Add a row to gatedFeatures in coordinator/scheduler/expand/feature_level.go that holds whenever %[1]s is not at its default.`

// changeKey gives one key of a job file another value. Its argument is the struct that holds the key, or holds its section.
type changeKey func(section reflect.Value)

// listKeys returns a function for each key within a type, by the key's path. The type itself has the given path.
func listKeys(path string, of reflect.Type) map[string]changeKey {
	keys := map[string]changeKey{}
	within := func(path string, inner reflect.Type, enter func(outer reflect.Value, change changeKey)) {
		for key, change := range listKeys(path, inner) {
			keys[key] = func(outer reflect.Value) { enter(outer, change) }
		}
	}
	switch of.Kind() {
	case reflect.Struct:
		for k := range of.NumField() {
			field := of.Field(k)
			name, _, _ := strings.Cut(field.Tag.Get("yaml"), ",")
			if field.IsExported() && name != "-" {
				key := strings.TrimPrefix(path+"."+cmp.Or(name, strings.ToLower(field.Name)), ".")
				within(key, field.Type, func(outer reflect.Value, change changeKey) { change(outer.Field(k)) })
			}
		}
	case reflect.Pointer, reflect.Slice, reflect.Map:
		within(path, of.Elem(), addElement)
	default:
		keys[path] = changeScalar
	}
	return keys
}

// addElement sets a pointer, or adds an element to a list or a map.
func addElement(container reflect.Value, change changeKey) {
	element := reflect.New(container.Type().Elem())
	change(element.Elem())
	switch container.Kind() {
	case reflect.Pointer:
		container.Set(element)
	case reflect.Slice:
		container.Set(reflect.Append(container, element.Elem()))
	default:
		container.Set(reflect.MakeMap(container.Type()))
		container.SetMapIndex(reflect.Zero(container.Type().Key()), element.Elem())
	}
}

func changeScalar(v reflect.Value) {
	switch {
	case v.Kind() == reflect.Bool:
		v.SetBool(!v.Bool())
	case v.CanInt():
		v.SetInt(v.Int() + 1)
	case v.CanUint():
		v.SetUint(v.Uint() + 1)
	case v.CanFloat():
		v.SetFloat(v.Float() + 1)
	default:
		v.Set(reflect.ValueOf("other").Convert(v.Type()))
	}
}

// findUngatedKeys returns the keys that are not among the released ones, but that a cluster at the given level accepts.
func findUngatedKeys(t *testing.T, released []string, level int) (ungated []string) {
	t.Helper()
	for key, change := range listKeys("", reflect.TypeFor[jobfile.Spec]()) {
		spec := jobfile.DefaultSpec()
		err := checkFeatureLevel(spec, level)
		if err != nil {
			t.Fatalf("the default settings are refused at level %d: %v", level, err)
		}
		change(reflect.ValueOf(&spec).Elem())
		if !slices.Contains(released, key) && checkFeatureLevel(spec, level) == nil {
			ungated = append(ungated, key)
		}
	}
	slices.Sort(ungated)
	return ungated
}

// readNumbered returns the lines of a file, and the number that is field k of its first line.
func readNumbered(t *testing.T, path, separator string, k int) (number int, lines []string) {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	lines = strings.Split(strings.TrimSpace(string(text)), "\n")
	number, err = strconv.Atoi(strings.Split(lines[0], separator)[k])
	if err != nil {
		t.Fatal(err)
	}
	return number, lines
}

func TestNewKeys_NeedANewFeatureLevel(t *testing.T) {
	level, released := readNumbered(t, releasedKeysFile, " ", 1)

	for _, key := range findUngatedKeys(t, released, level) {
		t.Errorf(ungatedKeyAdvice, key, level, level+1)
	}

	// The list changes only with a release, so that updating it cannot hide a new key.
	latest, _ := readNumbered(t, "../../../cli/VERSION", ".", 1)
	if latest == level || t.Failed() {
		return
	}
	if os.Getenv("COHORT_UPDATE") == "" {
		t.Fatalf("%s is from level %d, but the latest release has level %d; COHORT_UPDATE=1 rewrites it", releasedKeysFile, level, latest)
	}
	keys := slices.Sorted(maps.Keys(listKeys("", reflect.TypeFor[jobfile.Spec]())))
	err := os.WriteFile(releasedKeysFile, fmt.Appendf(nil, "level %d\n%s\n", latest, strings.Join(keys, "\n")), 0o644)
	if err != nil {
		t.Fatal(err)
	}
}

func TestFindUngatedKeys_ReportsKeysWithoutALevel(t *testing.T) {
	_, released := readNumbered(t, releasedKeysFile, " ", 1)
	asIfNew := []string{"stages.retries", "train.clip"}
	released = slices.DeleteFunc(released, func(key string) bool { return slices.Contains(asIfNew, key) })

	got := findUngatedKeys(t, released, featurelevel.Oldest)

	want := asIfNew
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
