package mlflow

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"
	"strconv"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/experiments/mlflow/tracking"
	"cohort/coordinator/service"
	"cohort/coordinator/wire"
)

// Importing a registry item takes two commits: the item goes into the replicated state, and its tracking.Origin goes
// into the journal. If an import is interrupted between them, the next import finds that cohort's copy equals the
// source, and commits only the Origin.

// registryOwner returns the Origin.Owner of a registered model and its versions.
func registryOwner(name string, created int64) string {
	return "registered/" + tracking.Digest(name, created)
}

// registryItem is a model or version that is being imported.
type registryItem struct {
	origin    tracking.Origin // includes the digest of the source's item
	current   string          // digest of cohort's copy; empty if there is none
	newer     bool            // the source's item was updated more recently than cohort's copy
	overwrite bool
	command   wire.Number
	body      any
}

func (s *server) readOrigin(ctx context.Context, owner, part string) (*tracking.Origin, error) {
	return readStore(ctx, s, func(store *tracking.Store) (*tracking.Origin, error) { return store.Origin(owner, part), nil })
}

func (s *server) importItem(ctx context.Context, item registryItem) (any, error) {
	base, err := s.readOrigin(ctx, item.origin.Owner, item.origin.Part)
	if err != nil {
		return nil, err
	}
	verdict := base.Decide(item.current, item.origin.Digest, item.overwrite)
	equal := item.current == item.origin.Digest
	if equal && item.newer {
		verdict = tracking.Copied
	}
	if verdict == tracking.Copied && (!equal || item.newer) {
		_, err = s.CommitAs(ctx, access.Of(ctx).Name, item.command, item.body)
	}
	if verdict == tracking.Copied && err == nil {
		_, err = commitChange[any](ctx, s, tracking.Change{PutOrigin: &item.origin}, "")
	}
	return tracking.Imported{Verdict: verdict}, err
}

type modelImport struct {
	wire.ImportModel
	Overwrite bool `json:"overwrite"`
	// CreateOnly leaves an already imported model unchanged. The importer sets it on its first call, before it has sent
	// the versions that the aliases refer to.
	CreateOnly bool `json:"create_only"`
}

func checkImportedTexts(description string, tags map[string]string) error {
	_, err := parseRegistryTags(sortedTags(tags))
	return cmp.Or(err, checkCharacters("description", description, service.MaxNotesBytes))
}

func digestOfModel(description string, tags map[string]string, aliases map[string]int) string {
	return tracking.Digest(wire.ImportModel{CreateModel: wire.CreateModel{Description: description, Tags: tags}, Aliases: aliases})
}

// importModel imports a registered model without its versions. If an alias refers to a version that was not imported,
// cohort keeps its current value for that alias.
func (s *server) importModel(ctx context.Context, q *modelImport) (any, error) {
	c := q.ImportModel
	err := cmp.Or(checkModelName("name", c.Model), checkImportedTexts(c.Description, c.Tags), s.VerifyLeader(ctx))
	for _, alias := range slices.Sorted(maps.Keys(c.Aliases)) {
		err = cmp.Or(err, checkNewAlias(alias))
	}
	if err != nil {
		return nil, err
	}
	v := s.State.Read()
	owner := registryOwner(c.Model, c.Times.Created)
	known, err := readStore(ctx, s, func(store *tracking.Store) (bool, error) {
		for alias, n := range c.Aliases {
			if _, exists := v.Version(nil, c.Model, n); exists && store.Origin(owner, strconv.Itoa(n)) != nil {
				continue
			}
			if m, ok := v.Model(nil, c.Model); ok && m.Aliases[alias] != 0 {
				c.Aliases[alias] = m.Aliases[alias]
			} else {
				delete(c.Aliases, alias)
			}
		}
		return store.Origin(owner, "") != nil, nil
	})
	if err != nil {
		return nil, err
	}
	item := registryItem{
		origin: tracking.Origin{Owner: owner, Digest: digestOfModel(c.Description, c.Tags, c.Aliases)}, overwrite: q.Overwrite, command: wire.CmdImportModel,
	}
	c.CheckIndex = 0
	if m, ok := v.Model(nil, c.Model); ok {
		described := describeModel(v, m)
		if described.Created != c.Times.Created {
			return nil, alreadyExists("cohort has a different model with this name: import this model under another name with --rename")
		}
		if known && q.CreateOnly {
			return tracking.Imported{Verdict: tracking.Unchanged}, nil
		}
		c.CheckIndex = m.ModifyIndex
		item.current = digestOfModel(m.Description, m.Tags, m.Aliases)
		item.newer = c.Times.Updated > described.Updated
	}
	item.body = c
	return s.importItem(ctx, item)
}

