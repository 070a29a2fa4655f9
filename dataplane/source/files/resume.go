package files

import (
	"context"
	"encoding/json"
	"iter"
	"maps"
	"path"
	"strings"

	"cohort/dataplane/settings"
)

// Resumes implements source.Resumer. A lake at another URL is the same lake if it has a file that was read, in the same version.
func (l *Source) Resumes(ctx context.Context, old settings.Source, last json.RawMessage) (bool, error) {
	before, err := parseLakePlan(last)
	if err != nil {
		return false, err
	}
	known := before.known()
	for name := range known.names() {
		if !isHashed(name) && !l.pattern.isDefault() && !l.pattern.match(name) {
			return false, nil
		}
	}
	isSame := normalURL(old.Lake.URL) == normalURL(l.url)
	err = l.store.list(ctx, l.pattern.prefix(), func(o object) error {
		digest, _ := known.get(o.Name)
		isSame = isSame || digest == o.digest()
		return nil
	})
	return isSame, err
}

func normalURL(url string) string { return path.Clean(strings.TrimPrefix(url, "file://")) }

// PlanAgain implements source.FileSource. The plan still lists the deleted files, so that they are not read if they reappear.
func (l *Source) PlanAgain(ctx context.Context, last json.RawMessage) (json.RawMessage, error) {
	deleted, err := l.deletedFiles(ctx, last)
	if err != nil {
		return nil, err
	}
	rest, err := lakePlan{Version: lakePlanVersion, Earlier: deleted, Hashed: len(deleted[hashedPrefix]) > 0}.encode()
	if err != nil {
		return nil, err
	}
	plan, _, err := l.Plan(ctx, rest)
	return plan, err
}

// LacksFiles implements source.FileSource.
func (l *Source) LacksFiles(ctx context.Context, since, last json.RawMessage) (bool, error) {
	older, err := parseLakePlan(since)
	if err != nil {
		return false, err
	}
	deleted, err := l.deletedFiles(ctx, last)
	if err != nil {
		return false, err
	}
	known := older.known()
	for name := range deleted.names() {
		if _, isOlder := known.get(name); !isOlder {
			return true, nil
		}
	}
	return false, nil
}

// ChangedFiles implements source.FileSource. A member of an archive has changed if the archive has.
func (*Source) ChangedFiles(last, plan json.RawMessage) (func(name string) bool, error) {
	before, err := parseLakePlan(last)
	if err != nil {
		return nil, err
	}
	now, err := parseLakePlan(plan)
	if err != nil {
		return nil, err
	}
	old, current := before.known(), now.known()
	return func(name string) bool {
		for ; name != "." && name != "/"; name = path.Dir(name) {
			if digest, ok := current.get(name); ok {
				oldDigest, _ := old.get(name)
				return digest != oldDigest
			}
		}
		return false
	}, nil
}

// deletedFiles returns the files that a plan or its predecessors have read, and that the store no longer has.
func (l *Source) deletedFiles(ctx context.Context, plan json.RawMessage) (dirs, error) {
	p, err := parseLakePlan(plan)
	if err != nil {
		return nil, err
	}
	deleted := p.known()
	err = l.store.list(ctx, l.pattern.prefix(), func(o object) error {
		deleted.remove(o.Name)
		deleted.remove(hashName(o.Name))
		return nil
	})
	maps.DeleteFunc(deleted, func(_ string, names map[string]string) bool { return len(names) == 0 })
	return deleted, err
}

func (f dirs) remove(full string) {
	dir, name := path.Split(full)
	delete(f[dir], name)
}

// names yields the full names of all files, in no particular order.
func (f dirs) names() iter.Seq[string] {
	return func(yield func(string) bool) {
		for dir, names := range f {
			for name := range names {
				if !yield(dir + name) {
					return
				}
			}
		}
	}
}
