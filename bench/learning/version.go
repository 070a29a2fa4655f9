package main

import (
	"context"
	"encoding/json"
	"fmt"
	"runtime"

	"cohort/coordinator/client"
	"cohort/coordinator/student/advice"
	"cohort/coordinator/student/rating"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dkt/checkpoint"
	"cohort/kernels/vector"
	"cohort/worker/model"
	"cohort/worker/model/kinds"
	"cohort/worker/model/startermodel"
)

// A version is what the next-question policy uses of a model version.
type version struct {
	course  *advice.Course
	network model.Network
	skills  []string // by the network's skill number
}

// openVersion loads the first version of a registered model. The caller closes its network.
func openVersion(ctx context.Context, api *client.Client, name string) (*version, error) {
	registered, err := api.Version(ctx, name, "1")
	if err != nil {
		return nil, fmt.Errorf("find the version: %w", err)
	}
	text, err := lake.Read(ctx, api.Blobs(), registered.Manifest)
	if err != nil {
		return nil, fmt.Errorf("read the manifest: %w", err)
	}
	var manifest wire.ModelManifest
	if err := json.Unmarshal(text, &manifest); err != nil {
		return nil, fmt.Errorf("decode the manifest: %w", err)
	}
	network, err := openNetwork(ctx, api.Blobs(), &manifest)
	if err != nil {
		return nil, fmt.Errorf("open the network: %w", err)
	}
	return &version{course: advice.NewCourse(manifest.Skills, manifest.Curriculum), network: network, skills: manifest.Skills}, nil
}

// starterVersion returns a new version of the starter model.
func starterVersion() *version {
	return &version{course: advice.NewCourse(nil, nil), network: startermodel.NewNetwork(rating.DefaultSettings())}
}

func openNetwork(ctx context.Context, blobs lake.Blobs, manifest *wire.ModelManifest) (model.Network, error) {
	params, info, err := checkpoint.LoadWeights(ctx, blobs, manifest.Weights)
	if err != nil {
		return nil, err
	}
	kind, found := kinds.Find(params.Shape.Architecture)
	if !found {
		return nil, fmt.Errorf("the architecture %q is not registered", params.Shape.Architecture)
	}
	threads := runtime.GOMAXPROCS(0)
	return kind.OpenNetwork(model.Stored{
		Params: params, Info: info, Window: manifest.Window, Path: vector.Best(),
		Threads: threads, Queue: threads, Observe: func(int) {},
	})
}
