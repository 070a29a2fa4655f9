package wire

import "fmt"

// External says where the files of a version are that no pipeline of this cluster has registered. Such a version has
// neither weights nor a manifest, so it is never served, and it takes no other version's place in a stage.
type External struct {
	Source   string `json:"source"`             // the address by which the client named the files
	Location string `json:"location,omitempty"` // what Source stood for at that time; empty: itself
	Run      string `json:"run,omitempty"`      // id of the run that made the files
	RunLink  string `json:"run_link,omitempty"` // where a person reads of that run
	// LoggedModel is the id under which the run has logged the files.
	LoggedModel string `json:"logged_model,omitempty"`
	// Original is set if the files are those of a pipeline's version. Its gates then hold for this copy.
	Original VersionRef `json:"original,omitzero"`
}

// RefuseExternal returns the error for an external version where weights are needed.
func (v *ModelVersion) RefuseExternal() *Error {
	return &Error{Code: CodeConflict, Message: fmt.Sprintf(
		"version %d of model %s is external: its files are at %s, and cohort has no weights of it", v.Version, v.Model, v.External.Source)}
}

// VersionRef names a version of a model.
type VersionRef struct {
	Model   string `json:"model"`
	Version int    `json:"version"`
}

// ExternalVersions is what a model keeps once it has had an external version.
type ExternalVersions struct {
	Production []int `json:"production,omitempty"` // the external versions in that stage, ascending
	Staging    []int `json:"staging,omitempty"`    // likewise
	// LastTrained is what Model.LastTrained returns.
	LastTrained int `json:"last_trained,omitempty"`
}

// LastTrained returns the last number that was given to a pipeline's version, which may be deleted; 0: there was none.
func (m *Model) LastTrained() int {
	if m.External != nil {
		return m.External.LastTrained
	}
	return m.Versions
}

// CreateModel makes a model without versions. It is refused with CodeConflict if the name is taken.
type CreateModel struct {
	Model       string            `json:"model"`
	Description string            `json:"description,omitempty"`
	Tags        map[string]string `json:"tags,omitempty"`
}

// DescribeModel replaces the description of a model.
type DescribeModel struct {
	Model       string `json:"model"`
	Description string `json:"description"`
}

// RenameModel gives another name to a model into which no pipeline has registered.
type RenameModel struct {
	Model string `json:"model"`
	To    string `json:"to"`
}

// DeleteModel deletes a model into which no pipeline has registered, with its versions and its history.
type DeleteModel struct {
	Model string `json:"model"`
}

// TagModel sets or deletes a tag of a model, or of one of its versions.
type TagModel struct {
	Model   string  `json:"model"`
	Version int     `json:"version"` // 0: the model itself
	Key     string  `json:"key"`
	Value   *string `json:"value,omitempty"` // nil: the tag is deleted, if it is there
}

// AddVersion adds an external version to a model. The outcome's ID is its number.
type AddVersion struct {
	Model    string            `json:"model"`
	External External          `json:"external"`
	Notes    string            `json:"notes,omitempty"`
	Tags     map[string]string `json:"tags,omitempty"`
}

// Level is the feature level that the command's fields need.
func (c Promote) Level() int { return levelIf(c.ArchiveExternal, LevelExternal) }

// Level is the feature level that the command's fields need.
func (c SetModel) Level() int { return levelIf(c.AnyAlias, LevelExternal) }

func levelIf(needed bool, level int) int {
	if needed {
		return level
	}
	return 1
}