type versionImport struct {
	wire.ImportVersion
	StageName string `json:"current_stage"` // MLflow's name of the stage
	Overwrite bool   `json:"overwrite"`
}

func digestOfVersion(stage wire.ModelStage, notes string, tags map[string]string, e wire.External) string {
	return tracking.Digest(stage, wire.AddVersion{External: e, Notes: notes, Tags: tags})
}

// importVersion imports a version of an imported model.
func (s *server) importVersion(ctx context.Context, q *versionImport) (any, error) {
	c := q.ImportVersion
	if c.Version < 1 || c.Version > math.MaxInt32 {
		return nil, service.Invalid("the version number %d is out of range", c.Version)
	}
	stage, badStage := parseStage(q.StageName)
	if err := cmp.Or(badStage, checkImportedTexts(c.Notes, c.Tags), s.VerifyLeader(ctx)); err != nil {
		return nil, err
	}
	v := s.State.Read()
	model, err := findModel(v, c.Model)
	if err != nil {
		return nil, err
	}
	owner := registryOwner(c.Model, model.Created)
	if o, err := s.readOrigin(ctx, owner, ""); err != nil || o == nil {
		return nil, cmp.Or(err, notFound("model %s has not been imported", c.Model))
	}
	item := registryItem{overwrite: q.Overwrite, command: wire.CmdImportVersion}
	var before wire.External
	c.Stage = stage
	c.CheckIndex = 0
	if old, ok := v.Version(nil, c.Model, c.Version); ok {
		if old.External == nil || old.Created != c.Times.Created {
			return nil, alreadyExists("cohort already has a different version with this number: register the source's version again under a new number")
		}
		before = *old.External
		c.CheckIndex = old.ModifyIndex
		item.current = digestOfVersion(old.Stage, old.Notes, old.Tags, before)
		item.newer = c.Times.Updated > model.describeListed(old).Updated
	}
	if c.External, err = s.resolveImportedSource(ctx, v, c.External, before); err != nil {
		return nil, err
	}
	item.origin = tracking.Origin{Owner: owner, Part: strconv.Itoa(c.Version), Digest: digestOfVersion(c.Stage, c.Notes, c.Tags, c.External)}
	item.body = c
	return s.importItem(ctx, item)
}

// resolveImportedSource validates the URLs of an imported version, and resolves a location of the form runs:/ID/PATH.
// If that run has been purged, it reuses before.Location, the result of the version's previous import.
func (s *server) resolveImportedSource(ctx context.Context, v *state.View, e, before wire.External) (wire.External, error) {
	err := cmp.Or(checkGiven("source", e.Source), checkCharacters("source", e.Source, maxAddressLen), checkCharacters("location", e.Location, maxAddressLen),
		checkCharacters("run_link", e.RunLink, maxAddressLen), checkCharacters("run_id", e.Run, maxAddressLen), checkCharacters("model_id", e.LoggedModel, maxAddressLen))
	if err != nil {
		return e, err
	}
	location := cmp.Or(e.Location, e.Source)
	files := parseAddress(location)
	if files.scheme == "models" || (!files.isLocal() && !files.isPlain()) {
		return e, invalidSource(location, "The location of an imported version must be an absolute address of files, without '.' and '..'")
	}
	if files.scheme == "runs" {
		if e.Location, err = readStore(ctx, s, func(store *tracking.Store) (string, error) { return resolveRunsPath(store, files.path), nil }); err != nil {
			return e, err
		}
		location = cmp.Or(e.Location, before.Location, location)
		e.Location = location
	}
	if e.Original, err = findOriginal(v, location); err != nil || e.Original.Version > 0 { // an imported version must not point to a pipeline's version, or its stage would bypass that version's gates
		return e, cmp.Or(err, invalidSource(location, "This location already belongs to a version that a cohort pipeline registered"))
	}
	return e, nil
}
