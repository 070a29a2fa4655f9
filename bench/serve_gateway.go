package bench

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"time"

	"cohort/cli/node"
	"cohort/coordinator/client"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dataplane/atrest"
	"cohort/dataplane/mask"
	"cohort/dkt/simulate"
)

// servingCluster is an in-process cluster that serves a model with one replica.
type servingCluster struct {
	atRest  atrest.Setting
	tls     bool
	workers int // 0 means 1
	dir     string
	cluster *node.Cluster
	api     *client.Client
	addr    string // address of the API, which includes the gateway
}

// start starts the cluster, briefly trains a model of the requested shape, and deploys it. The cost of serving does not
// depend on the weights. The caller must call close even if start fails.
func (s *servingCluster) start(ctx context.Context, a ServingConfig) (err error) {
	if s.dir, err = os.MkdirTemp("", "cohort-bench-"); err != nil {
		return fmt.Errorf("create a temporary directory: %w", err)
	}
	config := node.Config{
		Workers: max(1, s.workers), DataDir: s.dir, AtRest: s.atRest, TLS: s.tls, Version: "bench", Logger: slog.New(slog.DiscardHandler),
	}
	if a.Known {
		config.MaskKey = []byte(mask.DefaultKey) // must match the training job, which uses the public key
	}
	if s.cluster, err = node.Start(ctx, config); err != nil {
		return err
	}
	s.addr = strings.TrimPrefix(s.cluster.URL(), "http://")
	s.api = s.cluster.Client("bench")
	if err := s.cluster.Ready(ctx); err != nil {
		return err
	}
	if err := s.train(ctx, a); err != nil {
		return err
	}
	return s.await(ctx)
}

// benchModel is the model's name.
const benchModel = "bench"

// train submits a pipeline that ends with a deployment, and waits for it.
func (s *servingCluster) train(ctx context.Context, a ServingConfig) error {
	var log bytes.Buffer
	few := simulate.Config{Students: 4 * a.Shape.Skills, Skills: a.Shape.Skills, Answers: 12, Seed: 1}
	if _, err := simulate.WriteCSV(&log, few); err != nil {
		return err
	}
	hash, _, err := s.api.Blobs(nil).Put(ctx, &log)
	if err != nil {
		return err
	}
	spec := jobfile.DefaultSpecOf(a.Shape.Architecture)
	spec.Name = benchModel
	spec.Mask.Key = mask.Public
	spec.Kind = "pipeline"
	spec.Data.Events = "sha256:" + hash
	spec.Data.EventsName = "simulated.csv"
	spec.Data.Window = a.Length + 1
	spec.Model.Embed = jobfile.Embed(a.Shape.Embed)
	spec.Model.Hidden = a.Shape.Hidden
	spec.Train.Epochs = 1
	spec.Train.Workers = jobfile.UpTo(1)
	spec.Register = jobfile.RegisterSpec{Model: benchModel, Promote: true}
	spec.Gates = jobfile.GatesSpec{FoldSpread: 0.99} // accepts any model
	spec.Deploy = jobfile.DefaultDeploy()
	spec.Deploy.Replicas = 1
	return s.run(ctx, spec)
}

// run submits a job and waits until it is done.
func (s *servingCluster) run(ctx context.Context, spec jobfile.Spec) error {
	text, err := spec.Text()
	if err != nil {
		return err
	}
	r, err := s.api.Submit(ctx, text)
	if err != nil {
		return err
	}
	for index := uint64(0); ; {
		j, next, err := s.api.Job(ctx, r.ID, index, time.Second)
		switch {
		case err != nil:
			return err
		case j.Status == wire.Done:
			return nil
		case j.Status.Final():
			return fmt.Errorf("job %s ended with status %s: %s", r.ID, j.Status, j.Reason)
		}
		index = next
	}
}

// await waits until the model is serving.
func (s *servingCluster) await(ctx context.Context) error {
	for index := uint64(0); ; {
		d, next, err := s.api.Deployment(ctx, benchModel, index, time.Second)
		switch {
		case err != nil:
			return err
		case d.Status == wire.Live:
			return nil
		case d.Status != wire.Starting:
			return fmt.Errorf("the model is not serving: %s", d.Reason)
		}
		index = next
	}
}

// close stops the cluster and removes its directory.
func (s *servingCluster) close() error {
	var faults []error
	if s.api != nil {
		s.api.Close()
	}
	if s.cluster != nil {
		faults = append(faults, s.cluster.Close())
	}
	if s.dir != "" {
		faults = append(faults, os.RemoveAll(s.dir))
	}
	return errors.Join(faults...)
}
