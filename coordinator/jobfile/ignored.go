package jobfile

import (
	"reflect"
	"strings"
)

// ignoredFinder collects a warning for each key that is set but has no effect. ignored_rules.go has the rules.
type ignoredFinder struct {
	spec, defaults Spec
	written        func(path string) bool // reports whether the file has the key; nil if that is unknown
	warnings       []string
	paths          []string // of the keys and sections that warnIf has warned about
}

// ignoredKeys returns the warnings about keys that have no effect. written may be nil.
func (s Spec) ignoredKeys(written func(path string) bool) []string {
	f := ignoredFinder{spec: s, defaults: s.defaults(), written: written}
	f.checkJob()
	return f.warnings
}

// Warnings returns a warning for each key of the section that has no effect. written reports whether the user set a key,
// such as "canary".
func (s DeploySpec) Warnings(written func(key string) bool) []string {
	f := ignoredFinder{
		spec: Spec{Deploy: s}, defaults: Spec{Deploy: DefaultDeploy()},
		written: func(path string) bool { return written(strings.TrimPrefix(path, "deploy.")) },
	}
	f.checkDeploy()
	return f.warnings
}

// defaults returns a Spec with the default of every key, given the model kind and learning rate schedule of s.
func (s Spec) defaults() Spec {
	d := DefaultSpecOf(s.Model.Kind)
	if s.Train.Schedule != Falling {
		d.Train = d.Train.WithoutFalling()
	}
	if s.scalesWithLog() && s.Train.choosesBatchAndRate() {
		d.Train.Batch = 0
		d.Train.LR = 0
	}
	if s.Train.Patience == PatienceBySize {
		d.Train.Patience = PatienceBySize
	}
	d.Model.Kind = ""
	d.Tune = DefaultTune()
	d.Gates = DefaultGates()
	d.Deploy = DefaultDeploy()
	return d
}

// warnIf adds the warning "KEY has no effect WHY" for each key in paths that the user has set. It does nothing if
// ignored is false.
func (f *ignoredFinder) warnIf(ignored bool, why string, paths ...string) {
	for _, path := range paths {
		if ignored && f.isSet(path, valueAt(f.spec, path), valueAt(f.defaults, path)) {
			f.warnings = append(f.warnings, path+" has no effect "+why)
			f.paths = append(f.paths, path)
		}
	}
}

// isSet reports whether the user set the key at path or, for a section, any of its keys. A key does not count as set if
// both its value and its default are zero.
func (f *ignoredFinder) isSet(path string, value, byDefault reflect.Value) bool {
	hasShorthand := value.Type() == reflect.TypeFor[Workers]() || value.Type() == reflect.TypeFor[Correct]() || isDetail(value.Type())
	if value.Kind() == reflect.Struct && !hasShorthand {
		for k, key := range keysOf(value.Type()) {
			if f.isSet(path+"."+key, value.Field(k), byDefault.Field(k)) {
				return true
			}
		}
		return false
	}
	changed := !reflect.DeepEqual(value.Interface(), byDefault.Interface())
	if f.written == nil {
		return changed
	}
	return f.written(path) && (changed || !value.IsZero())
}

// valueAt returns the field of s at a path such as "train.lr".
func valueAt(s Spec, path string) reflect.Value {
	v := reflect.ValueOf(s)
	for key := range strings.SplitSeq(path, ".") {
		v, _ = fieldOf(v, key)
	}
	return v
}
