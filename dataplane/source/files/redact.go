package files

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"slices"
	"strings"

	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
)

// A plan must not store a file name that contains an erased student's ID. It must still recognise the file, or the file
// would be read again as new. The plan therefore stores the name's hash, and the name is recovered by listing the
// files.

// hashedPrefix marks a hashed name. It cannot clash with a real name, because names are relative.
const hashedPrefix = "/"

func hashName(name string) string {
	sum := sha256.Sum256([]byte(name))
	return hashedPrefix + base64.RawURLEncoding.EncodeToString(sum[:16])
}

func isHashed(name string) bool { return strings.HasPrefix(name, hashedPrefix) }

// RedactPlan removes the ids of erased students from a plan, and reports whether there were any. Plans of other kinds
// of source are returned unchanged.
func RedactPlan(r *mask.Redactor, plan json.RawMessage) (redacted json.RawMessage, changed bool, err error) {
	p, notOfLake := parseLakePlan(plan)
	if notOfLake != nil || !p.redact(r) {
		return plan, false, nil //nolint:nilerr // only plans of a lake have file names
	}
	redacted, err = p.encode()
	return redacted, true, err
}

// redact hashes the names that contain the id of an erased student, and reports whether it has changed the plan.
func (p *lakePlan) redact(r *mask.Redactor) (changed bool) {
	hide := func(name string) string {
		if isHashed(name) || r.Name(name) == name {
			return name
		}
		changed = true
		p.Hashed = true
		return hashName(name)
	}
	for k := range p.New {
		p.New[k].Name = hide(p.New[k].Name)
	}
	earlier := dirs{}
	for dir, names := range p.Earlier {
		for name, digest := range names {
			earlier.set(hide(dir+name), digest)
		}
	}
	skipped := lake.RedactSkipped(r, p.Skipped)
	changed = changed || !slices.Equal(skipped, p.Skipped)
	p.Earlier = earlier
	p.Skipped = skipped
	return changed
}

// resolveNames returns the objects with hashed names replaced by their real names. A hashed object that no longer
// exists is omitted if skipGone is true, and is an error otherwise.
func (l *Source) resolveNames(ctx context.Context, planned []object, skipGone bool) ([]object, error) {
	names := map[string]string{}
	for _, o := range planned {
		if isHashed(o.Name) {
			names[o.Name] = ""
		}
	}
	if len(names) == 0 {
		return planned, nil
	}
	err := l.store.list(ctx, l.pattern.prefix(), func(o object) error {
		if _, ok := names[hashName(o.Name)]; ok {
			names[hashName(o.Name)] = o.Name
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	var all []object
	for _, o := range planned {
		if isHashed(o.Name) {
			o.Name = names[o.Name]
		}
		if o.Name != "" {
			all = append(all, o)
		} else if !skipGone {
			return nil, &dataplane.InputError{File: l.store.String(), Text: "a file of an erased student was deleted after this extraction was planned; run the job again"}
		}
	}
	return all, nil
}
