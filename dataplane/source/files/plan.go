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

// object is a file of a lake, as it was when it was listed.
type object struct {
	Name    string `json:"name"` // relative to the lake's URL
	Size    int64  `json:"size"`
	Version string `json:"version"` // S3: ETag; GCS: generation; folder: modification time
}

// validate returns an error if an object cannot be read.
func (o object) validate() error {
	if !utf8.ValidString(o.Name) {
		return &dataplane.InputError{File: fmt.Sprintf("%q", o.Name), Text: "the file's name is not UTF-8"}
	}
	return nil
}

// digestBytes is how many bytes of its hash are kept of an object after it has been extracted.
const digestBytes = 9

// digest returns 12 characters that distinguish the versions of an object.
func (o object) digest() string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%d %s", o.Size, o.Version))
	return base64.RawURLEncoding.EncodeToString(sum[:digestBytes])
}

const lakePlanVersion = 1

// lakePlan has the objects that an extraction reads. Of objects that earlier extractions have read,
// it has only a digest each, grouped by folder, so that a plan stays small after years of daily
// files.
type lakePlan struct {
	Version int      `json:"version"`
	New     []object `json:"new"` // sorted by name, before any name is hashed
	Earlier folders  `json:"earlier,omitempty"`
	// Skipped counts the files that existed but were not read.
	Skipped []lake.SkippedFiles `json:"skipped,omitempty"`
	// Hashed is set if some names are hashed. Releases below feature level 15 refuse the field, and so cannot misread them.
	Hashed bool `json:"hashed,omitempty"`
}

// folders has digests by folder and by name within the folder.
type folders map[string]map[string]string

// parseLakePlan decodes a plan; nil gives an empty one.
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
func (p lakePlan) known() folders {
	all := folders{}
	for folder, names := range p.Earlier {
		all[folder] = maps.Clone(names)
	}
	for _, o := range p.New {
		all.set(o.Name, o.digest())
	}
	return all
}

func (f folders) set(full, digest string) {
	folder, name := path.Split(full)
	if f[folder] == nil {
		f[folder] = map[string]string{}
	}
	f[folder][name] = digest
}

func (f folders) get(full string) (digest string, ok bool) {
	folder, name := path.Split(full)
	if digest, ok = f[folder][name]; !ok && len(f[hashedPrefix]) > 0 {
		digest, ok = f[hashedPrefix][strings.TrimPrefix(hashName(full), hashedPrefix)]
	}
	return digest, ok
}
