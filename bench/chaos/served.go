package chaos

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"cohort/coordinator/wire"
	"cohort/dataplane/support/poll"
)

// Deployment reads a model's deployment.
func (c *Cluster) Deployment(ctx context.Context, model string) (d wire.DeploymentView, err error) {
	out, err := c.Command(ctx, "deploy", "status", model, "-o", "json")
	if err != nil {
		return d, err
	}
	if err := json.Unmarshal([]byte(out), &d); err != nil {
		return d, fmt.Errorf("read the deployment of %s: %w", model, err)
	}
	return d, nil
}

// AwaitDeployment polls a model's deployment until done returns true or ctx is done. It polls the API, because
// starting the CLI at this rate would occupy a core, and then confirms the result with the CLI.
func (c *Cluster) AwaitDeployment(ctx context.Context, model string, done func(wire.DeploymentView) bool) (d wire.DeploymentView, err error) {
	err = poll.Every(pollInterval).Retry(ctx, func() (err error) {
		d, _, err = c.API.Deployment(ctx, model, 0, 0)
		if err == nil && done(d) {
			d, err = c.Deployment(ctx, model)
		}
		if err == nil && !done(d) {
			return fmt.Errorf("the deployment of %s is still %s (%s)", model, d.Status, d.Reason)
		}
		return err
	})
	return d, err
}

// Workers returns the IDs of the workers that run a version's replicas.
func (c *Cluster) Workers(ctx context.Context, d wire.DeploymentView, version int) (found []string, err error) {
	j, _, err := c.API.Job(ctx, d.Jobs[version], 0, 0)
	if err != nil {
		return nil, fmt.Errorf("read the serving job of version %d: %w", version, err)
	}
	for _, s := range j.Stages {
		for _, k := range s.TaskList {
			if k.Status == wire.Running {
				found = append(found, k.Node)
			}
		}
	}
	return found, nil
}

// Client sends plain HTTP requests to a coordinator, as an application would.
type Client struct {
	Base string // base URL of the API
	HTTP *http.Client
}

// NewClient returns a client for the first coordinator that reuses its connections.
func (c *Cluster) NewClient() *Client {
	return &Client{"http://" + c.HTTP, &http.Client{Timeout: 10 * time.Second, Transport: &http.Transport{MaxIdleConnsPerHost: 1024}}}
}

// Post sends a JSON body and decodes the response into out, unless out is nil. It returns the model version that served
// the request. Any status other than 200 is an error.
func (c *Client) Post(ctx context.Context, path, body string, out any) (version string, err error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, c.Base+path, strings.NewReader(body))
	if err != nil {
		return "", fmt.Errorf("POST %s: %w", path, err)
	}
	req.Header.Set("Content-Type", "application/json")
	reply, err := c.HTTP.Do(req)
	if err != nil {
		return "", fmt.Errorf("POST %s: %w", path, err)
	}
	defer reply.Body.Close() //nolint:errcheck // read only
	text, err := io.ReadAll(reply.Body)
	if err != nil {
		return "", fmt.Errorf("read the response to %s: %w", path, err)
	}
	if reply.StatusCode != http.StatusOK {
		return "", fmt.Errorf("status %d: %s", reply.StatusCode, strings.TrimSpace(string(text)))
	}
	if out != nil {
		if err := json.Unmarshal(text, out); err != nil {
			return "", fmt.Errorf("decode the response to %s: %w", path, err)
		}
	}
	return reply.Header.Get("Cohort-Version"), nil
}
