package monitor

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"

	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

// serveSkills returns the display names of a model's skills. They come from the newest trained version, so that new names
// appear without a promotion.
func (s *Service) serveSkills(r *http.Request) (wire.SkillsReply, error) {
	v := s.State.Read()
	reply := wire.SkillsReply{Models: []string{}, Names: map[string]string{}}
	for _, d := range v.DefaultOrder(nil) {
		if len(d.Routes) > 0 {
			reply.Models = append(reply.Models, d.Model)
		}
	}
	served, err := servedVersion(v, requestedModel(r))
	newest, ok := v.VersionNamed(nil, served.Name, wire.Latest)
	if err != nil || !ok {
		return reply, nil //nolint:nilerr // the caller still needs the list of models
	}
	reply.Model = served.Name
	m, err := s.manifestOf(r.Context(), newest)
	hash := v.ExtractionOf(newest, m.Extraction)
	if err != nil || hash == "" || v.IsErased(hash) || v.IsWrittenOff(hash) {
		return reply, err
	}
	e, err := lake.ReadExtraction(r.Context(), s.Blobs, hash)
	if err != nil {
		return reply, err
	}
	for _, skill := range m.Skills {
		if name := e.SkillName(skill); name != "" {
			reply.Names[skill] = name
		}
	}
	return reply, nil
}

// requestedModel returns the model that a request names, without an alias; empty means the default model.
func requestedModel(r *http.Request) string {
	name, _, _ := strings.Cut(cmp.Or(r.Header.Get(wire.HeaderModel), r.URL.Query().Get("model")), "@")
	return name
}

// manifestOf reads the manifest of a version. It returns an empty manifest if the version has no weights, or if the
// manifest was written off as lost.
func (s *Service) manifestOf(ctx context.Context, v *wire.ModelVersion) (m wire.ModelManifest, err error) {
	if !v.HasWeights() || s.State.Read().IsWrittenOff(v.Manifest) {
		return m, nil
	}
	text, err := lake.Read(ctx, s.Blobs, v.Manifest)
	if err == nil {
		err = json.Unmarshal(text, &m)
	}
	if err != nil {
		return m, fmt.Errorf("read the manifest of %s@%d: %w", v.Model, v.Version, err)
	}
	return m, nil
}
