package files

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"strings"
	"unicode/utf8"

	"cohort/dataplane"
	"cohort/dataplane/lake"
)

// object describes a file in a lake at the time it was listed.
type object struct {
	Name    string `json:"name"` // relative to the lake's URL
	Size    int64  `json:"size"`
	Version string `json:"version"` // ETag in S3 and Azure, generation in GCS, modification time in a directory
}

// validate returns an error if an object cannot be read.
func (o object) validate() error {
	if !utf8.ValidString(o.Name) {
		return &dataplane.InputError{File: fmt.Sprintf("%q", o.Name), Text: "the file's name is not UTF-8"}
	}
	return nil
}

// digestBytes is the number of hash bytes that plans keep for an object that has been extracted.
const digestBytes = 9

// digest returns a 12-character hash of the object's size and version.
func (o object) digest() string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%d %s", o.Size, o.Version))
	return base64.RawURLEncoding.EncodeToString(sum[:digestBytes])
}

const lakePlanVersion = 1

// lakePlan lists the objects that an extraction reads. For objects that earlier extractions have read, it holds only
// names and short digests, grouped by directory. This keeps a plan small after years of daily files.
type lakePlan struct {
	Version int      `json:"version"`
	New     []object `json:"new"` // the objects to read, sorted by their real (unhashed) names
	Earlier dirs     `json:"earlier,omitempty"`
	// Skipped counts the files that existed but were not read.
	Skipped []lake.SkippedFiles `json:"skipped,omitempty"`
	// Hashed is set if some names were replaced by their hashes to hide an erased student's ID.
	Hashed bool `json:"hashed,omitempty"`
}

// dirs holds object digests, keyed by directory and then by base name.
type dirs map[string]map[string]string

// parseLakePlan decodes a plan. It returns an empty plan for nil.
func parseLakePlan(plan json.RawMessage) (p lakePlan, err error) {
	if plan == nil {
		return lakePlan{Version: lakePlanVersion}, nil
	}
	d := json.NewDecoder(bytes.NewReader(plan))
	d.DisallowUnknownFields()
	if err := d.Decode(&p); err != nil {
		return p, &dataplane.InputError{File: "plan", Text: "the plan is not for a lake source"}
	}
	if p.Version != lakePlanVersion {
		return p, &dataplane.InputError{File: "plan", Text: fmt.Sprintf("the plan has version %d, but this binary reads version %d", p.Version, lakePlanVersion)}
	}
	return p, nil
}

func (p lakePlan) encode() (json.RawMessage, error) {
	plan, err := json.Marshal(p)
	if err != nil {
		return nil, fmt.Errorf("write plan: %w", err)
	}
	return plan, nil
}

// known returns the digests of all objects that p and earlier plans have read.
func (p lakePlan) known() dirs {
	all := dirs{}
	for dir, names := range p.Earlier {
		all[dir] = maps.Clone(names)
	}
	for _, o := range p.New {
		all.set(o.Name, o.digest())
	}
	return all
}

func (f dirs) set(full, digest string) {
	dir, name := path.Split(full)
	if f[dir] == nil {
		f[dir] = map[string]string{}
	}
	f[dir][name] = digest
}

func (f dirs) get(full string) (digest string, ok bool) {
	dir, name := path.Split(full)
	digest, ok = f[dir][name]
	if !ok && len(f[hashedPrefix]) > 0 {
		digest, ok = f[hashedPrefix][strings.TrimPrefix(hashName(full), hashedPrefix)]
	}
	return digest, ok
}
