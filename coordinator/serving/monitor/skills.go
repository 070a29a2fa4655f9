package monitor

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

// serveSkills returns the display names of a model's skills. They come from the newest version, the current
// dataset and the course's file of names, so that new names appear without a promotion. The response always lists the deployed
// models. It has no names if the requested model has no version, or if its extraction is gone.
func (s *Service) serveSkills(r *http.Request) (wire.SkillsReply, error) {
	v := s.State.Read()
	reply := wire.SkillsReply{Models: []string{}, Names: map[string]string{}}
	for _, d := range v.DefaultOrder(nil) {
		if len(d.Routes) > 0 {
			reply.Models = append(reply.Models, d.Model)
		}
	}
	if name := v.DefaultModel(nil); len(reply.Models) > 0 && reply.Models[0] != name {
		reply.Models = slices.Insert(reply.Models, 0, name) // the default model is stopped
	}

	newest, ok := v.VersionNamed(nil, cmp.Or(requestedModel(r), v.ImpliedModel()), wire.Latest)
	if !ok {
		return reply, nil // the caller still needs the list of models
	}
	reply.Model = newest.Model

	manifest, err := s.manifestOf(r.Context(), newest)
	if err != nil {
		return reply, err
	}
	if err := s.addSkillNames(r.Context(), reply.Names, v.ExtractionOf(newest, manifest.Extraction), manifest.Skills); err != nil {
		return reply, err
	}
	if err := s.addCurrentSkillNames(r.Context(), reply.Names, newest.Model); err != nil {
		return reply, err
	}
	return reply, s.addListedSkillNames(r.Context(), reply.Names, newest, manifest.Skills)
}

// addListedSkillNames adds all names from a course's file of names, because the starter accepts any skill. It also names the
// spellings and combinations among the newest version's skills, and in the dataset of the run that read the file.
func (s *Service) addListedSkillNames(ctx context.Context, names map[string]string, newest *wire.ModelVersion, skills []string) error {
	hash, dataset := s.State.Read().NamesFileOf(newest)
	if !s.isStored(hash) {
		return nil
	}
	listed, err := lake.ReadSkillNames(ctx, s.Blobs, hash)
	if err != nil {
		return err
	}
	if s.isStored(dataset) {
		manifest, err := lake.ReadManifest(ctx, s.Blobs, dataset)
		if err != nil && !errors.Is(err, lake.ErrNotFound) {
			return err
		}
		if err == nil {
			skills = slices.Concat(skills, manifest.Skills)
		}
	}
	maps.Copy(names, listed)
	copySkillNames(names, listed, skills)
	return nil
}

// addCurrentSkillNames adds the names of the skills in a model's current dataset, which no version may know yet.
func (s *Service) addCurrentSkillNames(ctx context.Context, names map[string]string, model string) error {
	feed, ok := s.State.Read().Feed(nil, model)
	if !ok || len(feed.Datasets) == 0 || !s.isStored(feed.Datasets[0].Dataset) {
		return nil
	}
	current := feed.Datasets[0]
	manifest, err := lake.ReadManifest(ctx, s.Blobs, current.Dataset)
	if err != nil {
		return err
	}
	return s.addSkillNames(ctx, names, current.Extraction, manifest.Skills)
}

// addSkillNames adds the names that an extraction has for skills.
func (s *Service) addSkillNames(ctx context.Context, names map[string]string, hash string, skills []string) error {
	if !s.isStored(hash) {
		return nil
	}
	stored, err := lake.ReadSkillNames(ctx, s.Blobs, hash)
	if err != nil {
		return err
	}
	copySkillNames(names, stored, skills)
	return nil
}

func copySkillNames(to map[string]string, from lake.SkillNames, skills []string) {
	for _, skill := range skills {
		if name := from.Find(skill); name != "" {
			to[skill] = name
		}
	}
}

func (s *Service) isStored(hash string) bool {
	v := s.State.Read()
	return lake.ValidHash(hash) && !v.IsErased(hash) && !v.IsWrittenOff(hash)
}

// requestedModel returns the model that a request names, without an alias; empty means the default model.
func requestedModel(r *http.Request) string {
	ref := cmp.Or(r.Header.Get(wire.HeaderModel), r.URL.Query().Get("model"))
	name, _, _ := strings.Cut(ref, "@")
	return name
}

// manifestOf reads the manifest of a version. It returns an empty manifest if the version has no weights, or if the
// manifest was written off as lost.
func (s *Service) manifestOf(ctx context.Context, v *wire.ModelVersion) (m wire.ModelManifest, err error) {
	if !v.HasWeights() || s.State.Read().IsWrittenOff(v.Manifest) {
		return m, nil
	}
	text, err := lake.Read(ctx, s.Blobs, v.Manifest)
	if err != nil {
		return m, fmt.Errorf("read the manifest of %s@%d: %w", v.Model, v.Version, err)
	}
	if err := json.Unmarshal(text, &m); err != nil {
		return m, fmt.Errorf("read the manifest of %s@%d: %w", v.Model, v.Version, err)
	}
	return m, nil
}
