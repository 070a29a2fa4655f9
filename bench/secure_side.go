package bench

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strconv"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
	"cohort/dkt/simulate"
	"cohort/kernels"
)

// secureSide is one of the compared clusters, together with allreduce groups and a blob store with the same security
// settings.
type secureSide struct {
	servingCluster
	members     [2]*members // two allreduce groups: one over unrestricted loopback, one over a link of 1 Gbit/s
	vectors     [][]int64   // each member's input
	sums        [][]int64   // each member's result
	http        *http.Client
	predictBody []byte // body of a prediction request
	blobs       *lake.DirStore
	content     []byte       // blob contents; writeBlob changes the first 8 bytes
	hash        string       // hash of the last blob written
	spec        jobfile.Spec // the training job
	count       int          // counter that makes blobs, attempts and steps unique
}

// start starts the cluster, deploys a model, and uploads the data for later training runs.
func (s *secureSide) start(ctx context.Context, dir string, students int) error {
	// The model and the requests have the size that "cohort bench serve" gives them by default.
	asked := ServingConfig{Shape: kernels.Shape{Skills: 136, Embed: 200, Hidden: 200, Layers: 1}, Length: 100}
	if err := s.servingCluster.start(ctx, asked); err != nil {
		return err
	}
	history := make([]int, asked.Length)
	for k := range history {
		history[k] = k
	}
	var err error
	if s.predictBody, err = json.Marshal(map[string]any{"inputs": [][]int{history}}); err != nil {
		return err
	}
	c := simulate.DefaultConfig()
	c.Students = students
	var log bytes.Buffer
	if _, err := simulate.WriteCSV(&log, c); err != nil {
		return err
	}
	hash, _, err := s.api.Blobs(nil).Put(ctx, bytes.NewReader(log.Bytes()))
	if err != nil {
		return err
	}
	s.http = &http.Client{Transport: &http.Transport{DialTLSContext: func(ctx context.Context, network, addr string) (net.Conn, error) {
		return access.Dial(ctx, new(net.Dialer), network, addr, s.cluster.Access().Authority)
	}}}
	if err := s.join(ctx); err != nil {
		return err
	}
	s.spec = jobfile.DefaultSpec()
	s.spec.Name = "secure"
	s.spec.Mask.Key = mask.Public
	s.spec.Fresh = true
	s.spec.Data.Events = "sha256:" + hash
	s.spec.Data.EventsName = "simulated.csv"
	s.spec.Model.Embed = 64
	s.spec.Model.Hidden = 64
	s.spec.Train.Epochs = 5
	s.spec.Train.Workers = jobfile.Workers{Min: 1, Max: 2, Grow: jobfile.GrowAlways}
	s.content = bytes.Repeat([]byte("0123456789abcdef"), blobSize/16)
	if err := os.Mkdir(dir, 0o700); err != nil {
		return err
	}
	keys, err := s.atRest.Open(dir, "benchmark", slog.New(slog.DiscardHandler))
	if err != nil {
		return err
	}
	s.blobs, err = lake.OpenDirStore(filepath.Join(dir, "blobs"))
	if err == nil {
		s.blobs.WithKeys(keys)
	}
	return err
}

// blobSize is the size of a blob that is written and read.
const blobSize = 16 << 20

// gigabit is 1 Gbit/s in bytes per second.
const gigabit = 1e9 / 8

// join connects the members of both allreduce groups.
func (s *secureSide) join(ctx context.Context) (err error) {
	s.vectors = randomGradients(2)
	s.sums = randomGradients(2)
	for k, rate := range []float64{0, gigabit} {
		by := plainLink(rate)
		if s.tls {
			if by, err = by.withTLS(); err != nil {
				return err
			}
		}
		if s.members[k], err = newMembers(ctx, len(s.vectors), by); err != nil {
			return err
		}
	}
	return nil
}

func (s *secureSide) writeBlob(ctx context.Context) (err error) {
	s.count++
	binary.BigEndian.PutUint64(s.content, uint64(s.count))
	s.hash, _, err = s.blobs.Put(ctx, bytes.NewReader(s.content))
	return err
}

func (s *secureSide) readBlob(ctx context.Context) error {
	r, err := s.blobs.Get(ctx, s.hash)
	if err != nil {
		return err
	}
	_, err = io.Copy(io.Discard, r)
	return errors.Join(err, r.Close())
}

// sumOver returns a function that does an allreduce of 1 MB between two members. network is an index into members.
func sumOver(network int) func(s *secureSide, ctx context.Context) error {
	return func(s *secureSide, ctx context.Context) error {
		s.count++
		step := uint32(s.count)
		return runRanks(len(s.vectors), func(rank int) error {
			copy(s.sums[rank], s.vectors[rank])
			return s.members[network].groups[rank].Reduce(ctx, 0, step, s.sums[rank])
		})
	}
}

// predict requests one prediction from the cluster's model.
func (s *secureSide) predict(ctx context.Context) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, s.cluster.URL()+"/invocations", bytes.NewReader(s.predictBody))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("Authorization", "Bearer "+s.cluster.Access().Token)
	r, err := s.http.Do(req)
	if err != nil {
		return err
	}
	text, err := io.ReadAll(r.Body)
	if r.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s", r.Status, text)
	}
	return errors.Join(err, r.Body.Close())
}

// sendAttempt sends an attempt, and waits for its commit and the model's response.
func (s *secureSide) sendAttempt(ctx context.Context) error {
	s.count++
	_, err := s.api.SendAttempts(ctx, benchModel, fmt.Sprint("student ", s.count%50), []wire.Attempt{{ID: strconv.Itoa(s.count), Skill: "1"}})
	return err
}

func (s *secureSide) trainAgain(ctx context.Context) error { return s.run(ctx, s.spec) }
